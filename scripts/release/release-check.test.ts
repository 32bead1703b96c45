// Runs the release's check with small commands in a new git repository. A failure means that a
// release could be called checked although a part has not passed on its code.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { root } from '../steps.ts'
import { listParts, type Part } from './check-parts.ts'
import { ReleaseCheck } from './release-check.ts'

const commitCommand = 'git -c user.name=test -c user.email=test@example.com commit -qm change'
const shellPart = (script: string): Part => ({ name: 'a', command: ['sh', '-c', script] })
const passing = { ...shellPart('echo $WORD; echo error >&2'), env: { WORD: 'hello' } }
const ignore = (): void => {}

function createCheckout(t: TestContext) {
  const checkout = mkdtempSync(join(tmpdir(), 'schedd-release-check-'))
  t.after(() => rmSync(checkout, { recursive: true }))
  const shell = (script: string): string =>
    execFileSync('sh', ['-c', script], { cwd: checkout, encoding: 'utf8', stdio: 'pipe' }).trim()
  shell(`git init -q && echo .schedd > .gitignore && git add . && ${commitCommand}`)
  const commit = (): string => shell(`${commitCommand} --allow-empty && git rev-parse HEAD`)
  return { checkout, shell, commit }
}

test('a later check knows the last result of a part, its commit and its output', async (t) => {
  const { checkout, commit } = createCheckout(t)
  const name = commit().slice(0, 9)
  assert.match(new ReleaseCheck(checkout).describe(passing), /^a +not run$/)
  await new ReleaseCheck(checkout).run(passing, ignore)
  const check = new ReleaseCheck(checkout)
  assert.match(check.describe(passing), new RegExp(`^a +passed +${name} .* WORD=hello sh`))
  const log = readFileSync(join(check.folder, 'a.log'), 'utf8')
  assert.deepEqual(log.trim().split('\n').sort(), ['error', 'hello'])

  for (const script of ['exit 4', 'kill -9 $$']) {
    await check.run(passing, ignore)
    await check.run(shellPart(script), ignore)
    assert.equal(check.hasPassed(passing), false, script)
    assert.match(check.describe(passing), /FAILED/)
  }
})

test('a pass on an earlier commit counts only if the caller accepts it (RELEASE-2)', async (t) => {
  const { checkout, shell, commit } = createCheckout(t)
  const [before, tested] = [commit(), commit()]
  await new ReleaseCheck(checkout).run(passing, ignore)
  const [fix] = [commit(), commit()]
  const counts = (since?: string): boolean => new ReleaseCheck(checkout, since).hasPassed(passing)
  assert.deepEqual([undefined, fix, tested, before].map(counts), [false, false, true, true])
  assert.match(new ReleaseCheck(checkout).describe(passing), /outdated/)

  shell(`git checkout -q ${before}`)
  assert.equal(counts(before), false)
  for (const since of [tested, 'no-such-commit']) assert.throws(() => counts(since), /an ancestor/)
})

test('a part that is to be repeated no longer counts as passed', async (t) => {
  const check = new ReleaseCheck(createCheckout(t).checkout)
  const other = { ...passing, name: 'b' }
  for (const part of [passing, other]) await check.run(part, ignore)
  check.forget([passing])
  assert.deepEqual([check.hasPassed(passing), check.hasPassed(other)], [false, true])
})

test('a part does not inherit a variable that names other packages', async (t) => {
  const check = new ReleaseCheck(createCheckout(t).checkout)
  process.env['RELEASE_PACKAGES'] = 'old'
  t.after(() => delete process.env['RELEASE_PACKAGES'])
  await check.run(shellPart('test -z "$RELEASE_PACKAGES" && test -n "$HOME"'), ignore)
  assert.ok(check.hasPassed(passing))
})

test('nothing is recorded for code that is not the commit (RELEASE-1)', async (t) => {
  const { checkout, shell } = createCheckout(t)
  const check = new ReleaseCheck(checkout)
  writeFileSync(join(checkout, 'draft'), '')
  await assert.rejects(check.run(shellPart('rm draft'), ignore), /changes first:\n\?\? draft/)
  shell('rm draft')
  await assert.rejects(check.run(shellPart('touch draft'), ignore), /changes first/)
  const committing = shellPart(`${commitCommand} --allow-empty`)
  shell('rm draft')
  await assert.rejects(check.run(committing, ignore), /commit has changed/)
  assert.match(check.describe(passing), /not run/)
})

test('a signal ends the running part with its children, and records nothing', async (t) => {
  const check = new ReleaseCheck(createCheckout(t).checkout)
  // The child holds the output open, so the run cannot end before it does.
  const running = check.run(shellPart('sleep 600 & echo started; wait'), () => {
    process.kill(process.pid, 'SIGTERM')
  })
  await assert.rejects(running, /was interrupted/)
  assert.match(check.describe(passing), /not run/)
})

test('the command lists all parts, and each names a script that exists', () => {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const main = join(import.meta.dirname, 'check-main.ts')
  const run = (word: string) => spawnSync(process.execPath, [main, word], { encoding: 'utf8' })
  const { stderr, status } = run('nothing')
  assert.equal(status, 2)
  for (const { name, command } of listParts({ jobs: 1 })) {
    assert.ok(stderr.includes(name), stderr)
    if (command[0] === 'npm') assert.ok((command[2] ?? '') in scripts, name)
  }
})
