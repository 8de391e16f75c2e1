import type { SaslHandshake } from '../../messages/17_sasl_handshake.ts';
import { Errors } from '../../model/error_codes.ts';
import type { MessageInput } from '../../protocol/schema.ts';

/** Refuses to begin a login: `broker/authentication/login_gate.ts` answers the requests of those that may. */
export function handleSaslHandshake(): MessageInput<(typeof SaslHandshake)['response']> {
  return { errorCode: Errors.ILLEGAL_SASL_STATE, mechanisms: [] };
}
