// Checks the options of a test cluster and fills in their defaults.

import { isIP } from 'node:net'
import { quoteInput } from '#proto/read'
import type { NodeSettings } from './thread-messages.ts'
import { parseDuration, parseTime } from './time-input.ts'
import type { TestClusterOptions } from './types.ts'

const attemptWaitMsDefault = 10_000
const attemptWaitMsMax = 86_400_000
const portMax = 65_535

/**
 * The key of an unpublished option, with which our own tests choose the number of shards. Users get
 * one shard, because their tests rely on all tasks running in a single order.
 */
export const shardsOption: unique symbol = Symbol.for('schedd.testing.shards')

export function resolveSettings(
  options: TestClusterOptions & { readonly [shardsOption]?: number | undefined },
  dateMs: number,
): Omit<NodeSettings, 'dateOffsetMs'> {
  const { startTime = dateMs, attemptWait = attemptWaitMsDefault, ...others } = options
  const { allowHosts = [], host = '127.0.0.1', port = 0, restPort = 0, ...unknown } = others
  const [unknownName] = Object.keys(unknown)
  if (unknownName !== undefined) {
    const known = 'startTime, attemptWait, allowHosts, host, port and restPort'
    throw new RangeError(`${unknownName}: there is no such option; there are ${known}`)
  }
  const attemptWaitMs = parseDuration(attemptWait, 'attemptWait')
  if (attemptWaitMs > attemptWaitMsMax) throw new RangeError('attemptWait: must be at most 1d')
  if (isIP(host) === 0) {
    throw new RangeError(`host: ${quoteInput(host)} is not an IP address, such as 127.0.0.1`)
  }
  const startMs = parseTime(startTime, 'startTime')
  const time = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT))
  Atomics.store(time, 0, BigInt(startMs))
  return {
    startMs,
    time,
    attemptWaitMs,
    shards: options[shardsOption] ?? 1,
    host,
    allowHosts: validateHosts(allowHosts),
    port: validatePort(port, 'port'),
    restPort: validatePort(restPort, 'restPort'),
  }
}

function validateHosts(hosts: readonly string[]): readonly string[] {
  const isHost = (host: string): boolean => isIP(host) !== 0 || /^[\w.-]+$/.test(host)
  if (Array.isArray(hosts) && hosts.every(isHost)) return hosts
  const advice = 'give a list of host names without scheme or port, such as ["app"]'
  throw new RangeError(`allowHosts: ${quoteInput(hosts)} is not valid; ${advice}`)
}

function validatePort(port: number, field: string): number {
  if (Number.isInteger(port) && port >= 0 && port <= portMax) return port
  throw new RangeError(`${field}: must be 1 to ${portMax}, or 0 for a free port`)
}
