import type { SaslAuthenticate } from '../../messages/36_sasl_authenticate.ts';
import { Errors } from '../../model/error_codes.ts';
import type { MessageInput } from '../../protocol/schema.ts';

/** Refuses a message of a login that did not begin: `broker/authentication/login_gate.ts` answers all others. */
export function handleSaslAuthenticate(): MessageInput<(typeof SaslAuthenticate)['response']> {
  return {
    errorCode: Errors.ILLEGAL_SASL_STATE,
    errorMessage: 'SaslAuthenticate must follow SaslHandshake, at a listener with SASL',
    authBytes: Buffer.alloc(0),
  };
}
