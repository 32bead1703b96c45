// Keyring: encrypts secrets at rest with AES-256-GCM, and supports key rotation.
//   EGRESS-4. A ciphertext decrypts only under the resource name that it was encrypted for.

import { createCipheriv, createDecipheriv, createHash, createHmac } from 'node:crypto'
import type { RandomInt } from '#base/prng'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { drawBytes } from './signing-key.ts'

export interface Encrypted {
  readonly keyId: string
  readonly nonce: Uint8Array
  /** The ciphertext, named as in the stored message. */
  readonly sealed: Uint8Array
  readonly tag: Uint8Array
}

/** A secret could not be decrypted. The message is for operators, and contains nothing secret. */
export class DecryptionError extends Error {
  override readonly name = 'DecryptionError'
}

const keyBytes = 32
const nonceBytes = 12
const cipher = 'aes-256-gcm'
const howToMake = 'make one by: (umask 077; openssl rand -base64 32 > secrets.key)'

export class Keyring {
  readonly #keys = new Map<string, Buffer>()
  readonly #current: string | undefined
  readonly #random: RandomInt

  /** Loads the key files. Throws a ConfigError that names the file if one is unusable. */
  constructor(files: NodeConfig['secrets'], read: (path: string) => string, random: RandomInt) {
    this.#random = random
    const { keyFile, oldKeyFiles } = files
    for (const path of oldKeyFiles) this.#add(path, read)
    if (keyFile !== undefined) this.#current = this.#add(keyFile, read)
  }

  /** The id of the key that new secrets are encrypted with, or undefined if none is configured. */
  get currentId(): string | undefined {
    return this.#current
  }

  has(keyId: string): boolean {
    return this.#keys.has(keyId)
  }

  encrypt(name: string, plain: Uint8Array): Encrypted {
    const keyId = this.#current
    const key = this.#keys.get(keyId ?? '')
    if (keyId === undefined || key === undefined) throw this.createMissingKeyError()
    const nonce = drawBytes(this.#random, nonceBytes)
    const encryptor = createCipheriv(cipher, key, nonce)
    encryptor.setAAD(toAssociatedData(name))
    const sealed = Buffer.concat([encryptor.update(plain), encryptor.final()])
    return { keyId, nonce, sealed, tag: encryptor.getAuthTag() }
  }

  /** Throws {@link DecryptionError} if the key is missing or the ciphertext is not authentic. */
  decrypt(name: string, { keyId, nonce, sealed, tag }: Encrypted): Uint8Array {
    const key = this.#keys.get(keyId)
    if (key === undefined) {
      throw new DecryptionError(
        `${name} is encrypted under the key ${keyId}, which this node does not have; ` +
          'name its file in secrets.keyFile or secrets.oldKeyFiles',
      )
    }
    const decryptor = createDecipheriv(cipher, key, nonce, { authTagLength: 16 })
    decryptor.setAAD(toAssociatedData(name))
    decryptor.setAuthTag(tag)
    try {
      return Buffer.concat([decryptor.update(sealed), decryptor.final()])
    } catch (cause) {
      const message = `${name} is damaged, or was encrypted for something else; create it again`
      throw new DecryptionError(message, { cause })
    }
  }

  /** Derives a key for another purpose from the current key. Returns undefined if there is none. */
  derive(purpose: string): Uint8Array | undefined {
    const key = this.#keys.get(this.#current ?? '')
    return key === undefined ? undefined : deriveKey(key, purpose)
  }

  /** Derives one key for the purpose from the current key, and one from each old key. */
  deriveAll(purpose: string): Uint8Array[] {
    return [...this.#keys.values()].map((key) => deriveKey(key, purpose))
  }

  createMissingKeyError(): SchedulerError {
    return new SchedulerError(
      'NOT_CONFIGURED',
      'this node has no key to encrypt secrets with: give all nodes the same file in ' +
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

/** Returns the associated data that binds a ciphertext to its resource's name (EGRESS-4). */
function toAssociatedData(name: string): Uint8Array {
  return Buffer.from(name)
}

function deriveKey(key: Uint8Array, purpose: string): Uint8Array {
  return createHmac('sha256', key).update(purpose).digest()
}
