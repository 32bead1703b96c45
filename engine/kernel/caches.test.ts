// Checks that caches follow `node.memory` in every thread. A failure means that a small node keeps
// caches of the usual size, or that a node without the setting has lost them.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { Worker } from 'node:worker_threads'
import { type CacheSize, computeCacheCapacity } from './caches.ts'
import { planMemory } from './memory-plan.ts'

const size: CacheSize = { usualCount: 10_000, entryBytes: 1_024, miss: 'cheap' }

test('a cache shrinks only with a small setting, and less if its misses are costly', (t) => {
  t.after(() => planMemory({}))
  assert.equal(computeCacheCapacity(size), 10_000)
  planMemory({ memory: '512MiB' })
  assert.equal(computeCacheCapacity(size), 1_536)
  assert.equal(computeCacheCapacity({ ...size, miss: 'costly' }), 8_192)
  assert.equal(computeCacheCapacity({ ...size, usualCount: 100 }), 100)
})

test('a worker thread sizes its caches by the setting of its process', async (t) => {
  t.after(() => planMemory({}))
  planMemory({ memory: '512MiB' })
  const program = `
    const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads')
    import('${import.meta.resolve('./caches.ts')}').then(({ computeCacheCapacity }) =>
      parentPort.postMessage(computeCacheCapacity(workerData)))`
  const thread = new Worker(program, { eval: true, workerData: size })
  t.after(() => thread.terminate())
  assert.deepEqual(await once(thread, 'message'), [computeCacheCapacity(size)])
})

test('sizing a cache loads no package, since every delivery thread would hold its own copy', () => {
  const script = `
    import { registerHooks } from 'node:module'
    registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) })
    await import('${import.meta.resolve('./caches.ts')}')`
  const args = ['--input-type=module', '--eval', script]
  const loaded = execFileSync(process.execPath, args, { encoding: 'utf8' })
  assert.match(loaded, /memory-plan/)
  assert.doesNotMatch(loaded, /node_modules/)
})
