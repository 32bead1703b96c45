// Checks that injected clock errors, disk failures and power losses really affect a process.
// Otherwise, a chaos run would report faults that never happened.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test, type TestContext } from 'node:test'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { Machine } from './machine.ts'
import { build } from './programs.ts'

const folder = mkdtempSync(join(tmpdir(), 'schedd-machine-'))
const library = join(folder, 'machine.so')

const source = join(import.meta.dirname, 'machine.c')
let built: Promise<true> | undefined
after(() => rmSync(folder, { recursive: true }))

/**
 * Builds the fault injection library. If this returns false, the test has been skipped and must
 * return.
 */
async function hasLibrary(t: TestContext): Promise<boolean> {
  built ??= build(source, library, ['-shared', '-fPIC']).then(() => true)
  return (await orSkip(t, built)) === true
}

function machineNamed(name: string): { readonly machine: Machine; readonly data: string } {
  const data = join(folder, name, 'data')
  mkdirSync(data, { recursive: true })
  return { machine: new Machine({ folder: join(folder, name), library, keepsUndo: true }), data }
}

/** Runs a script under the machine's faults and returns its output. */
function run(machine: Machine, cwd: string, script: string): string {
  // Writing a coverage report would count as another write of the script.
  const env = { ...process.env, ...machine.env, NODE_V8_COVERAGE: '' }
  return execFileSync(process.execPath, ['-e', script], { cwd, env, encoding: 'utf8' }).trim()
}

test('the wall clock jumps and runs fast, the other one does not', async (t) => {
  if (!(await hasLibrary(t))) return
  const { machine, data } = machineNamed('clock')
  machine.setClock({ aheadMs: 3_600_000, ratePpm: 0 })
  const ahead = Number(run(machine, data, 'console.log(Date.now())')) - Date.now()
  assert.ok(Math.abs(ahead - 3_600_000) < 10_000, `${ahead} ms ahead`)
  assert.ok(machine.count('clockLies') > 0)
  machine.setClock({ aheadMs: -5_000, ratePpm: 100_000 })
  // Read both clocks at the same moment, and retry if the process was interrupted in between.
  const script = `const both = () => {
      for (;;) {
        const [before, wall, after] = [performance.now(), Date.now(), performance.now()]
        if (after - before < 1) return [wall, after]
      }
    }
    const [a, b] = both()
    setTimeout(() => { const [c, d] = both(); console.log((c - a) / (d - b)) }, 1_000)`
  const rate = Number(run(machine, data, script))
  assert.ok(rate > 1.08 && rate < 1.12, `it runs ${rate} times as fast`)
  machine.close()
})

test('syncs are slow, syncs and writes fail, and each is counted', async (t) => {
  if (!(await hasLibrary(t))) return
  const { machine, data } = machineNamed('disk')
  const script = `const fs = require('node:fs'); const file = fs.openSync('f', 'w')
    const told = []
    for (const act of [() => fs.writeSync(file, 'x'), () => fs.fdatasyncSync(file)]) {
      try { act(); told.push('well') } catch (error) { told.push(error.code) }
    }
    console.log(told.join(' '))`
  assert.equal(run(machine, data, script), 'well well')
  machine.setDisk({ syncDelayMs: 1_000 })
  const beganMs = performance.now()
  assert.equal(run(machine, data, script), 'well well')
  assert.ok(performance.now() - beganMs >= 1_000)
  machine.setDisk({ syncError: 'EIO' })
  assert.equal(run(machine, data, script), 'well EIO')
  machine.setDisk({ writeError: 'ENOSPC' })
  assert.equal(run(machine, data, script), 'ENOSPC well')
  const counts = (['syncsDelayed', 'syncsFailed', 'writesFailed'] as const).map((field) =>
    machine.count(field),
  )
  assert.deepEqual(counts, [1, 1, 1])
  machine.close()
})

test('without power a file is what it was when it was synced last', async (t) => {
  if (!(await hasLibrary(t))) return
  const { machine, data } = machineNamed('power')
  run(
    machine,
    data,
    `const fs = require('node:fs')
     const file = fs.openSync('log', 'w+')
     fs.writeSync(file, 'synced, '); fs.fdatasyncSync(file)
     fs.writeSync(file, 'SYNCED', 0); fs.fsyncSync(file)
     const durable = fs.openSync('log', fs.constants.O_WRONLY | fs.constants.O_DSYNC)
     fs.writeSync(durable, 'kept', 8)
     fs.writeSync(file, 'lost'); fs.writeSync(file, 'Lost', 0); fs.ftruncateSync(file, 5)
     fs.appendFileSync('log', 'lost')
     fs.writeFileSync('new', 'lost')`,
  )
  assert.ok(machine.losePower(data) >= 5)
  assert.equal(readFileSync(join(data, 'log'), 'utf8'), 'SYNCED, kept')
  assert.equal(readFileSync(join(data, 'new'), 'utf8'), '')
  assert.equal(machine.losePower(data), 0)
  machine.close()
})
