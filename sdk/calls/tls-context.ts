// Builds a client's TLS context, and builds it again when the files that it came from change.
//   CLIENT-50. A client follows its TLS files without a restart. While they are missing, half
//       written or do not belong together, it keeps the last ones that it could use.

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { createSecureContext, type SecureContext } from 'node:tls'
import { monotonicMs } from '../base/clock.ts'
import { invalidArgument } from '../base/errors.ts'
import type { Warning } from '../base/warnings.ts'

/** Each part is either PEM contents, or the path of a PEM file that may be replaced at any time. */
export interface TlsOptions {
  /**
   * The certificate of the CA that signed the nodes' certificates. Defaults to Node's built-in CAs.
   */
  readonly authority?: string | Uint8Array | undefined
  /** The client certificate for mutual TLS; needs `key`. */
  readonly certificate?: string | Uint8Array | undefined
  readonly key?: string | Uint8Array | undefined
  /** The path of a file to use instead of `authority`. The client follows changes to it. */
  readonly authorityFile?: string | undefined
  /** The path of a file to use instead of `certificate`. The client follows changes to it. */
  readonly certificateFile?: string | undefined
  /** The path of a file to use instead of `key`. The client follows changes to it. */
  readonly keyFile?: string | undefined
}

const parts = ['authority', 'certificate', 'key'] as const
type Part = (typeof parts)[number]
type Contents = Partial<Record<Part, Buffer>>

/** Calls look at the files at most this often. No timer does, so an idle client does nothing. */
const rereadMs = 1_000

export class TlsContext {
  /** The files to follow. A pipe is not among them, because it can be read only once. */
  readonly #paths = new Map<Part, string>()
  readonly #onWarning: (warning: Warning) => void
  #contents: Contents = {}
  #context: SecureContext
  #readMs = monotonicMs()
  #lastProblem = ''

  constructor(options: TlsOptions, onWarning: (warning: Warning) => void) {
    this.#onWarning = onWarning
    for (const part of parts) {
      const [given, path] = [options[part], options[`${part}File`]]
      if (given !== undefined) this.#contents[part] = Buffer.from(given)
      if (path === undefined) continue
      const field = `tls.${part}File`
      if (given !== undefined) throw invalidArgument(field, `replaces tls.${part}: give only one`)
      this.#contents[part] = readPemFile(path, part, field)
      if (isRegularFile(path)) this.#paths.set(part, resolve(path))
    }
    this.#context = buildContext(this.#contents)
  }

  /** Returns the context for new connections. It is the same object until the files change. */
  refresh(): SecureContext {
    if (this.#paths.size === 0 || monotonicMs() - this.#readMs < rereadMs) return this.#context
    this.#readMs = monotonicMs()
    try {
      this.#reread()
      this.#lastProblem = ''
    } catch (error) {
      this.#warnOnce((error as Error).message)
    }
    return this.#context
  }

  #reread(): void {
    const next = { ...this.#contents }
    for (const [part, path] of this.#paths) {
      const pem = readFileSync(path)
      if (next[part]?.equals(pem)) continue
      if (!isWholePem(pem.toString(), part)) throw new Error(`${path} is not a whole PEM file`)
      next[part] = pem
    }
    if (parts.every((part) => next[part] === this.#contents[part])) return
    const { certificate, key } = next
    // OpenSSL itself would accept a key of another algorithm than the certificate's.
    if (certificate && key && !isKeyOf(certificate, key)) {
      throw new Error('the key does not belong to the client certificate')
    }
    this.#context = buildContext(next)
    this.#contents = next
  }

  #warnOnce(problem: string): void {
    if (problem === this.#lastProblem) return
    this.#lastProblem = problem
    const message = `the TLS files cannot be used, so their last contents stay in use: ${problem}`
    this.#onWarning({ code: 'TLS_FILES_UNUSABLE', field: 'tls', message })
  }
}

/** Reads a file for the first time. An error names `field` as the setting to correct. */
export function readPemFile(path: string, part: Part, field: string): Buffer {
  const { noun, begin, advice } = expected[part]
  let pem: Buffer
  try {
    pem = readFileSync(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    throw invalidArgument(field, `${path} cannot be read (${code}): ${advice}`)
  }
  if (begin.test(pem.toString())) return pem
  throw invalidArgument(field, `${path} holds no ${noun}: ${advice}`)
}

const expectCertificate = (what: string) => ({
  noun: 'certificate',
  begin: /-----BEGIN [\w ]*CERTIFICATE-----/,
  advice: `give the path of ${what}, in PEM`,
})

const expected = {
  authority: expectCertificate("the cluster's CA certificate"),
  certificate: expectCertificate('the client certificate'),
  key: {
    noun: 'private key',
    begin: /-----BEGIN [\w ]*PRIVATE KEY-----/,
    advice: "give the path of the client certificate's key, in PEM",
  },
}

/** Node ignores a last certificate that is cut off, which may be the one that the nodes use. */
function isWholePem(text: string, part: Part): boolean {
  const ends = text.match(/-----END [^-]+-----/g) ?? []
  return expected[part].begin.test(text) && text.split('-----BEGIN').length - 1 === ends.length
}

export const isRegularFile = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isFile() === true

const isKeyOf = (certificate: Buffer, key: Buffer): boolean =>
  new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))

function buildContext({ authority: ca, certificate: cert, key }: Contents): SecureContext {
  return createSecureContext({ minVersion: 'TLSv1.2', ca, cert, key })
}
