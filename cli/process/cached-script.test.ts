// Checks the code cache of the built schedctl. A failure means that commands start slowly, or that
// they run the code of an earlier version after an upgrade.

import assert from 'node:assert/strict'
import {
  chmodSync,
  chownSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { CachedScript } from './cached-script.ts'

function prepare(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'cached-script-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [file, cache] = [join(folder, 'script.cjs'), join(folder, 'cache')]
  const build = (version: number): void =>
    writeFileSync(file, `// build ${version}\nmodule.exports = ${version}`)
  build(1)
  return { folder, file, cache, build, run: () => new CachedScript(file, cache) }
}

test('the cache grows by each new command, and is not written for a known one', (t) => {
  const { run } = prepare(t)
  for (const command of ['task get', 'task list', 'task get']) run().remember(command)
  assert.deepEqual(run().cachedCommands, ['task get', 'task list'])
})

test('another build of the same length does not use the cache', (t) => {
  const { run, build } = prepare(t)
  run().remember('task get')
  build(2)
  const { exports, cachedCommands } = run()
  assert.deepEqual([exports, cachedCommands], [2, []])
})

test('a damaged cache is replaced', (t) => {
  const { run, cache } = prepare(t)
  run().remember('task get')
  const whole = readFileSync(cache)
  const flipped = Buffer.from(whole.map((byte, at) => (at === whole.length - 9 ? ~byte : byte)))
  for (const damaged of [flipped, whole.subarray(0, -1), Buffer.alloc(0)]) {
    writeFileSync(cache, damaged)
    const script = run()
    assert.deepEqual([script.exports, script.cachedCommands], [1, []])
    script.remember('task list')
    assert.deepEqual(run().cachedCommands, ['task list'])
  }
})

test('the script runs where no cache can be written', (t) => {
  const { folder, file } = prepare(t)
  for (const cache of [undefined, join(folder, 'missing', 'cache')]) {
    const script = new CachedScript(file, cache)
    script.remember('task get')
    assert.equal(script.exports, 1)
  }
  assert.deepEqual(readdirSync(folder), ['script.cjs'])
})

test('a cache that others can change is not run', (t) => {
  const { run, cache } = prepare(t)
  run().remember('task get')
  chmodSync(cache, 0o666)
  assert.deepEqual(run().cachedCommands, [])
})

test("root does not run another user's cache", { skip: process.geteuid?.() !== 0 }, (t) => {
  const { run, cache } = prepare(t)
  run().remember('task get')
  chownSync(cache, 1_000, 1_000)
  assert.deepEqual(run().cachedCommands, [])
})

test('the cache is not written through a link', (t) => {
  const { run, folder, cache } = prepare(t)
  const other = join(folder, 'other')
  writeFileSync(other, 'precious')
  symlinkSync(other, `${cache}.${process.pid}`)
  run().remember('task get')
  assert.equal(readFileSync(other, 'utf8'), 'precious')
})
