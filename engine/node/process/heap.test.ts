// Counts V8's collections in a process that is tuned like a node. A failure means that a node with
// little memory spends its time on garbage.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { computeMemoryPlan } from '#engine/kernel/memory-plan'

const mebibyte = 2 ** 20

/** Holds `heldMib` of buffers, and allocates 512 MiB of garbage in many short turns. */
function countCollections(memory: string, heldMib: number): Record<string, number> {
  const { oldSpaceBytesMax, semiSpaceBytesMax } = computeMemoryPlan({ memory }, Infinity)
  const script = `
    import { GCProfiler } from 'node:v8'
    import { planMemory } from '${new URL('../../kernel/memory-plan.ts', import.meta.url).href}'
    import { tuneHeap } from '${new URL('heap.ts', import.meta.url).href}'
    planMemory({ memory: '${memory}' })
    tuneHeap()
    globalThis.held = Array.from({ length: ${heldMib} }, () => Buffer.alloc(2 ** 20))
    const profiler = new GCProfiler()
    profiler.start()
    for (let turn = 0; turn < 8_192; turn += 1) {
      globalThis.garbage = new Array(8_192).fill(turn)
      await new Promise(setImmediate)
    }
    const counts = { Scavenge: 0, MarkSweepCompact: 0 }
    for (const { gcType } of profiler.stop().statistics) counts[gcType] += 1
    console.log(JSON.stringify(counts))`
  const options = [
    `--max-old-space-size=${oldSpaceBytesMax / mebibyte}`,
    `--max-semi-space-size=${semiSpaceBytesMax / mebibyte}`,
    // In a peak, the surviving objects make the young generation grow to its limit.
    `--min-semi-space-size=${semiSpaceBytesMax / mebibyte}`,
  ]
  const env = { ...process.env, NODE_OPTIONS: '' }
  const args = [...options, '--input-type=module', '--eval', script]
  return JSON.parse(execFileSync(process.execPath, args, { env, encoding: 'utf8' }))
}

test('a node with 512 MiB that holds 420 MiB of payloads does not collect without pause', () => {
  const { MarkSweepCompact: count = Infinity } = countCollections('512MiB', 420)
  assert.ok(count <= 4, `${count} full collections`)
})

test('a node with 1 GiB allocates at least 8 MiB between two scavenges', () => {
  const { Scavenge: count = 0 } = countCollections('1GiB', 0)
  assert.ok(count > 0 && count <= 512 / 8, `${count} scavenges`)
})

test('a requested collection is marked in the background, and prints nothing', () => {
  const script = `
    import { constants, PerformanceObserver } from 'node:perf_hooks'
    import { collectGarbage } from '${new URL('heap.ts', import.meta.url).href}'
    const kinds = []
    new PerformanceObserver((list) => {
      kinds.push(...list.getEntries().map(({ detail }) => detail.kind))
      if (!kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) return
      console.log(kinds.includes(constants.NODE_PERFORMANCE_GC_INCREMENTAL))
      process.exit()
    }).observe({ entryTypes: ['gc'] })
    setInterval(() => {}, 10)
    collectGarbage()`
  // An idle process would otherwise collect by itself after some seconds.
  const args = ['--no-memory-reducer', '--input-type=module', '--eval', script]
  const env = { ...process.env, NODE_OPTIONS: '' }
  const options = { env, encoding: 'utf8', timeout: 60_000 } as const
  const { stdout, stderr } = spawnSync(process.execPath, args, options)
  assert.deepEqual({ stdout, stderr }, { stdout: 'true\n', stderr: '' })
})

// V8 would finish its own collection in one pause, which takes a second on a large heap.
test('no collection is requested while V8 is marking by itself', () => {
  const script = `
    import { constants, PerformanceObserver } from 'node:perf_hooks'
    import { collectGarbage } from '${new URL('heap.ts', import.meta.url).href}'
    import { measureMemory } from '${new URL('memory-use.ts', import.meta.url).href}'
    await measureMemory()
    let lastKind
    let majorCount = 0
    const { NODE_PERFORMANCE_GC_MAJOR: major, NODE_PERFORMANCE_GC_MINOR: minor } = constants
    new PerformanceObserver((list) => {
      const kinds = list.getEntries().map(({ detail }) => detail.kind)
      lastKind = kinds.findLast((kind) => kind !== minor) ?? lastKind
      majorCount += kinds.filter((kind) => kind === major).length
    }).observe({ entryTypes: ['gc'] })
    const held = []
    while (held.length < 300_000 || lastKind !== constants.NODE_PERFORMANCE_GC_INCREMENTAL) {
      for (let at = 0; at < 500; at += 1) held.push({ list: [at] })
      await new Promise(setImmediate)
    }
    majorCount = 0
    collectGarbage()
    while (majorCount === 0) await new Promise((resolve) => setTimeout(resolve, 1))
    await new Promise((resolve) => setTimeout(resolve, 500))
    const countBefore = majorCount
    // Once that collection is over, a request works again.
    collectGarbage()
    while (majorCount === countBefore) await new Promise((resolve) => setTimeout(resolve, 1))
    console.log(countBefore)`
  const args = ['--no-memory-reducer', '--input-type=module', '--eval', script]
  const env = { ...process.env, NODE_OPTIONS: '' }
  const options = { env, encoding: 'utf8', timeout: 60_000 } as const
  assert.equal(execFileSync(process.execPath, args, options), '1\n')
})
