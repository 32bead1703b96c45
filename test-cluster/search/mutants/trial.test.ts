// Tests how a run with a planted bug (a mutant) is judged. A failure means that the mutant counts
// as caught although no assertion failed, or the reverse.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { detectorsFor } from './detectors.ts'
import { classifyRun } from './outcome.ts'
import { type Limits, limitsDefault } from './run.ts'
import { Trials, type Verdict } from './trial.ts'

const parent = realpathSync(mkdtempSync(join(tmpdir(), 'trial-')))
after(() => rmSync(parent, { recursive: true }))

interface Sample {
  readonly find?: string
  readonly tests?: string
  readonly recordedTest?: string
  readonly limits?: Partial<Limits>
}

const imports = "import { double } from './double.mjs'\n"
const check = "test('doubles', async () => assert.equal(await double(3), 6))\n"

/** Tries a mutant of a function that doubles. The verdict names the test file `tests`. */
async function verdictOf(replace: string, sample: Sample = {}): Promise<Verdict> {
  const { find = 'return 2 * n', tests = imports + check, recordedTest, limits } = sample
  const folder = mkdtempSync(join(parent, 'sample-'))
  const [file, testFile] = [join(folder, 'double.mjs'), join(folder, 'tests.mjs')]
  const head = "import assert from 'node:assert'\nimport { describe, test } from 'node:test'\n"
  writeFileSync(file, 'export function double(n) { return 2 * n }')
  writeFileSync(testFile, head + tests)
  const known = recordedTest === undefined ? testFile : `${testFile}: ${recordedTest}`
  const mutant = { id: 'sample', rule: '', file, find, replace, effect: '' }
  const trials = new Trials({ ...limitsDefault, ...limits })
  const verdict = await trials.testMutant(mutant, detectorsFor(file, 'record', known))
  return { ...verdict, by: verdict.by.replace(testFile, 'tests') }
}

test('a failed check notices, past a crash and before a hang, and its test is named', async () => {
  const tests = `${imports}
    test('crashes', () => double(3).toFixed())
    describe('a (suite)', () => {
      test('2 * 3?', (t) => t.test('a subtest', () => assert.equal(double(3), 6)))
    })
    test('spins', () => { for (;;); })`
  const { type, by } = await verdictOf('return', { tests, recordedTest: 'a test that is gone' })
  assert.deepEqual([type, by], ['noticed', 'tests: a (suite) 2 * 3?'])
})

const misses: readonly (readonly [Verdict['type'], string, string, Sample?])[] = [
  ['passed', 'changes nothing', 'return n + n'],
  ['timed out', 'spins', 'for (;;);', { limits: { runMsMax: 300 } }],
  [
    'timed out',
    'leaves a promise pending',
    'return new Promise(() => {})',
    { limits: { runMsMax: 600 } },
  ],
  [
    'timed out',
    "outlasts the test's own limit",
    'return new Promise((resolve) => setTimeout(resolve, 50))',
    { tests: `${imports}test('doubles', { timeout: 1 }, () => double(3))` },
  ],
  [
    'out of memory',
    'fills the heap',
    'for (const all = []; ; ) all.push(new Array(1e5).fill(n))',
    { limits: { heapMibMax: 32 } },
  ],
  ['crashed', 'throws a TypeError', 'return n.a.b'],
  ['broken', 'does not parse', 'return 2 *'],
  ['broken', 'uses a missing name', 'return two * n'],
  ['broken', 'is stale', 'return n', { find: 'return n * 2' }],
  [
    'broken',
    'does not parse in a child process',
    'return 2 *',
    {
      tests: `import { spawnSync } from 'node:child_process'
        const file = import.meta.dirname + '/double.mjs'
        test('starts', () => assert.equal(spawnSync(process.execPath, [file]).status, 0))`,
    },
  ],
  ['never loaded', 'no test loads', 'return n', { tests: "test('fails', () => assert.fail())" }],
  [
    'fails anyway',
    'meets a test that always fails',
    'return n',
    { tests: `${imports}test('fails', () => assert.fail())`, recordedTest: 'fails' },
  ],
  [
    'skipped',
    'meets a skipped test',
    'return n',
    { tests: "test('doubles', { skip: 'needs gcc' })", recordedTest: 'doubles' },
  ],
]

for (const [type, what, replace, sample] of misses) {
  test(`a mutant that ${what} is not noticed: ${type}`, async () => {
    const verdict = await verdictOf(replace, sample)
    assert.equal(verdict.type, type, verdict.said)
  })
}

test("a checker's violation and the product's assertion notice, an error they wrap does not", () => {
  const judged = (stdout: string, stderr = ''): readonly unknown[] => {
    const { type, part } = classifyRun({
      stdout,
      stderr,
      code: 1,
      isOverdue: false,
      log: ['loaded'],
    })
    return [type, part]
  }
  const seed = 'seed 7: FAILED\n    a line of the trace\n  violation'
  assert.deepEqual(judged(`${seed} t1 fired early\n`), ['noticed', 'seed 7'])
  assert.deepEqual(judged(`${seed} n1: ReferenceError: x is not defined\n`), ['broken', 'seed 7'])
  assert.deepEqual(judged('\nviolated: one vote per term\n'), ['noticed', undefined])
  assert.deepEqual(judged('', 'AssertionFailure: the clock went back\n'), ['noticed', undefined])
  assert.deepEqual(judged('', 'no such scope\n'), ['crashed', undefined])
})
