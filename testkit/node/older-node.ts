// Polyfills that let the engine, which is written for Node 26, run on Node 20. They are added only
// to the globals of the test clusters' own thread, before the engine is loaded.

import workerThreads from 'node:worker_threads'
import zlib from 'node:zlib'

function polyfill(owner: object, name: string, value: unknown): void {
  if (!(name in owner)) Object.defineProperty(owner, name, { value, writable: true })
}

polyfill(Promise, 'withResolvers', () => {
  const settlers = {}
  const promise = new Promise((resolve, reject) => Object.assign(settlers, { resolve, reject }))
  return { ...settlers, promise }
})

polyfill(URL, 'parse', (text: string, base?: string) =>
  URL.canParse(text, base) ? new URL(text, base) : null,
)

polyfill(Map, 'groupBy', groupBy)

polyfill(Object, 'groupBy', (items: Iterable<unknown>, keyOf: KeyOf) =>
  Object.fromEntries(groupBy(items, keyOf) as Map<PropertyKey, unknown>),
)

// undici looks these up when it is loaded, for features that the executor does not use.
polyfill(workerThreads, 'markAsUncloneable', () => {})
polyfill(zlib, 'createZstdDecompress', () => {
  throw new Error('zstd needs Node 22')
})

type KeyOf = (item: unknown, at: number) => unknown

function groupBy(items: Iterable<unknown>, keyOf: KeyOf): Map<unknown, unknown[]> {
  const groups = new Map<unknown, unknown[]>()
  for (const [at, item] of [...items].entries()) {
    const key = keyOf(item, at)
    const group = groups.get(key) ?? []
    groups.set(key, group)
    group.push(item)
  }
  return groups
}
