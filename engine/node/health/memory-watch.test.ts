// Tests how a node notices that its memory is short. A failure means that it dies without warning,
// or that garbage and the page cache raise false alarms.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { listMemoryFindings } from '#engine/api/cluster/memory-findings'
import { findHealthProblems } from '#engine/api/problems/cluster-problems'
import { measureSystem } from '../process/memory-use.ts'
import { MemoryWatch } from './memory-watch.ts'

test('a shortage is listed once it lasts, and ends only when it is clearly over', () => {
  const logged: string[] = []
  const watch = new MemoryWatch((message) => logged.push(message), Infinity)
  const listAfter = (count: number, percent: number): string[] => {
    for (let at = 0; at < count; at += 1) {
      watch.observe([{ kind: 'heap', usedBytes: percent, limitBytes: 100 }])
    }
    const report = { memoryShortages: watch.listShortages(), groups: [] }
    return listMemoryFindings(2, report).map((one) => `${one.problem?.id} ${one.severity}`)
  }
  assert.deepEqual(listAfter(2, 90), [])
  assert.deepEqual(listAfter(50, 69), [])
  assert.deepEqual(listAfter(3, 71), ['memory/2/heap WARNING'])
  assert.deepEqual(listAfter(3, 86), ['memory/2/heap CRITICAL'])
  assert.deepEqual(listAfter(50, 67), ['memory/2/heap WARNING'])
  assert.deepEqual(listAfter(20, 30), ['memory/2/heap WARNING'])
  assert.deepEqual(listAfter(10, 30), [])
  assert.equal(logged.length, 3)
})

test('a minute above node.memory gives a note, which is no problem and blocks no restart', () => {
  const mebibyte = 2 ** 20
  const watch = new MemoryWatch(assert.fail, 512 * mebibyte)
  const listAfter = (seconds: number, ownMib: number) => {
    const ownBytes = ownMib * mebibyte
    for (let at = 0; at < seconds; at += 2) {
      watch.observe([{ kind: 'machine', usedBytes: ownBytes, limitBytes: 2 ** 33, ownBytes }])
    }
    return listMemoryFindings(2, { memoryExcess: watch.excess, groups: [] })
  }
  assert.deepEqual(listAfter(58, 600), [])
  assert.deepEqual(listAfter(2, 512), [])
  assert.deepEqual(listAfter(58, 534), [])
  const notes = listAfter(2, 520)
  assert.partialDeepStrictEqual(notes, [
    { check: 'memory', severity: 'INFO', blocksRestart: false },
  ])
  assert.match(notes[0]?.message ?? '', /^node 2 takes up to 534 MiB, .* node.memory of 512 MiB/)
  assert.deepEqual([notes[0]?.warnings, findHealthProblems(notes)], [[], []])
  assert.deepEqual(watch.listShortages(), [], 'older nodes would list a shortage as a problem')
  assert.equal(listAfter(58, 400).length, 1)
  assert.deepEqual(listAfter(2, 400), [])
})

test('the heap is measured without its garbage, and against the limit that was chosen', () => {
  const script = `
    import { setImmediate as turn } from 'node:timers/promises'
    import { measureMemory } from '${import.meta.resolve('../process/memory-use.ts')}'
    const percent = async () => {
      await turn(); await turn()
      const [heap] = await measureMemory()
      return Math.floor(100 * heap.usedBytes / heap.limitBytes)
    }
    const allocate = (mib) => Array.from({ length: mib }, () => new Array(2 ** 17).fill(0.5))
    await percent(); gc()
    const empty = await percent()
    allocate(4)
    const littered = await percent()
    globalThis.kept = allocate(70); gc()
    console.log(littered - empty < 2, await percent() >= 70)`
  const options = ['--max-old-space-size=100', '--expose-gc', '--input-type=module', '-e', script]
  assert.equal(execFileSync(process.execPath, options, { encoding: 'utf8' }), 'true true\n')
})

test('the page cache counts as free, on the machine and in both versions of cgroups', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'schedd-memory-'))
  t.after(() => rmSync(root, { recursive: true }))
  const measure = async (files: Record<string, string>): Promise<string[]> => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), `${text}\n`)
    }
    return (await measureSystem(root)).map(
      (use) => `${use.kind} ${use.usedBytes}/${use.limitBytes}`,
    )
  }
  assert.deepEqual(await measure({}), [])
  const machine = 'machine 1024/10240'
  const meminfo = 'MemTotal:  10 kB\nMemFree:  0 kB\nMemAvailable:  9 kB'
  assert.deepEqual(await measure({ 'proc/meminfo': meminfo }), [machine])
  const limitedByParent = {
    'proc/self/cgroup': '0::/pod/node',
    'sys/fs/cgroup/pod/node/memory.max': 'max',
    'sys/fs/cgroup/pod/memory.max': '1000',
    'sys/fs/cgroup/pod/memory.current': '1000',
    'sys/fs/cgroup/pod/memory.stat': 'inactive_file 400\nactive_file 200\nslab_reclaimable 50',
  }
  assert.deepEqual(await measure(limitedByParent), ['container 350/1000', machine])
  const mountedAtRoot = {
    'proc/self/cgroup': '4:memory:/docker/abc\n0::/',
    'sys/fs/cgroup/memory/memory.limit_in_bytes': '2000',
    'sys/fs/cgroup/memory/memory.usage_in_bytes': '1990',
    'sys/fs/cgroup/memory/memory.stat': 'total_inactive_file 90\ntotal_active_file 100',
  }
  assert.deepEqual(await measure(mountedAtRoot), ['container 1800/2000', machine])
})
