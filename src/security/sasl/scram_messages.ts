import { textOf } from './sasl_exchange.ts';

/* The messages of a client that logs in with SCRAM (RFC 5802). */

export interface ClientFirst {
  /** The part before the user name, which {@link ClientFinal.binding} repeats. */
  readonly header: string;
  /** The part that proofs and signatures are made for. */
  readonly bare: string;
  /** Empty if the client gave none. */
  readonly authorizationId: string;
  readonly user: string;
  readonly nonce: string;
  /** Whether the user is the id of a delegation token (KIP-48). */
  readonly isToken: boolean;
}

interface ClientFinal {
  /** The message without its proof. */
  readonly withoutProof: string;
  /** The channel binding, decoded. */
  readonly binding: string;
  readonly nonce: string;
  readonly proof: Buffer;
}

const NONCE = '[\\x21-\\x2b\\x2d-\\x7e]+';
const BASE64 = '[A-Za-z0-9+/]+={0,2}';
/** As in Kafka, unknown extensions are ignored, and so is the reserved attribute `m`. */
const EXTENSIONS = '(?:,[A-Za-z]+=[^,\\0]+)*';
const FIRST = new RegExp(
  `^([ny],(?:a=([^,\\0]+))?,)((?:m=[^,\\0]+,)?n=([^,\\0]+),r=(${NONCE})(${EXTENSIONS}))$`,
);
const FINAL = new RegExp(`^(c=(${BASE64}),r=(${NONCE})${EXTENSIONS}),p=(${BASE64})$`);

/** Reads `n,,n=user,r=nonce`. @returns undefined for other messages */
export function parseClientFirst(message: Buffer): ClientFirst | undefined {
  const match = FIRST.exec(textOf(message) ?? '');
  if (match === null) return undefined;
  const [, header, authorizationName = '', bare, userName, nonce, extensions] = match;
  const authorizationId = unescapedName(authorizationName);
  const user = unescapedName(userName!);
  if (authorizationId === undefined || user === undefined) return undefined;
  const isToken = extensions!.toLowerCase().split(',').includes('tokenauth=true');
  return { header: header!, bare: bare!, authorizationId, user, nonce: nonce!, isToken };
}

/** Reads `c=binding,r=nonce,p=proof`. @returns undefined for other messages */
export function parseClientFinal(message: Buffer): ClientFinal | undefined {
  const match = FINAL.exec(textOf(message) ?? '');
  if (match === null) return undefined;
  const [, withoutProof, binding, nonce, proof] = match;
  return {
    withoutProof: withoutProof!,
    binding: Buffer.from(binding!, 'base64').toString(),
    nonce: nonce!,
    proof: Buffer.from(proof!, 'base64'),
  };
}

/** Names have `=2C` for a comma and `=3D` for an equals sign. @returns undefined if another `=` is in the name */
function unescapedName(name: string): string | undefined {
  return /=(?!2C|3D)/.test(name) ? undefined : name.replace(/=2C|=3D/g, code => (code === '=2C' ? ',' : '='));
}
