// Creates a cluster's own CA and the certificates that it signs, with OpenSSL.

import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'

export interface CertificateFiles {
  readonly certificateFile: string
  readonly keyFile: string
}

interface Leaf {
  readonly name: string
  readonly subject: string
  readonly extensions: readonly string[]
}

const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
const digest = '-sha256'
/** X.520's limit for a common name. Those of CAs and nodes are only labels, so they can be cut. */
const subjectCharsMax = 64

/** Returns the paths of the CA's certificate and key. */
export function caFiles(directory: string): CertificateFiles {
  return buildFilePaths(directory, 'authority')
}

/** Creates the CA's certificate and key. Throws if they already exist or OpenSSL is missing. */
export function makeCa(
  directory: string,
  { cluster, days }: { readonly cluster: string; readonly days: number },
): CertificateFiles {
  const files = caFiles(directory)
  return createFiles(directory, files, (config) => {
    const subject = `schedd authority of ${cluster}`.slice(0, subjectCharsMax)
    const extensions = [
      'basicConstraints = critical, CA:TRUE, pathlen:0',
      'keyUsage = critical, keyCertSign, cRLSign',
    ]
    writeFileSync(config, buildOpensslConfig(subject, extensions))
    const out = ['-keyout', files.keyFile, '-out', files.certificateFile]
    openssl(['req', '-x509', ...curve, digest, '-config', config, '-days', String(days), ...out])
  })
}

/** Creates a certificate that names a node and the hosts by which clients reach it. */
export function makeNodeCertificate(
  directory: string,
  of: {
    readonly cluster: string
    readonly node: number
    readonly hosts: readonly string[]
    readonly days: number
  },
): CertificateFiles {
  const { cluster, node, hosts, days } = of
  const names = hosts.map((host) => (isIP(host) === 0 ? `DNS:${host}` : `IP:${host}`))
  const leaf = {
    name: `node-${node}`,
    subject: `node ${node} of ${cluster}`.slice(0, subjectCharsMax),
    extensions: [
      'extendedKeyUsage = serverAuth, clientAuth',
      `subjectAltName = ${[...names, `URI:spiffe://${cluster}/node/${node}`].join(', ')}`,
    ],
  }
  return makeLeaf(directory, leaf, days)
}

/** Creates a client certificate, whose common name identifies the client. */
export function makeClientCertificate(
  directory: string,
  { name, days }: { readonly name: string; readonly days: number },
): CertificateFiles {
  const extensions = ['extendedKeyUsage = clientAuth']
  return makeLeaf(directory, { name: `client-${name}`, subject: name, extensions }, days)
}

function makeLeaf(directory: string, leaf: Leaf, days: number): CertificateFiles {
  const { name, subject, extensions } = leaf
  const files = buildFilePaths(directory, name)
  const authority = caFiles(directory)
  if (!existsSync(authority.keyFile)) {
    throw new Error(`there is no ${authority.keyFile}: make the authority first`)
  }
  return createFiles(directory, files, (config) => {
    const all = ['basicConstraints = critical, CA:FALSE', 'keyUsage = critical, digitalSignature']
    writeFileSync(config, buildOpensslConfig(subject, [...all, ...extensions]))
    const request = `${config}.csr`
    const { keyFile, certificateFile } = files
    openssl(['req', '-new', ...curve, '-config', config, '-keyout', keyFile, '-out', request])
    const signer = ['-CA', authority.certificateFile, '-CAkey', authority.keyFile]
    const signed = ['-extfile', config, '-extensions', 'extensions', '-out', certificateFile]
    openssl(['x509', '-req', digest, '-in', request, ...signer, '-days', String(days), ...signed])
  })
}

function createFiles(
  directory: string,
  files: CertificateFiles,
  write: (config: string) => void,
): CertificateFiles {
  const there = Object.values(files).find((file: string) => existsSync(file))
  if (there !== undefined) throw new Error(`${there} is there already: remove it to make another`)
  mkdirSync(directory, { recursive: true })
  const scratch = mkdtempSync(join(directory, 'making-'))
  try {
    write(join(scratch, 'openssl.conf'))
    chmodSync(files.keyFile, 0o600)
    return files
  } catch (error) {
    // Remove partial output, because an existing key file would make the next try fail.
    for (const file of Object.values(files) as string[]) rmSync(file, { force: true })
    throw error
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

function buildFilePaths(directory: string, name: string): CertificateFiles {
  return {
    certificateFile: join(directory, `${name}.pem`),
    keyFile: join(directory, `${name}.key`),
  }
}

/**
 * Builds an OpenSSL configuration. Values are not escaped, so the caller must validate the names.
 */
function buildOpensslConfig(subject: string, extensions: readonly string[]): string {
  return [
    '[req]',
    'prompt = no',
    'utf8 = yes',
    'distinguished_name = subject',
    'x509_extensions = extensions',
    '[subject]',
    `CN = ${subject}`,
    '[extensions]',
    ...extensions,
    '',
  ].join('\n')
}

function openssl(args: readonly string[]): void {
  try {
    execFileSync('openssl', args, { stdio: ['ignore', 'ignore', 'pipe'] })
  } catch (error) {
    const { code, stderr = '' } = error as { code?: string; stderr?: Buffer | string }
    const message =
      code === 'ENOENT'
        ? 'OpenSSL is not installed: install the package openssl'
        : `OpenSSL refused: ${stderr.toString().trim()}`
    throw new Error(message, { cause: error })
  }
}
