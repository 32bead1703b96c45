// A dedupe store in Redis for any number of receivers: one hash per key, updated by Lua scripts.
//   RECEIVER-12. Only Redis's clock decides when a lease expires; receivers' clocks may differ.

import { type Claimed, type ClaimTable, leasedStore, type LeaseOptions } from './leased-store.ts'
import { type DedupeStore, keepMsDefault } from './store.ts'

/**
 * The method of `ioredis` that the store uses. For `node-redis`, see docs/guides/exactly-once.md.
 */
export interface RedisClient {
  eval(script: string, keyCount: number, ...args: (string | number)[]): Promise<unknown>
}

export interface RedisStoreOptions extends LeaseOptions {
  /** The prefix of the store's Redis keys. Defaults to `schedd:done:`. */
  readonly prefix?: string
  /** How long a key is retained after its last use. Defaults to ten days. */
  readonly keepMs?: number
}

const now = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
`

const claimScript = `${now}
local token, holder, leaseMs, keepMs = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local known = redis.call('HMGET', KEYS[1], 'answer', 'token', 'leaseEnds')
if known[1] then return {'ANSWERED', known[1]} end
if known[2] and tonumber(known[2]) > tonumber(token) then return {'STALE', known[2]} end
if known[3] and tonumber(known[3]) > now then return {'BUSY'} end
local ends = string.format('%.0f', now + leaseMs)
redis.call('HSET', KEYS[1], 'token', token, 'holder', holder, 'leaseEnds', ends)
redis.call('PEXPIRE', KEYS[1], keepMs)
return {'HELD'}`

const ifHeld = `if redis.call('HGET', KEYS[1], 'holder') ~= ARGV[1] then return 0 end`

const renewScript = `${now}${ifHeld}
redis.call('HSET', KEYS[1], 'leaseEnds', string.format('%.0f', now + ARGV[2]))
return 1`

const answerScript = `${ifHeld}
redis.call('HSET', KEYS[1], 'answer', ARGV[2])
redis.call('HDEL', KEYS[1], 'holder', 'leaseEnds')
redis.call('PEXPIRE', KEYS[1], ARGV[3])
return 1`

const releaseScript = `${ifHeld}
redis.call('HDEL', KEYS[1], 'holder', 'leaseEnds')
return 1`

export function redisStore(
  redis: RedisClient,
  options: RedisStoreOptions = {},
): DedupeStore<undefined> {
  return leasedStore(redisTable(redis, options), options)
}

function redisTable(redis: RedisClient, options: RedisStoreOptions): ClaimTable {
  const { prefix = 'schedd:done:', keepMs = keepMsDefault } = options
  const run = (script: string, key: string, ...args: (string | number)[]): Promise<unknown> =>
    redis.eval(script, 1, `${prefix}${key}`, ...args)
  return {
    async claim({ key, holder, token, leaseMs }) {
      const reply = await run(claimScript, key, token, holder, leaseMs, keepMs)
      const [type, value] = reply as [Claimed['type'], string]
      if (type === 'ANSWERED') return { type, answer: value }
      return type === 'STALE' ? { type, token: Number(value) } : { type }
    },
    async renew({ key, holder, leaseMs }) {
      return (await run(renewScript, key, holder, leaseMs)) === 1
    },
    async answer({ key, holder, answer }) {
      return (await run(answerScript, key, holder, answer, keepMs)) === 1
    },
    async release({ key, holder }) {
      await run(releaseScript, key, holder)
    },
  }
}
