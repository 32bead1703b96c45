// Derives the name of the host that a task calls. Circuit breakers, limits and statistics are all
// keyed by this name. Each host's URL is decoded and parsed once. Later tasks are matched by the
// bytes of their origin and get the same string object, which maps do not have to hash again.

import { type CacheSize, computeCacheCapacity } from '#engine/kernel/caches'
import { siblingKey } from '#machine'
import { locateAddress } from './codec/spec-parts.ts'

/** The fields of a task that determine its host. */
interface Addressed {
  readonly key: string
  readonly definition: { readonly spec: Uint8Array }
}

interface KnownHost {
  /** The namespace's key prefix, `namespace/`. */
  readonly prefix: string
  readonly isBroker: boolean
  readonly address: Uint8Array
  readonly name: string
}

const hostCacheSize: CacheSize = { usualCount: 4_096, entryBytes: 500, miss: 'cheap' }
/** The key is a hash of the namespace and the address. Hosts that collide replace each other. */
const knownHosts = new Map<number, KnownHost>()
/** A pass asks for a task's host several times in a row, and so does the start of its attempt. */
const last: { key: string; spec?: Uint8Array; host: string } = { key: '', host: '' }
const slash = 0x2f
const questionMark = 0x3f

/**
 * Returns the namespace plus the target's origin or broker connection, or '' if the task has no
 * valid one. The namespace is included because a host may throttle one tenant and not the others.
 */
export function hostOfTask({ key, definition: { spec } }: Addressed): string {
  if (spec !== last.spec || key !== last.key) {
    last.host = findHost(key, spec)
    last.key = key
    last.spec = spec
  }
  return last.host
}

function findHost(key: string, spec: Uint8Array): string {
  const located = locateAddress(spec)
  if (located === undefined) return ''
  const { isBroker, from } = located
  const until = isBroker ? located.until : findOriginEnd(spec, from, located.until)
  let hash = 0
  for (let at = key.indexOf('/'); at >= 0; at -= 1) hash = mix(hash, key.charCodeAt(at))
  for (let at = from; at < until; at += 1) hash = mix(hash, spec[at] ?? 0)
  const known = knownHosts.get(hash)
  const mayMatch = known?.isBroker === isBroker && key.startsWith(known.prefix)
  if (mayMatch && equalsRange(known.address, spec, from, until)) return known.name

  const address = new Uint8Array(spec.subarray(from, until))
  const text = Buffer.from(address).toString()
  const host = isBroker ? `connection ${text}` : URL.parse(text)?.origin
  const name = host === undefined ? '' : siblingKey(key, host)
  if (knownHosts.size >= computeCacheCapacity(hostCacheSize)) knownHosts.clear()
  knownHosts.set(hash, { prefix: siblingKey(key, ''), isBroker, address, name })
  return name
}

/** The path begins at a URL's third slash. It is left out, since it may differ for every task. */
function findOriginEnd(bytes: Uint8Array, from: number, until: number): number {
  let slashCount = 0
  for (let at = from; at < until; at += 1) {
    if (bytes[at] === slash) slashCount += 1
    if (slashCount === 3 || bytes[at] === questionMark) return at
  }
  return until
}

function mix(hash: number, code: number): number {
  return (Math.imul(hash, 31) + code) | 0
}

function equalsRange(wanted: Uint8Array, bytes: Uint8Array, from: number, until: number): boolean {
  if (wanted.length !== until - from) return false
  for (let at = from; at < until; at += 1) if (bytes[at] !== wanted[at - from]) return false
  return true
}
