// Runs the linters and format checks on all Python and Go files of the repository, and the type
// checkers on the Python client.

import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { goFor } from '#test-cluster/rig/servers/go'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { pypiPackages } from '#test-cluster/rig/servers/pypi-packages'
import { pythonClient, pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { goModule, writePostgresWorkspace } from './drivers.ts'
import { run } from './programs.ts'

const place = { cwd: pythonClient, env: pythonEnv }

test('ruff finds nothing, and the generated Python files are current', async (t) => {
  const python = await pythonFor(t)
  if (python === undefined) return
  await run([python, 'generate.py', '--check'], place)
  const ruff = join(dirname(python), 'ruff')
  const everywhere = ['--no-cache', '--config=pyproject.toml', '../..']
  await run([ruff, 'check', ...everywhere], place)
  await run([ruff, 'format', '--diff', ...everywhere], place)
})

test('mypy accepts the client, and refuses wrong arguments and results of jobs', async (t) => {
  const python = await pythonFor(t)
  if (python !== undefined) await run([python, '-m', 'mypy', '--cache-dir', '/dev/null'], place)
})

test('pyright refuses wrong arguments and results of jobs', async (t) => {
  const python = await pythonFor(t)
  // The package's dependencies only serve to download another Node.js.
  const tool = await orSkip(t, pypiPackages('pyright', ['--no-deps', 'pyright==1.1.415']))
  if (python === undefined || tool === undefined) return
  const pyright = join(tool.env['PYTHONPATH'] ?? '', 'pyright/dist/index.js')
  const command = [process.execPath, pyright, '--pythonpath', python, 'tests/job_types.py']
  assert.match(await run(command, place), /^0 errors/m)
})

test('gofmt and go vet find nothing, and the client uses only the standard library', async (t) => {
  const go = await goFor(t)
  const workspace = go && (await writePostgresWorkspace(t))
  if (go === undefined || workspace === undefined) return
  assert.equal(await go.run('git ls-files ":/*.go" | xargs gofmt -s -l', goModule), '')
  assert.equal(await go.run('go list -m all', goModule), 'schedd.invalid/schedd.git/clients/go\n')
  const programs = ['operations/soak/worker.go', 'interfaces/worker-processes/program.go']
  const vets = programs.map((path) => `go vet ../../test-cluster/${path}`)
  await go.run(['go vet ./... ./internal/pgtest', ...vets].join('; '), goModule, workspace)
})
