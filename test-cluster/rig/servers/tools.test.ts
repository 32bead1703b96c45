// Tests how external programs are found and fetched. A failure means that tests and benchmarks die
// on a machine that has some of a server's packages, use a program that is too old, download when
// they must not, or are skipped without a tool's name.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { condaProgram } from './conda-packages.ts'
import { debianProgram } from './debian-packages.ts'
import { installed } from './installed.ts'
import { MissingTool, orSkip } from './missing-tool.ts'
import { withFolderLock } from './tool-cache.ts'

/** A folder with an empty cache. The test may change the environment. */
function scratch(t: TestContext): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'schedd-tools-'))
  const before = { ...process.env }
  t.after(() => {
    for (const name of Object.keys(process.env)) delete process.env[name]
    Object.assign(process.env, before)
    fs.rmSync(folder, { recursive: true })
  })
  process.env['SCHEDD_TOOL_CACHE'] = join(folder, 'cache')
  return folder
}

function write(path: string, text: string): string {
  fs.mkdirSync(dirname(path), { recursive: true, mode: 0o755 })
  fs.writeFileSync(path, text, { mode: 0o755 })
  return path
}

const printing = (text: string): string => `#!/bin/sh\necho ${text}\n`

test('only a missing tool skips a test, with its name in one line', async () => {
  const reasons: unknown[] = []
  const t = { skip: (reason?: string) => void reasons.push(reason) }
  assert.equal(await orSkip(t, Promise.reject(new MissingTool('a', 'no\n mirror\n'))), undefined)
  await assert.rejects(orSkip(t, Promise.reject(new Error('it crashed'))), /it crashed/)
  assert.deepEqual(reasons, ['needs a: no mirror'])
})

test('the first program on PATH that runs and is new enough is used', async (t) => {
  const folder = scratch(t)
  write(join(folder, 'old/served'), printing('v=2.9.9'))
  write(join(folder, 'broken/served'), `${printing('3.0')}exit 1\n`)
  const path = write(join(folder, 'new/served'), printing('v=2.11.0'))
  process.env['PATH'] = ['old', 'broken', 'new'].map((name) => join(folder, name)).join(':')
  assert.deepEqual(await debianProgram('served', { versionMin: '2.10' }), { path, env: {} })
  assert.equal(await condaProgram('served', { versionMin: '2.10' }), path)
})

test('the reason names the program, or micromamba; SCHEDD_FETCH=0 fetches nothing', async (t) => {
  const folder = scratch(t)
  Object.assign(process.env, { PATH: folder, SCHEDD_FETCH: '0' })
  const fromDebian = () => debianProgram('served', { package: 'server' })
  await assert.rejects(fromDebian, { message: 'needs served: not on PATH, and apt-get is missing' })
  await assert.rejects(condaProgram('served'), { message: /^needs micromamba: .*served/ })
  for (const name of ['apt-get', 'micromamba']) write(join(folder, name), printing(''))
  await assert.rejects(fromDebian, { message: /^needs served: .*SCHEDD_FETCH=0/ })
  await assert.rejects(condaProgram('served'), { message: /^needs served: .*SCHEDD_FETCH=0/ })
  assert.equal(fs.existsSync(join(folder, 'cache')), false)
})

test('two that fetch into one folder take turns', async (t) => {
  if (process.platform !== 'linux') return t.skip('only Linux has abstract sockets')
  const folder = scratch(t)
  const steps: string[] = []
  const work = async (): Promise<void> => {
    steps.push('begins')
    await fs.promises.stat(folder)
    steps.push('ends')
  }
  await Promise.all([withFolderLock(folder, work), withFolderLock(folder, work)])
  assert.deepEqual(steps, ['begins', 'ends', 'begins', 'ends'])
})

/** Builds the package that lies in `folder/name`, and returns its stanza for the index. */
function pack(folder: string, name: string, more = ''): string {
  const control = `Package: ${name}\nVersion: 1\nArchitecture: all\nDescription: test\n${more}`
  write(join(folder, name, 'DEBIAN/control'), control)
  const file = join(folder, `${name}.deb`)
  execFileSync('dpkg-deb', ['-Znone', '--nocheck', '-b', join(folder, name), file], {
    stdio: 'pipe',
  })
  const sum = hash('sha256', fs.readFileSync(file))
  return `${control}Filename: ./${name}.deb\nSize: ${fs.statSync(file).size}\nSHA256: ${sum}\n`
}

test('a program works that is a link into a package which the machine has', async (t) => {
  if ((await orSkip(t, installed('apt-get'))) === undefined) return
  const folder = scratch(t)
  write(join(folder, 'tools/usr/bin/real'), printing('served'))
  fs.symlinkSync('/usr/bin/real', join(folder, 'tools/usr/bin/absolute'))
  fs.mkdirSync(join(folder, 'server/usr/bin'), { recursive: true })
  fs.symlinkSync('absolute', join(folder, 'server/usr/bin/served'))
  // Stands for a folder of the machine, whose own links must stay as they are.
  const outside = join(folder, 'outside')
  fs.mkdirSync(outside)
  fs.symlinkSync('/usr/bin/real', join(outside, 'link'))
  fs.symlinkSync(outside, join(folder, 'server/usr/outside'))
  const tools = pack(folder, 'tools')
  write(join(folder, 'Packages'), `${tools}\n${pack(folder, 'server', 'Depends: tools\n')}`)
  const status = write(join(folder, 'status'), `${tools}Status: install ok installed\n`)
  write(join(folder, 'sources.list'), `deb [trusted=yes] copy:${folder} ./\n`)
  const config = `Dir::Etc "${folder}"; Dir::State::status "${status}";\n`
  // The mirror is this folder, so nothing is downloaded.
  Object.assign(process.env, {
    APT_CONFIG: write(join(folder, 'config'), config),
    SCHEDD_FETCH: '1',
  })

  const { path } = await debianProgram('served', { package: 'server' })
  assert.equal(execFileSync(path, { encoding: 'utf8' }), 'served\n')
  assert.equal(fs.readlinkSync(join(outside, 'link')), '/usr/bin/real')
})
