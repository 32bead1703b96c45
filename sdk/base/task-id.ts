// Client-generated ids: 48 bits of milliseconds and 80 random bits, in Crockford's base32.
//   CLIENT-1. Ids sort by the millisecond in which they were made.
//   CLIENT-14. A missing task id is derived from the request id, so a repeated request names the
//       same task, even from another process.

import { createHash, randomFillSync } from 'node:crypto'
import { apiLimits, idOnShard } from '../../proto/index.ts'
import { wallMs } from './clock.ts'

const alphabet = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const timeChars = 10
const randomBytesPerId = 10

// Random bytes are generated in bulk, because each call to the generator costs more than its bytes.
const pool = Buffer.alloc(randomBytesPerId * 256)
let poolAt = pool.length

let prefixMs = -1
let prefix = ''

/**
 * Generates an id for a task or a schedule. Ids are unique and unguessable, and sort by creation
 * time.
 */
export function newTaskId(nowMs: number = wallMs()): string {
  if (nowMs !== prefixMs) {
    prefixMs = nowMs
    prefix = timePrefix(nowMs)
  }
  if (poolAt === pool.length) {
    randomFillSync(pool)
    poolAt = 0
  }
  const at = poolAt
  poolAt += randomBytesPerId
  return prefix + encodeFiveBytes(at) + encodeFiveBytes(at + 5)
}

const ownPrefix = 'sdk-'
const ownRequestId = /^sdk-([0-9A-Z]{26})$/

export interface Location {
  readonly namespace: string
  readonly shard: number
  readonly shardCount: number
}

/**
 * Generates a request id. If `location` is given, the last two characters are chosen so that the
 * derived task id hashes to that shard.
 */
export function newRequestId(location?: Location): string {
  const id = newTaskId()
  if (location === undefined) return ownPrefix + id
  const { namespace, shard, shardCount } = location
  return ownPrefix + (idOnShard(namespace, id.slice(0, -2), { shard, shardCount, alphabet }) ?? id)
}

/**
 * Derives the request id of one item from that of its batch. A hash stands in for the batch's id
 * only if the suffix does not fit, because a repeated batch must derive what older clients did.
 */
export function deriveItemRequestId(batchId: string, suffix: string): string {
  const fits = batchId.length + suffix.length <= apiLimits.requestIdCharsMax
  return (fits ? batchId : createHash('sha256').update(batchId).digest('hex')) + suffix
}

/**
 * Derives a task id from a request id that this SDK generated (CLIENT-14). For any other request id
 * it returns '', and the server derives the id.
 */
export function idFromRequestId(requestId: string): string {
  return ownRequestId.exec(requestId)?.[1] ?? ''
}

function timePrefix(ms: number): string {
  let rest = ms
  let text = ''
  for (let i = 0; i < timeChars; i += 1) {
    text = alphabet.charAt(rest % 32) + text
    rest = Math.floor(rest / 32)
  }
  return text
}

/** Encodes 40 random bits from the pool as 8 characters. */
function encodeFiveBytes(at: number): string {
  const high = pool.readUInt16BE(at) * 16 + (pool.readUInt8(at + 2) >>> 4)
  const low = ((pool.readUInt8(at + 2) & 15) << 16) + pool.readUInt16BE(at + 3)
  return encodeTwentyBits(high) + encodeTwentyBits(low)
}

function encodeTwentyBits(value: number): string {
  return (
    alphabet.charAt((value >>> 15) & 31) +
    alphabet.charAt((value >>> 10) & 31) +
    alphabet.charAt((value >>> 5) & 31) +
    alphabet.charAt(value & 31)
  )
}
