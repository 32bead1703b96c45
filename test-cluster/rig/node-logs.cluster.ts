// Runs a failing test with a real node. A failure means that a red run of CI would not have the
// logs that are needed to find its cause.

import assert from 'node:assert/strict'
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runTestProcess } from '../../scripts/test-runner/test-process.ts'

const sample = `import { appendFileSync } from 'node:fs'
import { test } from 'node:test'
import { clusterFor } from '${new URL('./cluster-fixture.ts', import.meta.url).href}'
for (const name of ['good', 'bad', 'parent']) {
  test(name, async (t) => {
    const node = (await clusterFor(t, { nodes: 1, shards: 1 })).process(1)
    appendFileSync(node.logPath, '{"level":"warn","msg":"of an earlier start"}\\n')
    node.start()
    await node.event('ready')
    if (name === 'bad') throw new Error('no')
    await t.test('child', () => { if (name === 'parent') throw new Error('no') })
  })
}`

test("only a failed test or subtest prints its nodes' warnings, and keeps their logs", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-logs-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [path, logs] = [join(folder, 'sample.test.mjs'), join(folder, 'logs')]
  writeFileSync(path, sample)
  const limits = { testMsMax: 240_000, msMax: 480_000 }
  const ran = await runTestProcess({ paths: [path], env: { SCHEDD_TEST_LOGS: logs }, ...limits })

  const notes = ran.files[0]?.facts.flatMap((fact) => (fact.kind === 'note' ? [fact.text] : []))
  assert.equal(notes?.length, 6, JSON.stringify(ran))
  assert.match(notes[0] ?? '', /^earlier warnings of node 1:\n.*of an earlier start/)
  assert.match(notes[1] ?? '', /^last lines of node 1:[^]*"event":"ready"/)
  const kept = globSync(join(logs, '*', '*.log')).sort()
  const names = kept.map((file) => /([^/]+)-\w+\/0-node-1\.log$/.exec(file)?.[1])
  assert.deepEqual(names, ['bad', 'parent-child'])
  for (const file of kept) {
    assert.match(readFileSync(file, 'utf8'), /of an earlier start[^]*"event":"starting"/)
  }
})

const hangingSample = `import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keepLogFilesOnFailure } from '${new URL('./node-logs.ts', import.meta.url).href}'
test('hangs', async (t) => {
  assert.ok(Number(process.env.SCHEDD_TEST_DEADLINE) > Date.now())
  process.env.SCHEDD_TEST_DEADLINE = String(Date.now())
  keepLogFilesOnFailure(t, import.meta.dirname)
  // Timers fire in the order of their times, so this one follows that of the deadline.
  await new Promise(() => setTimeout(() => process.kill(process.pid, 'SIGKILL'), 10))
})`

test('a test keeps the logs before the runner kills its process', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-logs-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [path, logs] = [join(folder, 'sample.test.mjs'), join(folder, 'logs')]
  writeFileSync(path, hangingSample)
  writeFileSync(join(folder, 'schedd.log'), 'a line')
  const limits = { testMsMax: 240_000, msMax: 480_000 }
  const ran = await runTestProcess({ paths: [path], env: { SCHEDD_TEST_LOGS: logs }, ...limits })
  assert.equal(ran.files[0]?.problem, 'was ended by SIGKILL', JSON.stringify(ran))
  assert.equal(globSync(join(logs, 'hangs-*', 'schedd.log')).length, 1)
})
