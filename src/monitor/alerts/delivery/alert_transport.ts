import { Errors } from '../../../model/error_codes.ts';
import { Failure } from '../../../model/failure.ts';
import type { HttpMessage, MailMessage } from './messages.ts';

export interface MailRoute {
  /** `smtp://user:password@host:587` */
  readonly serverUrl: string;
  readonly from: string;
  readonly to: readonly string[];
}

/**
 * A receiver did not accept a message, and said more than a plain {@link Failure} does, after which a retry may help.
 */
export class NotTaken extends Failure {
  /** The receiver would refuse the same message again. */
  readonly isFinal: boolean;
  /** The receiver may accept a shorter message. */
  readonly isTooLarge: boolean;
  /** Time for which the receiver asks to wait before the next message. */
  readonly retryAfterMs: number;

  constructor(
    text: string,
    {
      isFinal = false,
      isTooLarge = false,
      retryAfterMs = 0,
    }: Partial<Pick<NotTaken, 'isFinal' | 'isTooLarge' | 'retryAfterMs'>>,
  ) {
    super(Errors.NETWORK_EXCEPTION, text);
    this.isFinal = isFinal;
    this.isTooLarge = isTooLarge;
    this.retryAfterMs = retryAfterMs;
  }
}

/** A port: sends messages to other machines. Neither call throws, and each ends within some seconds. */
export interface AlertTransport {
  /** @returns a failure when there is no connection, or the answer is not a success */
  post(message: HttpMessage): Promise<Failure | undefined>;
  mail(message: MailMessage, route: MailRoute): Promise<Failure | undefined>;
}
