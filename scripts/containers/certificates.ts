import { certificatePemOf, keyPemOf, makeIdentity } from '../../src/cli/secure/certificates.ts';

/** A new CA, and a key with a certificate for these hosts, as PEM. */
export function certificatesFor(...hosts: string[]) {
  const validity = { days: 2, nowMs: Date.now() };
  const authority = makeIdentity({ name: 'Test CA', hosts: [], ...validity });
  const { certificate, key } = makeIdentity({ name: 'node', hosts, ...validity }, authority);
  return {
    ca: certificatePemOf(authority.certificate),
    certificate: certificatePemOf(certificate),
    key: keyPemOf(key),
  };
}
