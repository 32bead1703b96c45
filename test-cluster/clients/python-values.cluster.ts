// Tests how the Python client carries values, and its integrations with pytest and `django.tasks`.
// A failure means that an argument changes on its way, that a return value fails finished work, or
// that a user's test or Django task reports something other than what happened.

import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { startPostgres } from '../servers/postgresql.ts'
import { pythonClient, pythonEnv, pythonFor, writeTestServer } from '../servers/python.ts'
import { serverFor } from '../servers/server-for.ts'

const scratch = mkdtempSync(join(tmpdir(), 'schedd-python-values-'))
after(() => rmSync(scratch, { recursive: true, force: true }))

const tests = join(pythonClient, 'tests')
const plainEnv = {
  ...pythonEnv,
  PATH: process.env['PATH'],
  HOME: scratch,
  SCHEDD_TESTING_BIN: writeTestServer(scratch),
}

/** Rejects with pytest's report if a test fails, or if there is none. */
function runPytest(python: string, args: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const command = ['-m', 'pytest', '-q', '-p', 'no:cacheprovider', ...args]
  return new Promise((resolve, reject) => {
    execFile(python, command, { cwd: scratch, env: { ...plainEnv, ...env } }, (error, output) => {
      if (error === null) resolve()
      else reject(new Error(`with ${JSON.stringify(env)}: ${error.message}\n${output}`))
    })
  })
}

test('generated arguments arrive equal or are refused, and no result fails its job', async (t) => {
  const python = await pythonFor(t, 'recent')
  if (python === undefined) return
  const SEED = process.env['SEED'] ?? process.env['FIRST_SEED'] ?? '1'
  // The interpreter looks for time zones where it was unpacked, before it moved into the cache.
  const PYTHONTZPATH = join(python, '../../share/zoneinfo')
  await runPytest(python, [join(tests, 'properties.py')], { SEED, PYTHONTZPATH })
})

test('the fixture shares a server, fails with its jobs, and works under freezegun', async (t) => {
  const python = await pythonFor(t, 'recent')
  if (python !== undefined) await runPytest(python, [join(tests, 'fixture_cases.py')], {})
})

test('transactions and the backend of django.tasks', async (t) => {
  const python = await pythonFor(t, 'recent')
  const postgres = python === undefined ? undefined : await serverFor(t, startPostgres)
  if (python === undefined || postgres === undefined) return
  const project = join(tests, 'django_cases')
  await runPytest(python, ['-p', 'schedd.pytest_plugin', '--ds', 'settings', project], {
    PYTHONPATH: `${pythonEnv.PYTHONPATH}:${project}`,
    PGHOST: '127.0.0.1',
    PGPORT: `${postgres.port}`,
    PGUSER: 'postgres',
  })
})
