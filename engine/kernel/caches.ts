// Small caches: bounded by size, or tied to the lifetime of their keys.

import { readMemoryPlan } from './memory-plan.ts'

export interface CacheSize {
  /** The number of entries on a node without `node.memory`. No node has more. */
  readonly usualCount: number
  /** What a large entry takes, with its key. */
  readonly entryBytes: number
  /** What a miss costs, which decides the cache's share of the memory plan. */
  readonly miss: 'cheap' | 'costly'
}

/**
 * Returns how many entries a cache may hold on this node. Modules are loaded before the plan is
 * made, so do not keep the result in a module's constant.
 */
export function computeCacheCapacity({ usualCount, entryBytes, miss }: CacheSize): number {
  return Math.min(usualCount, Math.floor(readMemoryPlan()[`${miss}CacheBytesMax`] / entryBytes))
}

/** Makes `key` the newest entry, and evicts the oldest beyond `sizeMax`. */
export function setBounded<K, V>(map: Map<K, V>, key: K, value: V, sizeMax: number): void {
  map.delete(key)
  map.set(key, value)
  for (const oldest of map.keys()) {
    if (map.size <= sizeMax) break
    map.delete(oldest)
  }
}

/** Wraps `compute` so that its result is cached for as long as the key object lives. */
export function memoized<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const cache = new WeakMap<K, V>()
  return (key) => {
    let value = cache.get(key)
    if (value === undefined) cache.set(key, (value = compute(key)))
    return value
  }
}
