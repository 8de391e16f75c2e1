/*
 * Trust stores with several CAs of one subject, as during a rotation. For a certificate without an authority key
 * identifier, OpenSSL tries only one of these CAs and reports a wrong signature; Java tries all.
 *
 * Node reports only OpenSSL's last error, so a wrong signature may hide other faults of a certificate. This module
 * therefore repeats those checks, and only for the simplest chain: a certificate that such a CA has signed directly,
 * where neither has an extension that restricts it in a way not checked here.
 */

import type { X509Certificate } from 'node:crypto';
import { AsnConvert } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { realTimers } from '../real_timers.ts';
import type { Side } from './store.ts';

const PURPOSES = { server: x509.id_kp_serverAuth, client: x509.id_kp_clientAuth } as const;
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512; Ed25519 and Ed448. */
const STRONG_SIGNATURE =
  /^(?:1\.2\.840\.113549\.1\.1\.1[123]|1\.2\.840\.10045\.4\.3\.[234]|1\.3\.101\.11[23])$/;
const STRONG_CURVE = /^(?:prime256v1|secp384r1|secp521r1)$/;
const MIN_RSA_BITS = 2048;
const NETSCAPE_TYPE = '2.16.840.1.113730.1.1';
const PROXY_INFO = '1.3.6.1.5.5.7.1.14';

/**
 * Whether one of the trusted authorities has issued a certificate, and it is valid now.
 * @param owner the side of the connection that has presented it
 */
export function isIssuedByOneOf(
  authorities: readonly X509Certificate[],
  certificate: X509Certificate,
  owner: Side,
): boolean {
  const { digitalSignature, keyCertSign } = x509.KeyUsageFlags;
  try {
    const isIssued = authorities.some(
      authority =>
        certificate.checkIssued(authority) &&
        certificate.verify(authority.publicKey) &&
        // Roots of X.509 version 1 can't say that they are CAs.
        (authority.ca ||
          (parse(authority).version === x509.Version.v1 && authority.checkIssued(authority))) &&
        isUsable(authority, owner, keyCertSign),
    );
    return (
      isIssued &&
      STRONG_SIGNATURE.test(parse(certificate).signature.algorithm) &&
      isUsable(certificate, owner, digitalSignature)
    );
  } catch {
    // The parser throws for malformed extensions.
    return false;
  }
}

function parse({ raw }: X509Certificate): x509.TBSCertificate {
  return AsnConvert.parse(raw, x509.Certificate).tbsCertificate;
}

function isUsable(certificate: X509Certificate, owner: Side, usage: x509.KeyUsageFlags): boolean {
  const nowMs = realTimers.wall();
  const isCurrent = Date.parse(certificate.validFrom) <= nowMs && nowMs <= Date.parse(certificate.validTo);
  const extensions = [...(parse(certificate).extensions ?? [])];
  return isCurrent && hasStrongKey(certificate) && extensions.every(each => permits(each, owner, usage));
}

function hasStrongKey({ publicKey }: X509Certificate): boolean {
  const { modulusLength = 0, namedCurve = '' } = publicKey.asymmetricKeyDetails ?? {};
  const isEdwards = publicKey.asymmetricKeyType === 'ed25519' || publicKey.asymmetricKeyType === 'ed448';
  return isEdwards || modulusLength >= MIN_RSA_BITS || STRONG_CURVE.test(namedCurve);
}

function permits(
  { critical, extnID, extnValue }: x509.Extension,
  owner: Side,
  usage: x509.KeyUsageFlags,
): boolean {
  switch (extnID) {
    case x509.id_ce_keyUsage:
      return (AsnConvert.parse(extnValue, x509.KeyUsage).toNumber() & usage) !== 0;
    case x509.id_ce_extKeyUsage:
      return AsnConvert.parse(extnValue, x509.ExtendedKeyUsage).includes(PURPOSES[owner]);
    case x509.id_ce_basicConstraints:
    case x509.id_ce_subjectAltName:
      return true;
    // OpenSSL enforces these even if they are not critical.
    case x509.id_ce_nameConstraints:
    case NETSCAPE_TYPE:
    case PROXY_INFO:
      return false;
    default:
      return !critical;
  }
}
