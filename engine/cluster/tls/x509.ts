// Signs X.509 certificates: that of a cluster's CA, and those that its nodes issue to themselves.
// It neither accesses files nor reads the clock.

import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { isIP } from 'node:net'

export const dayMs = 86_400_000
/**
 * How long before its end a node's certificate may begin. Apple's systems refuse a certificate that
 * is valid for more than 825 days, even from a private CA. This also meets the 398 days that
 * browsers allow public CAs.
 */
const validityMsMax = 397 * dayMs
/** X.520's limit for a common name. Those of CAs and nodes are only labels, so they can be cut. */
const subjectCharsMax = 64
const curveNames: Readonly<Record<string, string>> = {
  prime256v1: 'P-256',
  secp384r1: 'P-384',
  secp521r1: 'P-521',
}

export interface Authority {
  /** The CA's certificate in PEM format. */
  readonly certificate: string
  readonly key: KeyObject
}

export interface NodeSubject {
  readonly cluster: string
  readonly node: number
  /** The host names and IP addresses by which clients reach the node. */
  readonly hosts: readonly string[]
}

export function newKey(): KeyObject {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
}

export const toPem = (key: KeyObject): string =>
  key.export({ type: 'pkcs8', format: 'pem' }).toString()

/** Creates a self-signed CA certificate. It is backdated by a day, for clocks that are behind. */
export async function signAuthority(
  key: KeyObject,
  { cluster, nowMs, days }: Readonly<{ cluster: string; nowMs: number; days: number }>,
): Promise<string> {
  const x509 = await loadLibrary()
  const name = toDistinguishedName(`schedd authority of ${cluster}`)
  const { keyCertSign, cRLSign } = x509.KeyUsageFlags
  const certificate = await x509.X509CertificateGenerator.create({
    ...createSigner(key),
    subject: name,
    issuer: name,
    publicKey: exportPublicKey(key),
    notBefore: new Date(nowMs - dayMs),
    notAfter: new Date(nowMs + days * dayMs),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(exportPublicKey(key)),
    ],
  })
  return `${certificate.toString('pem')}\n`
}

/**
 * Signs a node's certificate. It begins as early as the CA and browsers allow, so that other nodes
 * accept it even if the signer's clock is ahead.
 */
export async function signNode(
  authority: Authority,
  { cluster, node, hosts }: NodeSubject,
  { key, untilMs }: { readonly key: KeyObject; readonly untilMs: number },
): Promise<string> {
  const x509 = await loadLibrary()
  const issuer = new x509.X509Certificate(authority.certificate)
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage
  const extensions = [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
    await x509.SubjectKeyIdentifierExtension.create(exportPublicKey(key)),
  ]
  const keyId = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId
  const identifiers = keyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(keyId)]
  const names = new x509.SubjectAlternativeNameExtension([
    ...[...new Set(hosts)].map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }) as const),
    { type: 'url', value: `spiffe://${cluster}/node/${node}` },
  ])
  const certificate = await x509.X509CertificateGenerator.create({
    ...createSigner(authority.key),
    subject: toDistinguishedName(`node ${node} of ${cluster}`),
    issuer: issuer.subjectName,
    publicKey: exportPublicKey(key),
    notBefore: new Date(Math.max(issuer.notBefore.getTime(), untilMs - validityMsMax)),
    notAfter: new Date(untilMs),
    extensions: [...extensions, ...identifiers, names],
  })
  return `${certificate.toString('pem')}\n`
}

/** Loads the X.509 library on first use, since a node with certificate files never needs it. */
async function loadLibrary() {
  // The library requires this polyfill to be loaded before it.
  await import('reflect-metadata')
  return await import('@peculiar/x509')
}

const toDistinguishedName = (subject: string) => [{ CN: [subject.slice(0, subjectCharsMax)] }]

const exportPublicKey = (key: KeyObject) =>
  new Uint8Array(createPublicKey(key).export({ type: 'spki', format: 'der' }))

function createSigner(key: KeyObject) {
  const namedCurve = curveNames[key.asymmetricKeyDetails?.namedCurve ?? ''] ?? ''
  const algorithms: Readonly<Record<string, { name: string; namedCurve?: string; hash?: string }>> =
    {
      ec: { name: 'ECDSA', namedCurve, hash: 'SHA-256' },
      rsa: { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' },
      ed25519: { name: 'Ed25519' },
    }
  const signingAlgorithm = algorithms[key.asymmetricKeyType ?? '']
  if (signingAlgorithm === undefined) {
    throw new Error(`a ${key.asymmetricKeyType} key can not sign: use ECDSA, RSA or Ed25519`)
  }
  return { signingAlgorithm, signingKey: key.toCryptoKey(signingAlgorithm, false, ['sign']) }
}
