// Provides executors with decrypted credentials and signing keys from this node's catalog.
// Decrypted material is cached for the lifetime of its record.

import type { Clock } from '#base/clock'
import { memoized } from '#engine/kernel/caches'
import { joinKey } from '#machine'
import type { ResourceReader } from '../resource-store.ts'
import type { ResourceRecord } from '../resource-table.ts'
import { DecryptionError, type Keyring } from './keyring.ts'
import { ReportTokens } from './report-tokens.ts'
import {
  type CredentialMessage,
  decryptCredentialRecord,
  decryptSigningSecrets,
} from './secret-records.ts'
import { parseSigningKey, type SigningKey } from './signing-key.ts'

export type { SigningKey } from './signing-key.ts'

export interface SecretSource {
  /** Returns a credential, or undefined if it does not exist. It can throw a DecryptionError. */
  credential(namespace: string, id: string): DecryptedCredential | undefined
  /**
   * Returns a secret's unexpired keys, the newest first, or undefined if the secret does not exist.
   * It can throw a DecryptionError.
   */
  signingKeys(namespace: string, id: string): readonly SigningKey[] | undefined
}

export type DecryptedCredential = {
  /** The hosts that it may be sent to, such as `*.example.com`. An empty list allows all. */
  readonly allowedHosts: readonly string[]
  readonly material: CredentialMaterial
}

const materialTypes = ['bearer', 'basic', 'oauth', 'tls', 'aws', 'header', 'nats'] as const
type MaterialType = (typeof materialTypes)[number]

/** The API's `oneof` as a tagged union. */
export type CredentialMaterial = {
  [Type in MaterialType]: Readonly<{ type: Type } & NonNullable<CredentialMessage[Type]>>
}[MaterialType]

interface CachedKeys {
  readonly keys: readonly { readonly key: SigningKey; readonly untilMs: number }[]
  /** The unexpired keys. The list must be rebuilt at `untilMs`, when the next one expires. */
  current: readonly SigningKey[]
  untilMs: number
}

export class StoredSecrets implements SecretSource {
  readonly reportTokens: ReportTokens
  readonly #clock: Clock
  readonly #table: () => ResourceReader
  readonly #credentialOf: (record: ResourceRecord) => DecryptedCredential
  readonly #keysOf: (record: ResourceRecord) => CachedKeys

  /** `table` is a function, because the metadata group may start later. */
  constructor(parts: { keyring: Keyring; clock: Clock; table: () => ResourceReader }) {
    this.reportTokens = new ReportTokens(parts.keyring)
    this.#clock = parts.clock
    this.#table = parts.table
    this.#credentialOf = memoized((record) => decryptCredential(parts.keyring, record))
    this.#keysOf = memoized((record) => decryptKeys(parts.keyring, record))
  }

  credential(namespace: string, id: string): DecryptedCredential | undefined {
    const record = this.#table().get('credential', joinKey(namespace, id))
    return record && this.#credentialOf(record)
  }

  signingKeys(namespace: string, id: string): readonly SigningKey[] | undefined {
    const record = this.#table().get('secret', joinKey(namespace, id))
    if (record === undefined) return undefined
    const cached = this.#keysOf(record)
    const nowMs = this.#clock.wallMs()
    if (nowMs >= cached.untilMs) dropExpired(cached, nowMs)
    return cached.current
  }
}

function dropExpired(cached: CachedKeys, nowMs: number): void {
  const valid = cached.keys.filter(({ untilMs }) => untilMs > nowMs)
  cached.current = valid.map(({ key }) => key)
  cached.untilMs = Math.min(...valid.map(({ untilMs }) => untilMs))
}

function decryptKeys(keyring: Keyring, record: ResourceRecord): CachedKeys {
  const keys = decryptSigningSecrets(keyring, record).map(({ text, untilMs }) => ({
    key: parseSigningKey(text),
    untilMs: untilMs === 0 ? Infinity : untilMs,
  }))
  return { keys, current: [], untilMs: 0 }
}

function decryptCredential(keyring: Keyring, record: ResourceRecord): DecryptedCredential {
  const credential = decryptCredentialRecord(keyring, record)
  const type = materialTypes.find((name) => credential[name])
  if (type === undefined) {
    throw new DecryptionError(
      `credential ${record.key} is of a kind that this version does not know`,
    )
  }
  const material = { ...credential[type], type } as CredentialMaterial
  return { allowedHosts: credential.allowedHosts, material }
}
