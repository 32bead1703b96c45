// Authenticates callers by API key, root key, JWT or client certificate, and derives new API keys.
// A `Proof` holds the credentials that came with a call.
//   ACCESS-2. Only the hash of a key is stored, and every call looks it up, so a revocation takes
//       effect as soon as a node applies it.

import { createHmac, timingSafeEqual } from 'node:crypto'
import type { RandomInt } from '#base/prng'
import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceRecord } from '#engine/catalog/resource-table'
import { drawBytes } from '#engine/catalog/secrets/signing-key'
import { ConfigError } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { timestampMs } from '#engine/kernel/wire-time'
import type { Caller, Grant, Proof, ResourceContext } from '../request/context.ts'
import { tryChange } from '../service/leader-job.ts'
import { decodeKey, hashKeyText, type StoredKey, subjectCodec } from './access-records.ts'
import type { Tokens } from './tokens.ts'

/** The identity of every caller when access control is off. */
export const anonymous: Caller = { actor: 'anonymous', grants: fullAccessGrants() }

const rootCharsMin = 32
const tokenForm = /^Bearer +([\w-]+\.[\w-]+\.[\w-]+)$/i
const keyForm = /^schedd_([a-z2-7]{16})_([A-Za-z0-9_-]{43})$/
/** The use of a key is recorded at most this often. */
const useRecordIntervalMs = 3_600_000
const useRecordTimeoutMs = 5_000

export interface DerivedKey {
  readonly id: string
  /** The key as its owner presents it. */
  readonly text: string
  readonly nonce: Uint8Array
}

interface CallersContext extends Pick<ResourceContext, 'store' | 'clock'> {
  /** The JWT verifier. If it is absent, JWTs are not accepted. */
  readonly tokens?: Tokens | undefined
}

/** Returns the grants that a past caller has now. A revoked or expired key has none. */
export function findCurrentGrants(
  table: ResourceReader,
  actor: string,
  nowMs: number,
): readonly Grant[] {
  if (actor === 'key/root' || actor === anonymous.actor) return fullAccessGrants()
  const name = actor.slice(actor.indexOf('/') + 1)
  const isKey = actor.startsWith('key/')
  const record = table.get(isKey ? 'apiKey' : 'subject', name)
  if (record === undefined) return []
  if (!isKey) return subjectCodec.decode(record.value).grants
  const { grants, expireTime } = decodeKey(record.value).shown
  return (timestampMs(expireTime) ?? Infinity) <= nowMs ? [] : grants
}

export class Callers {
  readonly #root: Buffer
  readonly #options: CallersContext
  readonly #keys = new WeakMap<ResourceRecord, StoredKey>()
  readonly #useRecordedMs = new Map<string, number>()

  /** `rootKey` is the content of the root key file. */
  constructor(rootKey: string, context: CallersContext) {
    this.#root = hashKeyText(rootKey.trim())
    this.#options = context
  }

