import { DefaultPrincipalData } from '../../messages/principal/default_principal_data.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { partsOfPrincipal } from '../../model/principal.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import type { ClientInfo } from '../request_context.ts';

/*
 * Principals as nodes send them to each other, in the form of Kafka's DefaultKafkaPrincipalBuilder. As text, a
 * principal is `type:name`, such as `User:alice`.
 */

const VERSION = 0;

type Principal = Required<Pick<ClientInfo, 'principal' | 'isTokenAuthenticated'>>;

export function encodePrincipal(principal: string, isTokenAuthenticated = false): Buffer {
  const [type, name] = partsOfPrincipal(principal);
  return encodeVersioned(DefaultPrincipalData, VERSION, {
    type,
    name,
    tokenAuthenticated: isTokenAuthenticated,
  });
}

/** @returns PRINCIPAL_DESERIALIZATION_FAILURE if the bytes are not a principal */
export function decodePrincipal(bytes: Buffer | null): Principal | Failure {
  const decoded =
    bytes === null
      ? new Failure(Errors.PRINCIPAL_DESERIALIZATION_FAILURE, 'it is null')
      : decodeVersioned(DefaultPrincipalData, bytes);
  if (!failed(decoded)) {
    const { name, tokenAuthenticated, type } = decoded.value;
    return { principal: `${type}:${name}`, isTokenAuthenticated: tokenAuthenticated };
  }
  return new Failure(
    Errors.PRINCIPAL_DESERIALIZATION_FAILURE,
    `Cannot read the principal of a forwarded request: ${decoded.message}`,
  );
}
