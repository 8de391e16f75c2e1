import {
  createHash,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  sign,
  X509Certificate,
} from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { addressBytes } from '../../model/ip_address.ts';

/*
 * A certificate authority for one cluster. Its keys are elliptic (P-256): they are made at once, and handshakes cost a
 * server less than with RSA. The certificates are X.509 version 3 (RFC 5280).
 */

/** A private key with its certificate. */
export interface Identity {
  /** The common name in the certificate. */
  readonly name: string;
  readonly key: KeyObject;
  readonly certificate: Buffer;
}

interface CertificateOptions {
  readonly name: string;
  readonly days: number;
  readonly nowMs: number;
  /** Host names and IP addresses at which clients and nodes find the owner; empty for an authority. */
  readonly hosts: readonly string[];
}

const DAY_MS = 86_400_000;
/** Certificates are valid a day earlier, for machines whose clocks are slow. */
const EARLIER_MS = DAY_MS;
const SERIAL_BYTES = 16;
const COMMON_NAME = '2.5.4.3';
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';

/** Makes a key with a certificate that `authority` signs; without one, an authority that signs itself. */
export function makeIdentity(options: CertificateOptions, authority?: Identity): Identity {
  const { privateKey: key } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const issuer = authority ?? { name: options.name, key };
  const signatureAlgorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive.
    serialNumber: Uint8Array.of(1, ...randomBytes(SERIAL_BYTES - 1)).buffer,
    signature: signatureAlgorithm,
    issuer: commonName(issuer.name),
    validity: new x509.Validity({
      notBefore: wholeSecond(options.nowMs - EARLIER_MS),
      notAfter: wholeSecond(options.nowMs + options.days * DAY_MS),
    }),
    subject: commonName(options.name),
    subjectPublicKeyInfo: publicKeyOf(key),
    extensions: new x509.Extensions(authority === undefined ? ofAuthority(key) : ofNode(options, authority)),
  });
  const signatureValue = Uint8Array.from(sign('sha256', encode(tbsCertificate), issuer.key)).buffer;
  const certificate = encode(new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue }));
  return { name: options.name, key, certificate };
}

/** The key and the certificate as PEM, in one text: Kafka's key store of the type PEM. */
export function pemOf({ certificate, key }: Identity): string {
  return `${keyPemOf(key)}${certificatePemOf(certificate)}`;
}

export function keyPemOf(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

export function certificatePemOf(certificate: Buffer): string {
  return new X509Certificate(certificate).toString();
}

function ofAuthority(key: KeyObject): x509.Extension[] {
  const { cRLSign, keyCertSign } = x509.KeyUsageFlags;
  return [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: true }), { critical: true }),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(keyCertSign | cRLSign), { critical: true }),
    extension(x509.id_ce_subjectKeyIdentifier, keyIdOf(key)),
  ];
}

function ofNode({ hosts }: CertificateOptions, authority: Identity): x509.Extension[] {
  const keyIdentifier = keyIdOf(authority.key);
  // A node is a server for clients, and a client of other nodes.
  const purposes = [x509.id_kp_serverAuth, x509.id_kp_clientAuth];
  return [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints(), { critical: true }),
    extension(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature), {
      critical: true,
    }),
    extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage(purposes)),
    extension(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({ keyIdentifier })),
    extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(hosts.map(alternativeName))),
  ];
}

function alternativeName(host: string): x509.GeneralName {
  const bytes = addressBytes(host);
  if (bytes === undefined) return new x509.GeneralName({ dNSName: host });
  // The full form leaves no doubt about addresses such as ::ffff:10.0.0.1.
  const iPAddress = bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').match(/.{4}/g)!.join(':');
  return new x509.GeneralName({ iPAddress });
}

function publicKeyOf(key: KeyObject): x509.SubjectPublicKeyInfo {
  const der = createPublicKey(key).export({ type: 'spki', format: 'der' });
  return AsnConvert.parse(der, x509.SubjectPublicKeyInfo);
}

function keyIdOf(key: KeyObject): x509.KeyIdentifier {
  const point = Buffer.from(publicKeyOf(key).subjectPublicKey);
  return new x509.KeyIdentifier(createHash('sha1').update(point).digest());
}

function commonName(utf8String: string): x509.Name {
  const value = new x509.AttributeValue({ utf8String });
  const attribute = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  return new x509.Name([new x509.RelativeDistinguishedName([attribute])]);
}

/** RFC 5280 forbids fractions of seconds. */
function wholeSecond(ms: number): Date {
  return new Date(ms - (ms % 1000));
}

function extension(extnID: string, value: object, { critical = false } = {}): x509.Extension {
  return new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function encode(value: object): Buffer {
  return Buffer.from(AsnConvert.serialize(value));
}
