// Runs those of the Python client's own tests that need the test kit. A failure means that a job or
// a worker misbehaves, that an argument changes on its way, or that a user's test reports something
// other than what happened.

import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { firstSeed } from '#seeds'
import { pythonClient, pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { run } from './programs.ts'
import { createPythonPlace, pytest } from './python-place.ts'

const tests = join(pythonClient, 'tests')
const scratch = createPythonPlace()
const env = { ...scratch.env, ...pythonEnv }

for (const file of globSync('clock_*.py', { cwd: tests })) {
  test(`${file} passes`, async (t) => {
    const python = await pythonFor(t)
    if (python === undefined) return
    assert.match(await run([python, '-m', 'unittest', file], { cwd: tests, env }), /\nOK\n/)
  })
}

test(`arguments arrive equal or are refused, and no result fails its job (seed ${firstSeed})`, async (t) => {
  const python = await pythonFor(t)
  if (python === undefined) return
  const own = { SEED: String(firstSeed), EXAMPLES: process.env['EXAMPLES'] ?? '120' }
  await run([python, ...pytest, join(tests, 'properties.py')], {
    ...scratch,
    env: { ...env, ...own },
  })
})

test('the fixture shares a server, fails with its jobs, and works under freezegun', async (t) => {
  const python = await pythonFor(t)
  if (python === undefined) return
  // These cases start pytest five times, and need none of the installed plugins.
  const place = { ...scratch, env: { ...env, PYTEST_DISABLE_PLUGIN_AUTOLOAD: '1' } }
  await run([python, ...pytest, join(tests, 'fixture_cases.py')], place)
})
