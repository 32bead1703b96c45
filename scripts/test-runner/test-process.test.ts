// Tests how the test runner judges a test process. A failure means that `npm test` could pass over
// a test that failed, hung, or never ran.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { count, hasPassed, runTestProcess, type TestProcess } from './test-process.ts'

const folder = mkdtempSync(join(tmpdir(), 'schedd-runner-'))
after(() => rmSync(folder, { recursive: true }))

function runAll(texts: readonly string[], change: Partial<TestProcess> = {}) {
  const paths = texts.map((text, at) => {
    const path = join(folder, `sample-${at}.test.mjs`)
    writeFileSync(path, `import { after, beforeEach, describe, test } from 'node:test'\n${text}`)
    return path
  })
  return runTestProcess({ paths, env: {}, testMsMax: 30_000, msMax: 60_000, ...change })
}

async function run(text: string, change: Partial<TestProcess> = {}) {
  const { files, output } = await runAll([text], change)
  assert.ok(files[0] !== undefined)
  return { ...files[0], output }
}

describe('a test file', () => {
  test('passes if its tests passed', async () => {
    const result = await run("describe('d', () => { test('a', () => {}); test.skip('b') })")
    assert.equal(hasPassed(result), true)
    assert.equal(count(result.facts, 'pass'), 1)
    assert.equal(count(result.facts, 'skip'), 1)
  })

  test('fails if a test failed, and keeps what it said', async () => {
    const text = "console.log('run seed=7'); throw new Error('seed: 42')"
    const result = await run(`describe('d', () => { test('bad', () => { ${text} }) })`)
    assert.equal(hasPassed(result), false)
    assert.deepEqual(
      result.facts.flatMap((f) => (f.kind === 'fail' ? [f.name] : [])),
      ['bad'],
    )
    assert.match(result.output, /run seed=7/)
    assert.match(JSON.stringify(result.facts), /seed: 42/)
  })

  test('fails if no test ran in it (RUNNER-2)', async () => {
    assert.match((await run("console.log('hello')")).problem ?? '', /ran no test/)
  })

  test('passes if all its tests were skipped, and says why they were', async () => {
    const result = await run("test('x', (t) => t.skip('needs zsh: not on PATH'))")
    assert.equal(hasPassed(result), true)
    assert.deepEqual(result.facts[0], { kind: 'skip', name: 'x', reason: 'needs zsh: not on PATH' })
  })

  test('fails if it ended before its tests', async () => {
    assert.match((await run("throw new Error('at load')")).problem ?? '', /exit code 1/)
    const killed = await run("test('a', () => process.kill(process.pid, 'SIGKILL'))")
    assert.match(killed.problem ?? '', /SIGKILL/)
  })

  test('fails if it exits with 0 before its last test', async () => {
    const text = `import { statSync } from 'node:fs'
      const report = process.execArgv.find((word) => word.endsWith('.jsonl')).replace(/.*?=/, '')
      const hasReport = () => statSync(report, { throwIfNoEntry: false })?.size > 0
      test('a', () => {})
      test('b', () => new Promise(() => setInterval(() => hasReport() && process.exit(0), 10)))
      test('c', () => {})`
    assert.match((await run(text)).problem ?? '', /did not run to its end/)
  })

  test('fails if it exits with a code though its tests passed', async () => {
    const result = await run(
      "test('a', () => {}); process.on('exit', () => { process.exitCode = 9 })",
    )
    assert.match(result.problem ?? '', /exit code 9/)
  })

  test('is ended at its limit', async () => {
    const hanging = "test('a', () => new Promise(() => {})); setInterval(() => {}, 1000)"
    assert.match((await run(hanging, { msMax: 1000 })).problem ?? '', /longer than 1 s/)
    const spinning = "test('a', () => { for (;;) {} })"
    assert.match((await run(spinning, { msMax: 1000 })).problem ?? '', /longer than 1 s/)
  })

  test('is ended for computing too long, but not for waiting as long (RUNNER-5)', async () => {
    const limits = { cpuMsMax: 1_000 }
    const [spinning, waiting] = [
      await run("test('a', () => { for (;;) {} })", limits),
      await run("test('a', () => new Promise((end) => setTimeout(end, 3_500)))", limits),
    ]
    assert.match(spinning.problem ?? '', /more than 1 s of CPU/)
    assert.equal(waiting.problem, undefined)
  })

  test('is ended for idling too long, but not for computing as long (RUNNER-5)', async () => {
    const limits = { idleMsMax: 2_000 }
    const busy = "test('a', () => { for (const end = Date.now() + 4_500; Date.now() < end; ); })"
    const hanging = "test('a', () => new Promise(() => setInterval(() => {}, 500)))"
    assert.equal((await run(busy, limits)).problem, undefined)
    assert.match((await run(hanging, limits)).problem ?? '', /idle for 2 s/)
  })

  test('takes with it what it started (RUNNER-1)', async () => {
    // The orphan holds our pipe: as long as it lives, the result does not come.
    const orphan = "spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], options).unref()"
    const result = await run(`import { spawn } from 'node:child_process'
      const options = { stdio: 'inherit' }
      test('a', () => { ${orphan} })`)
    assert.equal(hasPassed(result), true)
  })

  test('keeps a bounded part of its output, the end (RUNNER-3)', async () => {
    const text = "test('a', () => { console.log('x'.repeat(2 ** 20) + 'end') })"
    const result = await run(text)
    assert.ok(result.output.length <= 256 * 1024)
    assert.ok(result.output.trimEnd().endsWith('end'))
  })
})

describe('files that share a process', () => {
  const fine = "test('fine', () => {})"
  const verdicts = async (texts: readonly string[], change?: Partial<TestProcess>) =>
    (await runAll(texts, change)).files.map((file) => file.problem ?? hasPassed(file))

  test('each have their own result', async () => {
    const failing = "test('bad', () => { throw new Error('no') })"
    const texts = [fine, failing, '', "throw new Error('at load')", fine]
    assert.deepEqual(await verdicts(texts), [true, false, 'ran no test', false, true])
  })

  test('keep their hooks to themselves, and run in turn', async () => {
    const first = `globalThis.log = []
      beforeEach(() => log.push('before'))
      after(() => log.push('after'))
      test('a', async () => { await new Promise(setImmediate); log.push('a') })`
    const second = "log.push('loaded'); test('b', () => console.log(log.join()))"
    assert.equal((await runAll([first, second])).output.trim(), 'before,a,after,loaded')
  })

  test('do not pass if the process ends before them, even with exit code 0', async () => {
    const [, ...rest] = await verdicts([fine, "test('b', () => process.exit(0))", fine])
    assert.equal(rest.length, 2)
    for (const problem of rest) assert.match(String(problem), /did not run to its end/)
  })

  test('fail if one throws after its test', async () => {
    const late = "test('a', () => { setImmediate(() => { throw new Error('late') }) })"
    const { files } = await runAll([late, fine])
    assert.ok(!files.every(hasPassed))
    assert.match(JSON.stringify(files), /Error: late/)
  })

  test('have the time limit of a test for each test', async () => {
    const hanging = `test('a', (t) => new Promise(() => {
      const timer = setInterval(() => {}, 1000)
      t.after(() => clearInterval(timer))
    }))`
    const { files } = await runAll([`${hanging}\n${hanging}`, fine], { testMsMax: 200 })
    const errors = files[0]?.facts.flatMap((fact) => (fact.kind === 'fail' ? [fact.error] : []))
    assert.deepEqual(errors, Array(2).fill("'test timed out after 200ms'"))
  })
})
