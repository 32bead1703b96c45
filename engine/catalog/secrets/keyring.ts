// The keys under which secrets are sealed at rest.
// Owns: sealing and opening.  Does not: read files (node/environment.ts), or know what it seals.
//   EGRESS-4. Sealed bytes open under the name they were sealed for, and no other.

import { createCipheriv, createDecipheriv, createHash, createHmac } from 'node:crypto'
import type { RandomInt } from '#base/prng'
import { ConfigError } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { drawBytes } from './signing-key.ts'

export interface Sealed {
  readonly keyId: string
  readonly nonce: Uint8Array
  readonly sealed: Uint8Array
  readonly tag: Uint8Array
}

/** Sealed bytes can not be opened; the message is for operators, and holds nothing secret. */
export class DecryptionError extends Error {
  override readonly name = 'DecryptionError'
}

export interface KeyFiles {
  /** Seals what is new. Absent: nothing can be sealed. */
  readonly keyFile?: string | undefined
  /** Open what was sealed under them. */
  readonly oldKeyFiles: readonly string[]
}

const keyBytes = 32
const nonceBytes = 12
const cipher = 'aes-256-gcm'
const howToMake = 'make one by: openssl rand -base64 32'

export class Keyring {
  readonly #keys = new Map<string, Buffer>()
  readonly #current: string | undefined
  readonly #random: RandomInt

  /** Throws a ConfigError that names the file. */
  constructor(files: KeyFiles, read: (path: string) => string, random: RandomInt) {
    this.#random = random
    const { keyFile, oldKeyFiles } = files
    for (const path of oldKeyFiles) this.#add(path, read)
    if (keyFile !== undefined) this.#current = this.#add(keyFile, read)
  }

  /** Of the key that seals; undefined: there is none. */
  get currentId(): string | undefined {
    return this.#current
  }

  seal(name: string, plain: Uint8Array): Sealed {
    const keyId = this.#current
    const key = this.#keys.get(keyId ?? '')
    if (keyId === undefined || key === undefined) throw this.lacksKey()
    const nonce = drawBytes(this.#random, nonceBytes)
    const sealing = createCipheriv(cipher, key, nonce)
    sealing.setAAD(bindingOf(name))
    const sealed = Buffer.concat([sealing.update(plain), sealing.final()])
    return { keyId, nonce, sealed, tag: sealing.getAuthTag() }
  }

  /** Throws {@link DecryptionError}. */
  open(name: string, { keyId, nonce, sealed, tag }: Sealed): Uint8Array {
    const key = this.#keys.get(keyId)
    if (key === undefined) {
      throw new DecryptionError(
        `${name} is sealed under the key ${keyId}, which this node does not have; ` +
          'name its file in secrets.keyFile or secrets.oldKeyFiles',
      )
    }
    const opening = createDecipheriv(cipher, key, nonce, { authTagLength: 16 })
    opening.setAAD(bindingOf(name))
    opening.setAuthTag(tag)
    try {
      return Buffer.concat([opening.update(sealed), opening.final()])
    } catch (cause) {
      throw new DecryptionError(
        `${name} is damaged, or was sealed for something else; make it anew`,
        {
          cause,
        },
      )
    }
  }

  /** Another key for another purpose, of the one that seals; undefined: there is none. */
  derive(purpose: string): Uint8Array | undefined {
    const key = this.#keys.get(this.#current ?? '')
    return key === undefined ? undefined : derived(key, purpose)
  }

  /** The same of every key that there is. */
  deriveAll(purpose: string): Uint8Array[] {
    return [...this.#keys.values()].map((key) => derived(key, purpose))
  }

  lacksKey(): SchedulerError {
    return new SchedulerError(
      'NOT_CONFIGURED',
      'this node has no key to seal secrets with: give all nodes the same file in ' +
        `secrets.keyFile; ${howToMake}`,
      { metadata: { setting: 'secrets.keyFile' } },
    )
  }

  #add(path: string, read: (path: string) => string): string {
    let text: string
    try {
      text = read(path)
    } catch (cause) {
      const why = cause instanceof Error ? cause.message : String(cause)
      throw new ConfigError(path, [`the key of secrets can not be read (${why})`])
    }
    const key = Buffer.from(text.trim(), 'base64')
    if (key.length !== keyBytes) {
      const found = `holds ${key.length} bytes in base64, not ${keyBytes}`
      throw new ConfigError(path, [`the key of secrets ${found}; ${howToMake}`])
    }
    const id = createHash('sha256').update(key).digest('hex').slice(0, 8)
    this.#keys.set(id, key)
    return id
  }
}

/** What the tag covers beside the sealed bytes (EGRESS-4). */
function bindingOf(name: string): Uint8Array {
  return Buffer.from(name)
}

function derived(key: Uint8Array, purpose: string): Uint8Array {
  return createHmac('sha256', key).update(purpose).digest()
}
