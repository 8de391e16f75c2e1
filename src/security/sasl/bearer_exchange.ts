import { failed } from '../../model/failure.ts';
import { type TokenValidator, UNSIGNED_TOKEN } from '../oauth/token_validator.ts';
import { type SaslAnswer, type SaslExchange, type SaslRefusal, textOf } from './sasl_exchange.ts';

const SEPARATOR = '\x01';
/** The token and its extensions. */
const MAX_FIELDS = 100;
const HEADER = /^n,(?:a=([^,\0]*))?,$/;
const CREDENTIALS = /^auth=bearer +([\w.~+/-]+=*)$/i;
/** RFC 7628 has JSON for the reason of a refusal. The client confirms it, and the login fails after that. */
const INVALID_TOKEN = Buffer.from('{"status":"invalid_token"}');

/** Lets a client log in with OAUTHBEARER (RFC 7628). */
export function bearerExchange(validator: Pick<TokenValidator, 'validate'>): SaslExchange {
  let refusal: SaslRefusal | undefined;
  return {
    async next(message): Promise<SaslAnswer> {
      if (refusal !== undefined) return refusal;
      // Besides `auth` there may be extensions (KIP-342), which have no effect here.
      const [header = '', ...fields] = (textOf(message) ?? '').split(SEPARATOR, MAX_FIELDS);
      const names = HEADER.exec(header);
      const token = CREDENTIALS.exec(fields.find(field => field.startsWith('auth=')) ?? '')?.[1];
      const isComplete = fields.length >= 3 && fields.at(-1) === '' && fields.at(-2) === '';
      if (names === null || token === undefined || !isComplete) {
        return { refused: 'the message is not one of OAUTHBEARER' };
      }
      const authorizationId = names[1] ?? '';
      const identity = await validator.validate(token);
      if (failed(identity)) {
        refusal = { refused: identity.message, isPublic: identity === UNSIGNED_TOKEN };
        return { bytes: INVALID_TOKEN };
      }
      const { user, expiryMs } = identity;
      if (authorizationId !== '' && authorizationId !== user) {
        return { refused: 'the client asked to act as another user', user };
      }
      return {
        bytes: Buffer.alloc(0),
        identity: { principal: `User:${user}`, isToken: false, expiryMs },
      };
    },
  };
}
