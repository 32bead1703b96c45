// A node that has the CA's key issues its own certificate, and holds it only in memory.
//   TLS-3. Renewal needs no other node and writes no file. A certificate is issued at every start,
//       and again after a third of its lifetime.

import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Clock } from '#base/clock'
import { hostAndPort } from '#engine/kernel/addresses'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import {
  type Issuer,
  type TlsMaterial,
  withConfigError,
  type TlsConfig,
} from './node-certificate.ts'
import { readTextFile } from '#engine/kernel/text-file'
import { type Authority, dayMs, newKey, type NodeSubject, toPem, signNode } from './x509.ts'

export const lifeMs: number = 90 * dayMs
export const renewAfterMs: number = lifeMs / 3

type AuthorityFiles = Pick<TlsConfig, 'authorityFile' | 'authorityKeyFile'>

/** Creates the issuer and its first certificate. Throws a ConfigError if the CA is unusable. */
export async function openIssuer(
  config: NodeConfig,
  tls: TlsConfig,
  clock: Clock,
): Promise<Issuer> {
  const { node, cluster } = config
  const addresses = cluster.nodes
    .filter(({ id }) => id === node.id)
    .flatMap(({ client, admin }) => [client, admin])
  const hosts = [...addresses.map((address) => hostAndPort(address).host), ...(tls.names ?? [])]
  const subject = { cluster: cluster.name, node: node.id, hosts }
  let signedBy = ''
  const renewed = async (current?: TlsMaterial): Promise<TlsMaterial> => {
    const authority = readAuthority(tls)
    const nowMs = clock.wallMs()
    const isFresh = current !== undefined && current.endsMs - nowMs > lifeMs - renewAfterMs
    if (isFresh && hasBegun(current, nowMs) && signedBy === authority.certificate) {
      return { ...current, authority: authority.trusted }
    }
    const material = await issue(authority, subject, nowMs + lifeMs)
    signedBy = authority.certificate
    return { ...material, authority: authority.trusted }
  }
  return { first: await renewed(), renewed }
}

/** A certificate that was issued while the clock was a year fast is not valid yet. */
function hasBegun({ certificate }: TlsMaterial, nowMs: number): boolean {
  return Date.parse(new X509Certificate(certificate).validFrom) <= nowMs
}

async function issue(
  authority: Authority,
  subject: NodeSubject,
  untilMs: number,
): Promise<Omit<TlsMaterial, 'authority'>> {
  const key = newKey()
  const certificate = await signNode(authority, subject, { key, untilMs })
  const endsMs = Date.parse(new X509Certificate(certificate).validTo)
  return { certificate: Buffer.from(certificate), privateKey: Buffer.from(toPem(key)), endsMs }
}

/**
 * Reads the CA. During a CA rotation the file holds two certificates: both are trusted, and the one
 * that matches the key signs.
 */
export function readAuthority(files: AuthorityFiles): Authority & { readonly trusted: Buffer } {
  const { authorityFile, authorityKeyFile = '' } = files
  const trusted = withConfigError('authorityFile', files, () =>
    Buffer.from(readTextFile(authorityFile)),
  )
  const all = withConfigError('authorityFile', files, () => parseCertificates(trusted.toString()))
  const key = withConfigError('authorityKeyFile', files, () =>
    createPrivateKey(readTextFile(authorityKeyFile)),
  )
  const own = all.find((certificate) => certificate.checkPrivateKey(key))
  if (own !== undefined) return { certificate: own.toString(), key, trusted }
  const problem = `${authorityKeyFile} is the key of no certificate in ${authorityFile}`
  throw new ConfigError('tls.authorityKeyFile', [problem])
}

export function parseCertificates(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return blocks.map((block) => new X509Certificate(block))
}
