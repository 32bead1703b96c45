// Tests the packaging of the Python client. A failure means that the Python package cannot be
// installed, or fails its own tests (clients/python/tests) as it is installed.

import assert from 'node:assert/strict'
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import { packClientWheel } from '../../../scripts/package-wheels.ts'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { pythonClient, pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { startGuardedNode } from './guarded-node.ts'
import { type Place, run as runAt } from './programs.ts'
import { createPythonPlace } from './python-place.ts'

const place = createPythonPlace()
const scratch = place.cwd

const manifest = readFileSync(join(pythonClient, '../../package.json'), 'utf8')
const { version } = JSON.parse(manifest) as { readonly version: string }

const run = (
  command: readonly string[],
  { cwd = scratch, env }: Partial<Place> = {},
): Promise<string> => runAt(command, { cwd, env: { ...place.env, ...env } })

/** pip gets no index, so it can fetch nothing and the package can depend on nothing. */
const offline = ['--isolated', '--no-index', '--no-cache-dir', '--disable-pip-version-check']

/** A folder from which pip can take the build backend, as it would from an index. */
async function backendFolder(python: string): Promise<string> {
  const [info = ''] = globSync(join(python, '../../lib/*/site-packages/flit_core-*.dist-info'))
  const folder = join(scratch, 'backend')
  mkdirSync(folder)
  const wheel = join(folder, basename(info).replace('.dist-info', '-py3-none-any.whl'))
  await run([python, '-m', 'zipfile', '-c', wheel, info, join(dirname(info), 'flit_core')])
  return folder
}

/** A repository with the package where this one has it, uncommitted changes included. */
async function gitUrl(): Promise<string> {
  const cwd = join(scratch, 'repository')
  cpSync(pythonClient, join(cwd, 'clients/python'), { recursive: true })
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
  for (const args of [['init'], ['add', '.'], [...identity, 'commit', '-m', 'Add']]) {
    await run(['git', ...args], { cwd })
  }
  return `git+file://${cwd}#subdirectory=clients/python`
}

/** The interpreter of an empty virtual environment in which `what` is installed. */
async function install(python: string, what: readonly string[]): Promise<string> {
  const folder = mkdtempSync(join(scratch, 'venv-'))
  await run([python, '-m', 'venv', '--without-pip', folder])
  const own = join(folder, 'bin/python')
  await run([python, '-m', 'pip', '--python', own, 'install', '--no-compile', ...offline, ...what])
  const look = 'import schedd, schedd.receiver; print(schedd.__version__)'
  assert.equal(await run([own, '-W', 'error', '-c', look]), `${version}\n`)
  assert.notDeepEqual(globSync(join(folder, 'lib/*/site-packages/schedd/py.typed')), [])
  return own
}

async function runTests(python: string, env: NodeJS.ProcessEnv): Promise<string> {
  const modules = globSync('{test,live}_*.py', { cwd: join(pythonClient, 'tests') })
  return await run([python, '-m', 'unittest', '-v', ...modules], {
    cwd: join(pythonClient, 'tests'),
    env,
  })
}

describe('the Python package', () => {
  test('is the same wheel from `npm run package` as from flit', async (t) => {
    const python = await pythonFor(t)
    if (python === undefined) return
    const [ours, flits] = [join(scratch, 'ours'), join(scratch, 'flits')]
    packClientWheel(ours)
    mkdirSync(flits)
    const build = `from flit_core import buildapi; buildapi.build_wheel('${flits}')`
    await run([python, '-c', build], { cwd: pythonClient })
    const contentsIn = async (folder: string): Promise<unknown> => {
      const [wheel = ''] = globSync(join(folder, '*.whl'))
      await run([python, '-m', 'zipfile', '-e', wheel, folder])
      const files = globSync('{schedd/**/*.*,*-info/{METADATA,*.txt,*/LICENSE}}', { cwd: folder })
      const linesOf = (file: string): string[] =>
        readFileSync(join(folder, file), 'utf8')
          .split('\n')
          .filter((line) => line !== '' && !line.startsWith('Import-Name:'))
          .map((line) => line.replace(/^Metadata-Version: .*/, ''))
          .sort()
      return [basename(wheel), Object.fromEntries(files.map((file) => [file, linesOf(file)]))]
    }
    assert.deepEqual(await contentsIn(ours), await contentsIn(flits))
  })

  test('installs from a wheel and from a git URL, and passes its tests', async (t) => {
    const python = await pythonFor(t)
    if (python === undefined) return
    const postgres = await serverFor(t, startPostgres)
    if (postgres === undefined) return
    const backend = ['--find-links', await backendFolder(python)]
    packClientWheel(scratch)
    const wheel = join(scratch, `schedd_client-${version}-py3-none-any.whl`)
    assert.ok(existsSync(wheel), `set ${version} in clients/python/src/schedd/_version.py`)
    const installed = await install(python, [wheel])
    await install(python, [...backend, await gitUrl()])

    const node = await startGuardedNode(t, scratch)
    const DATABASE_URL = `postgresql://postgres@127.0.0.1:${postgres.port}`
    const alone = await runTests(installed, node)
    const withAll = await runTests(python, { ...node, ...pythonEnv, DATABASE_URL })
    // The first run skips the tests of optional libraries. The second must skip nothing.
    assert.match(alone, /SqliteTest[^]*\nOK\b/)
    assert.match(withAll, /DjangoTest[^]*PostgresTest[^]*\nOK\n/)
  })
})
