// Where executors find what they sign and prove themselves with.
// Owns: the port, and the one over the directory's records; what was opened is kept as long as its
// record.  Does not: wait for anything: it knows what this node has applied.

import type { Clock } from '#base/clock'
import type { ResourceReader } from '../resource-store.ts'
import type { ResourceRecord } from '../resource-table.ts'
import { DecryptionError, type Keyring } from './keyring.ts'
import { ReportTokens } from './report-tokens.ts'
import { type CredentialMessage, credentialOf, signingSecretsOf } from './secret-records.ts'
import { parseSigningKey, type SigningKey } from './signing-key.ts'

export type { SigningKey } from './signing-key.ts'

export interface SecretSource {
  /**
   * Undefined: there is none of that name. Throws when its material can not be opened; the message
   * tells an operator why, and nothing that is secret.
   */
  credential(namespace: string, id: string): OpenCredential | undefined
  /** Those that sign now, the newest first. Otherwise as {@link credential}. */
  signingKeys(namespace: string, id: string): readonly SigningKey[] | undefined
}

export type OpenCredential = {
  /** Hosts it may be sent to; `*.example.com` is allowed. Empty: all. */
  readonly allowedHosts: readonly string[]
  readonly material: CredentialMaterial
}

export type CredentialMaterial =
  | { readonly type: 'bearer'; readonly token: string }
  | { readonly type: 'basic'; readonly username: string; readonly password: string }
  | {
      readonly type: 'oauth'
      readonly tokenUrl: string
      readonly clientId: string
      readonly clientSecret: string
      readonly scopes: readonly string[]
      readonly audience: string
    }
  | {
      readonly type: 'tls'
      readonly certificatePem: string
      readonly privateKeyPem: string
      readonly caPem: string
    }
  | {
      readonly type: 'aws'
      readonly accessKeyId: string
      readonly secretAccessKey: string
      readonly region: string
    }
  | { readonly type: 'header'; readonly name: string; readonly value: string }

interface KeptKeys {
  readonly keys: readonly { readonly key: SigningKey; readonly untilMs: number }[]
  /** Those that sign until `untilMs`. */
  current: readonly SigningKey[]
  untilMs: number
}

export class StoredSecrets implements SecretSource {
  readonly reportTokens: ReportTokens
  readonly #keyring: Keyring
  readonly #clock: Clock
  readonly #table: () => ResourceReader
  readonly #credentials = new WeakMap<ResourceRecord, OpenCredential>()
  readonly #signing = new WeakMap<ResourceRecord, KeptKeys>()

  /** `table` is asked for at each use: the directory may come later than this. */
  constructor(parts: {
    readonly keyring: Keyring
    readonly clock: Clock
    readonly table: () => ResourceReader
  }) {
    this.#keyring = parts.keyring
    this.reportTokens = new ReportTokens(parts.keyring)
    this.#clock = parts.clock
    this.#table = parts.table
  }

  credential(namespace: string, id: string): OpenCredential | undefined {
    const record = this.#table().get('credential', `${namespace}/${id}`)
    if (record === undefined) return undefined
    const known = this.#credentials.get(record)
    if (known !== undefined) return known
    const opened = openCredential(credentialOf(this.#keyring, record), record.key)
    this.#credentials.set(record, opened)
    return opened
  }

  signingKeys(namespace: string, id: string): readonly SigningKey[] | undefined {
    const record = this.#table().get('secret', `${namespace}/${id}`)
    if (record === undefined) return undefined
    const kept = this.#signing.get(record) ?? this.#openKeys(record)
    const nowMs = this.#clock.wallMs()
    if (nowMs >= kept.untilMs) limit(kept, nowMs)
    return kept.current
  }

  #openKeys(record: ResourceRecord): KeptKeys {
    const keys = signingSecretsOf(this.#keyring, record).map(({ text, untilMs }) => ({
      key: parseSigningKey(text),
      untilMs: untilMs === 0 ? Number.POSITIVE_INFINITY : untilMs,
    }))
    const kept: KeptKeys = { keys, current: [], untilMs: 0 }
    this.#signing.set(record, kept)
    return kept
  }
}

function limit(kept: KeptKeys, nowMs: number): void {
  const signing = kept.keys.filter(({ untilMs }) => untilMs > nowMs)
  kept.current = signing.map(({ key }) => key)
  kept.untilMs = Math.min(...signing.map(({ untilMs }) => untilMs))
}

function openCredential(credential: CredentialMessage, key: string): OpenCredential {
  const material = materialOf(credential)
  if (material !== undefined) return { allowedHosts: credential.allowedHosts, material }
  throw new DecryptionError(`credential ${key} is of a kind that this version does not know`)
}

function materialOf(credential: CredentialMessage): CredentialMaterial | undefined {
  const { bearer, basic, oauth, tls, aws, header } = credential
  if (bearer) return { type: 'bearer', token: bearer.token }
  if (basic) return { type: 'basic', username: basic.username, password: basic.password }
  if (oauth) {
    const { tokenUrl, clientId, clientSecret, scopes, audience } = oauth
    return { type: 'oauth', tokenUrl, clientId, clientSecret, scopes, audience }
  }
  if (tls) {
    const { certificatePem, privateKeyPem, caPem } = tls
    return { type: 'tls', certificatePem, privateKeyPem, caPem }
  }
  if (aws) {
    const { accessKeyId, secretAccessKey, region } = aws
    return { type: 'aws', accessKeyId, secretAccessKey, region }
  }
  return header ? { type: 'header', name: header.name, value: header.value } : undefined
}