  /** A fingerprint that distinguishes root keys without revealing them. */
  get rootKeyId(): string {
    return createHmac('sha256', this.#root).update('id').digest('hex').slice(0, 8)
  }

  /**
   * Verifies the JWT in the credentials, if there is one, and replaces it with its verified
   * subject. Rejects with UNAUTHENTICATED if the JWT is invalid.
   */
  verifyToken(proof: Proof): Proof | Promise<Proof> {
    const [, text] = tokenForm.exec(proof.authorization) ?? []
    if (text === undefined || this.#options.tokens === undefined) return proof
    return this.#options.tokens.verifySubject(text).then((token) => ({ authorization: '', token }))
  }

  /**
   * Identifies the caller from credentials that have passed through `verifyToken`. Throws
   * UNAUTHENTICATED if the caller is unknown.
   */
  authenticate({ authorization, certificate, token }: Proof): Caller {
    if (token !== undefined && token.untilMs <= this.#options.clock.wallMs()) {
      throw unauthenticated('this token has expired')
    }
    if (token !== undefined) return this.#lookUpSubject(token.subject)
    const [, text] = /^Bearer +(\S+)$/i.exec(authorization) ?? []
    if (text !== undefined) return this.#authenticateKey(text)
    if (authorization !== '')
      throw unauthenticated('authorization must be "Bearer" followed by an API key')
    if (certificate === undefined) throw unauthenticated('send an API key or a client certificate')
    return this.#lookUpSubject(certificate)
  }

  /** Returns whether the credentials identify a caller, whatever that caller may do. */
  async isAuthentic(proof: Proof): Promise<boolean> {
    try {
      this.authenticate(await this.verifyToken(proof))
      return true
    } catch {
      // The call itself is authenticated later, and reports the reason.
      return false
    }
  }

  #lookUpSubject(subject: string): Caller {
    const record = this.#options.store.table.get('subject', subject)
    const grants = record === undefined ? [] : subjectCodec.decode(record.value).grants
    return { actor: `user/${subject}`, grants }
  }

  #authenticateKey(text: string): Caller {
    const hash = hashKeyText(text)
    if (timingSafeEqual(hash, this.#root)) return { actor: 'key/root', grants: fullAccessGrants() }
    const [, id = ''] = keyForm.exec(text) ?? []
    const record = this.#options.store.table.get('apiKey', id)
    const key = record === undefined ? undefined : this.decodeCached(record)
    if (key === undefined || !timingSafeEqual(hash, key.hash)) {
      throw unauthenticated('this API key is not known, or was revoked')
    }
    const nowMs = this.#options.clock.wallMs()
    if ((timestampMs(key.shown.expireTime) ?? Infinity) <= nowMs) {
      throw unauthenticated(`API key ${id} has expired`)
    }
    this.#recordUse(id, nowMs)
    return { actor: `key/${id}`, grants: key.shown.grants }
  }

  decodeCached(record: ResourceRecord): StoredKey {
    const known = this.#keys.get(record)
    if (known !== undefined) return known
    const stored = decodeKey(record.value)
    this.#keys.set(record, stored)
    return stored
  }

  /**
   * Derives a key from the root key, the caller, the request id and a nonce. So a caller that lost
   * the response gets the same key by retrying, and no other caller can. The nonce is deleted with
   * the record, so no retry brings back a revoked key.
   */
  deriveKey(
    request: { readonly actor: string; readonly requestId: string },
    random: RandomInt,
    nonce: Uint8Array = drawBytes(random, 16),
  ): DerivedKey {
    const { actor, requestId } = request
    const draw = (what: string, count: number, salt = ''): Buffer =>
      requestId === ''
        ? drawBytes(random, count)
        : createHmac('sha256', this.#root)
            .update(JSON.stringify([what, actor, requestId, salt]))
            .digest()
            .subarray(0, count)
    const id = base32(draw('id', 10))
    const key = draw('key', 32, Buffer.from(nonce).toString('hex')).toString('base64url')
    return { id, nonce, text: `schedd_${id}_${key}` }
  }

  #recordUse(id: string, nowMs: number): void {
    const noted = Math.max(this.#useRecordedMs.get(id) ?? 0, this.lastUsedMs(id))
    if (nowMs - noted < useRecordIntervalMs) return
    this.#useRecordedMs.set(id, nowMs)
    const expected = this.lastUsedMs(id) === 0 ? 'absent' : 'any'
    const change = { kind: 'apiKeyUse', key: id, expected, value: new Uint8Array(0) } as const
    // The write fails if another node was faster or the metadata group has no leader. A later call
    // then tries again.
    tryChange(this.#options, [change], useRecordTimeoutMs).catch(() =>
      this.#useRecordedMs.delete(id),
    )
  }

  /** Returns the approximate time of the key's last use, or 0 if it was never used. */
  lastUsedMs(id: string): number {
    return this.#options.store.table.get('apiKeyUse', id)?.updatedMs ?? 0
  }
}

export function fullAccessGrants(): Grant[] {
  return [
    { namespace: '', role: 'ROLE_OPERATOR' },
    { namespace: '', role: 'ROLE_WORKER' },
  ]
}

function unauthenticated(message: string): SchedulerError {
  return new SchedulerError('UNAUTHENTICATED', message)
}

const letters = 'abcdefghijklmnopqrstuvwxyz234567'

/** Encodes five bits per character, in an alphabet without characters that look alike. */
function base32(bytes: Buffer): string {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  return (bits.match(/.{5}/g) ?? []).map((five) => letters[Number.parseInt(five, 2)]).join('')
}

/** Throws a ConfigError if the file cannot be read or the key is too short. */
export function readRootKey(path: string, read: (path: string) => string): string {
  const refusal = (problem: string): ConfigError =>
    new ConfigError('access.rootKeyFile', [
      `${problem}; make one by: (umask 077; openssl rand -hex 32 > root.key)`,
    ])
  let text: string
  try {
    text = read(path).trim()
  } catch (error) {
    throw refusal(`can not be read (${error instanceof Error ? error.message : String(error)})`)
  }
  if (text.length < rootCharsMin) throw refusal(`must hold at least ${rootCharsMin} characters`)
  return text
}
