// Checks the GitHub Actions workflows. A failure means that GitHub would refuse one, or that it
// calls an npm script that no longer exists.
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

test('every npm script that a workflow calls exists', () => {
  const manifest = readFileSync(join(root, 'package.json'), 'utf8')
  const { scripts } = JSON.parse(manifest) as { scripts: Record<string, string> }
  const called = workflows
    .map((file) => readFileSync(file, 'utf8'))
    .join('')
    .match(/(?<=npm run )\S+/g)
  assert.ok(called)
  for (const name of called) assert.ok(name in scripts, `package.json has no script ${name}`)
})
