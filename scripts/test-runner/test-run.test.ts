// Tests how the test runner reports missing tools and failures. A failure means that CI passes
// although a tool was missing, or a failure cannot be repeated.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { describeFile } from './catalog.ts'
import { groupIntoJobs } from './jobs.ts'
import { formatSummary } from './summary.ts'
import { type RunOptions, TestRun } from './test-run.ts'
import { chooseTimeLimits, isExtended } from './time-limits.ts'

const folder = mkdtempSync(join(tmpdir(), 'schedd-runner-'))
after(() => rmSync(folder, { recursive: true }))

async function summaryAfter(body: string, options: Partial<RunOptions>, header = '') {
  const path = join(folder, 'sample.test.mjs')
  writeFileSync(path, `import test from 'node:test'\ntest('a', (t) => { ${body} })`)
  const usual = { env: {}, mayFetch: false, requiresTools: false, namePattern: undefined }
  const run = new TestRun({ ...usual, print: () => {}, ...options })
  const jobs = groupIntoJobs([describeFile(path, header)], {}).map((job) => run.testJob(job))
  await run.runAll(jobs, 1)
  return formatSummary(run, 0).join('\n').replaceAll(path, 'FILE')
}

test('a missing tool is named, and fails only where tools are required (RUNNER-4)', async () => {
  const lacking = (tool: string) => `t.skip('needs ${tool}: not here')`
  const skipped = await summaryAfter(lacking('zsh'), {})
  assert.match(skipped, /^skipped in FILE: needs zsh: not here$/m)
  assert.doesNotMatch(skipped, /^failed:/m)
  const inCi = { requiresTools: true }
  assert.match(await summaryAfter(lacking('zsh'), inCi), /^failed: FILE$[^]*^FAILED/m)
  assert.match(await summaryAfter(lacking('micromamba'), inCi), /^failed:/m)
})

test('a failed part is repeated with its seed', async () => {
  const body = "if (process.env.PART + process.env.SEED === '2/27') throw new Error('no')"
  const summary = await summaryAfter(body, { env: { SEED: '7' } }, '// Run: 2 parts\n')
  assert.deepEqual(summary.match(/again: .*/g), ['again: SEED=7 PART=2/2 npm test -- FILE'])
})

test('only a test of real servers has no limit on its CPU time (RUNNER-5)', () => {
  const job = { isShort: false, seconds: 300 }
  const ofServers = chooseTimeLimits({ ...job, startsServers: true })
  const ofSimulation = chooseTimeLimits({ ...job, startsServers: false })
  assert.equal(ofServers.cpuMsMax, undefined)
  assert.equal(ofSimulation.cpuMsMax, ofServers.msMax)
  assert.equal(ofSimulation.msMax, 4 * ofServers.msMax)
})

test('a test gets more time when the check of a release extends it', () => {
  const limitOf = (path: string, env: Record<string, string>): number => {
    const job = { isShort: false, startsServers: true, seconds: 300 }
    return chooseTimeLimits({ ...job, isExtended: isExtended(path, env) }).msMax
  }
  const [python, all] = ['test-cluster/released/programs/python.cluster.ts', { RELEASED_ALL: '1' }]
  assert.equal(limitOf(python, all), 8 * limitOf(python, {}))
  assert.equal(limitOf('test-cluster/interfaces/api/other.cluster.ts', all), limitOf(python, {}))
})

test('a process that ends early names the last test that it has reported', async () => {
  const body = "process.on('exit', () => { process.exitCode = 9 })"
  assert.match(await summaryAfter(body, {}), /exit code 9.*\n.*last test that it reported was "a"/)
})

test('the summary lists a known fault whose symptom was seen', async () => {
  const summary = await summaryAfter("return t.test('known fault: it is slow', () => {})", {})
  assert.match(summary, /^known fault in FILE: it is slow$[^]*^passed/m)
})

test('tests are told not to download', async () => {
  assert.match(await summaryAfter('t.skip(process.env.SCHEDD_FETCH)', {}), /^skipped in FILE: 0$/m)
})

test("only slow tests see the host's programs and settings", async (t) => {
  const before = process.env
  t.after(() => void (process.env = before))
  const host = { TZ: 'Asia/Kathmandu', LC_ALL: 'de_DE', https_proxy: 'proxy', PATH: '/bin' }
  process.env = { ...before, ...host }
  const body = `t.skip([
    new Date(2e12).getTimezoneOffset(),
    (0.5).toLocaleString(),
    process.env.https_proxy ?? 'direct',
    process.getBuiltinModule('child_process').spawnSync('sh').error?.code ?? 'found',
  ].join(' '))`
  assert.match(await summaryAfter(body, {}), /: 0 0\.5 direct ENOENT$/m)
  assert.match(await summaryAfter(body, {}, '// Run: slow\n'), /: -345 0,5 proxy found$/m)
})
