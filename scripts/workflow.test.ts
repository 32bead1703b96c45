// Checks the GitHub Actions workflows. A failure means that GitHub would refuse one, or that it
// leaves out a test.
// Run: slow

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { condaProgram, orSkip } from '#test-tools'
import { root } from './steps.ts'

const workflows = globSync(join(root, '.github/workflows/*.yml'))

test('the workflows pass actionlint', async (t) => {
  const actionlint = await orSkip(t, condaProgram('actionlint'))
  if (actionlint === undefined) return
  const { status, stdout, stderr } = spawnSync(actionlint, workflows, { encoding: 'utf8' })
  assert.equal(status, 0, stdout + stderr)
})

function planSlowTests(...flags: string[]) {
  const args = [join(root, 'scripts/test-runner/main.ts'), '--slow', '--plan', ...flags]
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  const jobs = stdout.split('\n').filter((line) => line !== '')
  return { jobs, stderr, seconds: jobs.reduce((sum, job) => sum + Number.parseInt(job, 10), 0) }
}

test("the workflow's slices are about equally long, and run every slow job once", () => {
  const workflow = readFileSync(join(root, '.github/workflows/ci.yml'), 'utf8')
  const names = workflow.match(/(?<=")\d+\/\d+(?=")/g) ?? []
  const slices = names.map((name) => planSlowTests('--slice', name))
  const whole = planSlowTests()
  assert.ok(whole.jobs.length > 0, whole.stderr)
  assert.deepEqual(slices.flatMap(({ jobs }) => jobs).sort(), whole.jobs.toSorted())
  for (const { seconds } of slices) assert.ok(seconds < (1.1 * whole.seconds) / slices.length)
})

test('a slice that does not exist is refused', () => {
  for (const name of ['5/4', '2']) assert.match(planSlowTests('--slice', name).stderr, /such as 2/)
})
