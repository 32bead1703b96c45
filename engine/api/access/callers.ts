// Who calls: by an API key, by the root key of the configuration, or by a client certificate.
// Owns: telling who it is, and when keys were used.  Does not: judge what they may do (guard.ts).
//   ACCESS-2. Of a key only its hash is kept, and looked up for each call: one that was revoked
//       ends with the change of the directory.

import { createHmac, timingSafeEqual } from 'node:crypto'
import type { Clock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type { ResourceRecord } from '#engine/catalog/resource-table'
import { drawBytes } from '#engine/catalog/secrets/signing-key'
import { ConfigError } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import { timestampMs } from '#engine/kernel/wire-time'
import { decodeKey, decodeSubject, hashOf, type StoredKey } from './access-records.ts'
import type { Grant } from './roles.ts'
import type { Tokens, TokenSubject } from './tokens.ts'

/** What a caller showed; '' and undefined: nothing. */
export interface Proof {
  readonly authorization: string
  /** The common name of its certificate, which the authority of the cluster signed. */
  readonly certificate?: string | undefined
  /** Its JWT, once that was verified. */
  readonly token?: TokenSubject
}

export interface Caller {
  /** `key/ID`, `user/NAME` or `anonymous`. */
  readonly actor: string
  readonly grants: readonly Grant[]
}

/** Where nobody has to say who asks, everybody is this one. */
export const anonymous: Caller = { actor: 'anonymous', grants: everything() }

const rootCharsMin = 32
const tokenForm = /^Bearer +([\w-]+\.[\w-]+\.[\w-]+)$/i
const keyForm = /^schedd_([a-z2-7]{16})_([A-Za-z0-9_-]{43})$/
/** That a key was used is written down at most this often. */
const useNotedMs = 3_600_000
const noteTimeoutMs = 5_000

export interface MadeKey {
  readonly id: string
  /** What its owner shows. */
  readonly text: string
  readonly nonce: Uint8Array
}

export class Callers {
  readonly #root: Buffer
  readonly #door: ResourceStore
  readonly #clock: Clock
  readonly #tokens: Tokens | undefined
  readonly #keys = new WeakMap<ResourceRecord, StoredKey>()
  readonly #noted = new Map<string, number>()

  /** `rootKey`: the text of its file. Throws a ConfigError if it is too short. */
  constructor(
    rootKey: string,
    {
      door,
      clock,
      tokens,
    }: {
      readonly door: ResourceStore
      readonly clock: Clock
      /** Absent: JWTs are not taken. */
      readonly tokens?: Tokens | undefined
    },
  ) {
    const text = rootKey.trim()
    if (text.length < rootCharsMin) {
      const rule = `must hold at least ${rootCharsMin} characters`
      throw new ConfigError('access.rootKeyFile', [
        `${rule}; make one by: (umask 077; openssl rand -hex 32 > root.key)`,
      ])
    }
    this.#root = hashOf(text)
    this.#door = door
    this.#clock = clock
    this.#tokens = tokens
  }

  /** Tells root keys apart, and nothing of what they are. */
  get rootKeyId(): string {
    return createHmac('sha256', this.#root).update('id').digest('hex').slice(0, 8)
  }

  /** The same, with its JWT verified. Rejects with UNAUTHENTICATED for one that is not taken. */
  settle(proof: Proof): Proof | Promise<Proof> {
    const [, text] = tokenForm.exec(proof.authorization) ?? []
    if (text === undefined || this.#tokens === undefined) return proof
    return this.#tokens.subjectOf(text).then((token) => ({ authorization: '', token }))
  }

  /** Of a proof that was settled. Throws UNAUTHENTICATED if nobody knows it. */
  callerOf({ authorization, certificate, token }: Proof): Caller {
    if (token !== undefined && token.untilMs <= this.#clock.wallMs()) {
      throw stranger('this token has expired')
    }
    if (token !== undefined) return this.#ofSubject(token.subject)
    const [, text] = /^Bearer +(\S+)$/i.exec(authorization) ?? []
    if (text !== undefined) return this.#ofKey(text)
    if (authorization !== '') throw stranger('authorization has to be "Bearer", and an API key')
    if (certificate === undefined) throw stranger('show an API key, or a client certificate')
    return this.#ofSubject(certificate)
  }

  #ofSubject(subject: string): Caller {
    const record = this.#door.table.get('subject', subject)
    const grants = record === undefined ? [] : decodeSubject(record.value).grants
    return { actor: `user/${subject}`, grants }
  }

  #ofKey(text: string): Caller {
    const hash = hashOf(text)
    if (timingSafeEqual(hash, this.#root)) return { actor: 'key/root', grants: everything() }
    const [, id = ''] = keyForm.exec(text) ?? []
    const record = this.#door.table.get('apiKey', id)
    const key = record === undefined ? undefined : this.stored(record)
    if (key === undefined || !timingSafeEqual(hash, key.hash)) {
      throw stranger('this API key is not known, or was revoked')
    }
    const nowMs = this.#clock.wallMs()
    if ((timestampMs(key.shown.expireTime) ?? Infinity) <= nowMs) {
      throw stranger(`API key ${id} has expired`)
    }
    this.#noteUse(id, nowMs)
    return { actor: `key/${id}`, grants: key.shown.grants }
  }

  stored(record: ResourceRecord): StoredKey {
    const known = this.#keys.get(record)
    if (known !== undefined) return known
    const stored = decodeKey(record.value)
    this.#keys.set(record, stored)
    return stored
  }

  /**
   * A new key. The same request of the same caller makes the same one of the same nonce: who lost
   * the answer gets it again; nobody else can, without the root key. The nonce goes with the
   * record: no request brings back a key that was revoked.
   */
  make(
    request: { readonly actor: string; readonly requestId: string },
    random: RandomInt,
    nonce: Uint8Array = drawBytes(random, 16),
  ): MadeKey {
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

  #noteUse(id: string, nowMs: number): void {
    const noted = Math.max(this.#noted.get(id) ?? 0, this.usedMs(id))
    if (nowMs - noted < useNotedMs) return
    this.#noted.set(id, nowMs)
    const expected = this.usedMs(id) === 0 ? 'absent' : 'any'
    const change = { kind: 'apiKeyUse', key: id, expected, value: new Uint8Array(0) } as const
    const set = { changes: [change], requestHash: 0, atMs: nowMs }
    // Another node may have been faster, or none can write now: it is told with a later call.
    this.#door.change(set, noteTimeoutMs).catch(() => this.#noted.delete(id))
  }

  /** About when it was used last; 0: never. */
  usedMs(id: string): number {
    return this.#door.table.get('apiKeyUse', id)?.updatedMs ?? 0
  }
}

export function everything(): Grant[] {
  return [
    { namespace: '', role: 'ROLE_OPERATOR' },
    { namespace: '', role: 'ROLE_WORKER' },
  ]
}

function stranger(message: string): SchedulerError {
  return new SchedulerError('UNAUTHENTICATED', message)
}

const letters = 'abcdefghijklmnopqrstuvwxyz234567'

/** Five bits a letter: ten bytes are sixteen letters, none of which is taken for another. */
function base32(bytes: Buffer): string {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('')
  return (bits.match(/.{5}/g) ?? []).map((five) => letters[Number.parseInt(five, 2)]).join('')
}
