// Holds a node's TLS certificate and trusted CA. It reloads them when their files change, or has
// own-issuer.ts renew the certificate if the node issues its own.
//   TLS-1. Between nodes a certificate is valid only for the node it names,
//       `spiffe://CLUSTER/node/ID`: a stolen or faulty one compromises at most that node.
//   TLS-2. If reloaded files are unusable, the node keeps its current certificate and logs a
//       warning.

import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Clock, Timer } from '#base/clock'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { readTextFile } from '#engine/kernel/text-file'

/** The files are reloaded this often. */
export const rereadMs = 10_000
/** A certificate that expires within this time causes a warning at the start and daily. */
export const warnBeforeMs: number = 14 * 86_400_000
const dayMs = 86_400_000

export type TlsConfig = NonNullable<NodeConfig['tls']>

/** A certificate, its private key and the trusted CAs, all in PEM format. */
export interface TlsMaterial {
  readonly certificate: Buffer
  readonly privateKey: Buffer
  readonly authority: Buffer
  /** When the certificate expires. */
  readonly endsMs: number
}

export interface CertificateOwner {
  readonly cluster: string
  readonly node: number
}

/** Issues the node's certificate and key, as an alternative to reading them from files. */
export interface Issuer {
  readonly first: TlsMaterial
  /** Returns a new certificate if one is due, and otherwise `current` with the CAs reloaded. */
  renewed(current: TlsMaterial): Promise<TlsMaterial>
}

type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

export class NodeCertificate {
  readonly owner: CertificateOwner
  readonly #files: TlsConfig
  readonly #clock: Clock
  readonly #warn: Warn
  readonly #issuer: Issuer | undefined
  readonly #watchers = new Set<(material: TlsMaterial) => void>()
  #material: TlsMaterial
  #timer: Timer | undefined
  #refused = ''
  #warnedMs = Number.NEGATIVE_INFINITY

  /** Throws a ConfigError if the files cannot be used. */
  constructor(
    files: TlsConfig,
    owner: CertificateOwner,
    { clock, warn, issuer }: Readonly<{ clock: Clock; warn: Warn; issuer?: Issuer | undefined }>,
  ) {
    this.#files = files
    this.owner = owner
    this.#clock = clock
    this.#warn = warn
    this.#issuer = issuer
    this.#material = issuer?.first ?? readMaterial(files, owner)
    this.#warnIfExpiring()
    this.#rereadLater()
  }

  get material(): TlsMaterial {
    return this.#material
  }

  /**
   * Calls `changed` whenever the certificate or CA changes. Returns a function that unsubscribes.
   */
  watch(changed: (material: TlsMaterial) => void): () => void {
    this.#watchers.add(changed)
    return () => void this.#watchers.delete(changed)
  }

  close(): void {
    this.#timer?.cancel()
    this.#watchers.clear()
  }

  #rereadLater(): void {
    this.#timer = this.#clock.after(rereadMs, () => {
      void this.#reread()
      this.#warnIfExpiring()
      this.#rereadLater()
    })
  }

  /**
   * Reloads the certificate, and keeps the current one on failure (TLS-2). Files that are being
   * replaced may briefly not match each other, and the next reload then succeeds.
   */
  async #reread(): Promise<void> {
    try {
      const next = this.#issuer
        ? await this.#issuer.renewed(this.#material)
        : readMaterial(this.#files, this.owner)
      this.#refused = ''
      if (isSame(next, this.#material)) return
      this.#material = next
      for (const changed of this.#watchers) changed(next)
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      if (message === this.#refused) return
      this.#refused = message
      this.#warn('the new certificate can not be used; the one before stays in use', {
        reason: message,
      })
    }
  }

  #warnIfExpiring(): void {
    const { endsMs } = this.#material
    const nowMs = this.#clock.wallMs()
    if (endsMs - nowMs > warnBeforeMs || nowMs - this.#warnedMs < dayMs) return
    this.#warnedMs = nowMs
    const ends = new Date(endsMs).toISOString()
    const remedy = this.#issuer ? 'fix the files of its CA' : 'replace its files'
    this.#warn(`the certificate of this node expires at ${ends}: ${remedy}`, { ends })
  }
}

function isSame(a: TlsMaterial, b: TlsMaterial): boolean {
  const fields = ['certificate', 'privateKey', 'authority'] as const
  return fields.every((field) => a[field].equals(b[field]))
}

function readMaterial(files: TlsConfig, owner: CertificateOwner): TlsMaterial {
  const certificate = readPem(files, 'certificateFile')
  const privateKey = readPem(files, 'keyFile')
  const authority = readPem(files, 'authorityFile')
  const own = withConfigError('certificateFile', files, () => new X509Certificate(certificate))
  const key = withConfigError('keyFile', files, () => createPrivateKey(privateKey))
  withConfigError('authorityFile', files, () => new X509Certificate(authority))
  if (!own.checkPrivateKey(key)) {
    throw createTlsConfigError('keyFile', `${files.keyFile} is not the key of the certificate`)
  }
  const name = `URI:spiffe://${owner.cluster}/node/${owner.node}`
  if (!splitAltNames(own.subjectAltName).includes(name)) {
    const command = `schedctl certificate node ${owner.node} --cluster ${owner.cluster}`
    const message = `the certificate does not name this node, ${name}; make one with "${command}"`
    throw createTlsConfigError('certificateFile', message)
  }
  return { certificate, privateKey, authority, endsMs: Date.parse(own.validTo) }
}

type FileField = 'certificateFile' | 'keyFile' | 'authorityFile' | 'authorityKeyFile'

function readPem(files: TlsConfig, field: FileField): Buffer {
  return withConfigError(field, files, () => Buffer.from(readTextFile(files[field] ?? '')))
}

/** Runs `read`, and turns any error into a ConfigError that names the setting and the file. */
export function withConfigError<T>(
  field: FileField,
  files: Pick<TlsConfig, FileField>,
  read: () => T,
): T {
  try {
    return read()
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw createTlsConfigError(
      field,
      `${files[field]} can not be used (${reason}); it must be a PEM file`,
    )
  }
}

function createTlsConfigError(field: FileField, message: string): ConfigError {
  return new ConfigError(`tls.${field}`, [message])
}

/**
 * Returns the node of this cluster that a certificate's alternative names identify, or undefined
 * unless there is exactly one.
 */
export function parseCertificateNode(
  names: string | undefined,
  cluster: string,
): number | undefined {
  const head = `URI:spiffe://${cluster}/node/`
  const ids = splitAltNames(names)
    .filter((name) => name.startsWith(head))
    .map((name) => name.slice(head.length))
  const [id = ''] = ids
  return ids.length === 1 && /^[1-9]\d{0,3}$/.test(id) ? Number(id) : undefined
}

/** Splits OpenSSL's list of names, honouring quotes so that no name can embed another. */
export function splitAltNames(list: string | undefined): string[] {
  return list?.match(/(?:"(?:[^"\\]|\\.)*"|[^",])+/g)?.map((name) => name.trim()) ?? []
}
