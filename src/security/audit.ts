import { MAX_AUDIT_CHARACTERS, MAX_AUDIT_REPEATS } from '../model/limits.ts';
import type { Clock, Logger, Timer } from '../model/ports.ts';

/** The texts of audit lines by their subject. */
const TEXTS = {
  login: { allowed: 'Login accepted', denied: 'Login refused' },
  request: { allowed: 'Request allowed', denied: 'Request denied' },
  acls: { allowed: 'ACLs changed', denied: 'Change of ACLs refused' },
  users: { allowed: 'Users changed', denied: 'Change of users refused' },
  tokens: { allowed: 'Delegation tokens changed', denied: 'Change of delegation tokens refused' },
  topics: { allowed: 'Topics changed', denied: 'Change of topics refused' },
  console: { allowed: 'Changed in the console', denied: 'Change in the console refused' },
  schemas: { allowed: 'Schemas changed', denied: 'Change of schemas refused' },
  settings: { allowed: 'Settings changed', denied: 'Change of settings refused' },
} as const;

/** A line of the audit log. Values are shown as they are: none may be a secret. */
export interface AuditEvent {
  readonly subject: keyof typeof TEXTS;
  readonly result: 'allowed' | 'denied';
  /** `User:alice`. For a refused login, the name that the client gave, if it gave one. */
  readonly principal: string;
  /** The IP address of the client. */
  readonly host: string;
  readonly listener?: string | undefined;
  /** The operation that needed the right, such as `WRITE`, or what was changed: `CREATE`, `ALTER`, `DELETE`. */
  readonly operation?: string | undefined;
  /** Type and name: `Topic:orders`. */
  readonly resource?: string | undefined;
  /** The name of the API, such as `Produce`. */
  readonly request?: string | undefined;
  /** The reason for the result, such as the deciding ACL or the mechanism of a login. */
  readonly rule?: string | undefined;
}

/** Records what clients did and tried. Authorizers record requests themselves. */
export interface Audit {
  /** Whether allowed requests are recorded. Callers need not describe them otherwise. */
  readonly hasAllowedRequests: boolean;
  record(event: AuditEvent): void;
}

/** For decisions that no client asks for. */
export const NO_AUDIT: Audit = { hasAllowedRequests: false, record: () => {} };

interface AuditLogOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether the logger shows DEBUG lines at the moment. */
  readonly isVerbose: () => boolean;
}

const PERIOD_MS = 60_000;

/**
 * Writes the audit log. Allowed requests are DEBUG lines, all others are INFO. Clients try again thousands of times, so
 * an equal login or denial is logged once a minute; the last line of that minute tells how often it was repeated.
 */
export class AuditLog implements Audit {
  readonly #options: AuditLogOptions;
  /** The logins and denials of this period, as JSON of their text and fields, with the number of those not logged. */
  readonly #repeated = { allowed: new Map<string, number>(), denied: new Map<string, number>() };
  /** Logins and denials that found no room in {@link #repeated}. */
  #leftOut = 0;
  #timer: Timer | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
  }

  get hasAllowedRequests(): boolean {
    return this.#options.isVerbose();
  }

  record(event: AuditEvent): void {
    const { logger } = this.#options;
    const { subject, result } = event;
    if (subject === 'request' && result === 'allowed') logger.debug(textOf(event), fieldsOf(event));
    else if (subject === 'login' || result === 'denied') this.#recordOnce(event);
    else logger.info(textOf(event), fieldsOf(event));
  }

  #recordOnce(event: AuditEvent): void {
    const { clock, logger } = this.#options;
    const key = JSON.stringify([textOf(event), fieldsOf(event)]);
    // Apart from each other, so that thousands of refusals can't hide a login.
    const repeated = this.#repeated[event.result];
    const earlier = repeated.get(key);
    if (earlier !== undefined) {
      repeated.set(key, earlier + 1);
      return;
    }
    this.#timer ??= clock.startTimer(PERIOD_MS, () => this.stop());
    if (repeated.size >= MAX_AUDIT_REPEATS) {
      this.#leftOut++;
      return;
    }
    repeated.set(key, 0);
    logger.info(textOf(event), fieldsOf(event));
  }

  /** Ends the period, and logs how often its logins and denials were repeated. */
  stop(): void {
    const { logger } = this.#options;
    this.#timer?.cancel();
    this.#timer = undefined;
    const { allowed, denied } = this.#repeated;
    for (const [key, count] of [...allowed, ...denied]) {
      if (count === 0) continue;
      const [text, fields] = JSON.parse(key) as [string, Fields];
      logger.info(`${text} again`, { ...fields, count });
    }
    if (this.#leftOut > 0) logger.info('More logins and denied requests', { count: this.#leftOut });
    allowed.clear();
    denied.clear();
    this.#leftOut = 0;
  }
}

function textOf({ subject, result }: AuditEvent): string {
  return TEXTS[subject][result];
}

type Fields = Readonly<Record<string, string>>;

/** Without the fields that are undefined, and in the same order for all events. */
function fieldsOf(event: AuditEvent): Fields {
  const { result, principal, host, listener, operation, resource, request, rule } = event;
  const fields = { result, principal, host, listener, operation, resource, request, rule };
  return Object.fromEntries(
    Object.entries(fields)
      .filter((field): field is [string, string] => field[1] !== undefined)
      .map(([name, value]) => [name, shortened(value)]),
  );
}

function shortened(text: string): string {
  return text.length > MAX_AUDIT_CHARACTERS ? `${text.slice(0, MAX_AUDIT_CHARACTERS)}…` : text;
}
