// Checks what `schedctl` loads before it runs a command. A failure means that every call of it,
// including `--help` and completion, has become slower. Import the library inside the command.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Command } from 'commander'
import { build } from 'esbuild'
import { FakeNode } from '#sdk/fake-node'
import { commandList } from './command-list.ts'
import { buildProgram, loadCommands, loadProgramFor } from './program.ts'
import { compileCache } from './testing/compile-cache.ts'
import { createProgram } from './whole-program.ts'

test('the command tree loads no library but commander', async () => {
  const { metafile } = await build({
    entryPoints: [join(import.meta.dirname, 'program.ts')],
    bundle: true,
    format: 'esm',
    platform: 'node',
    write: false,
    metafile: true,
    plugins: [
      {
        name: 'only the imports that load the commands',
        setup: (builder) =>
          builder.onResolve({ filter: /./ }, ({ kind, importer }) =>
            kind === 'dynamic-import' && !importer.endsWith('command-list.ts')
              ? { external: true }
              : undefined,
          ),
      },
    ],
  })
  const libraries = Object.keys(metafile.inputs).flatMap(
    (path) => /node_modules\/([^/]+)/.exec(path)?.[1] ?? [],
  )
  assert.deepEqual([...new Set(libraries)], ['commander'])
})

const listNames = ({ commands }: Command): string[] =>
  commands.flatMap((command) => [command.name(), ...command.aliases()])

test('each entry of the list names the commands that it adds', async () => {
  for (const entry of commandList) {
    const added = listNames(buildProgram(await loadCommands([entry])))
    assert.deepEqual(
      entry.names,
      added.filter((name) => name !== '__complete'),
    )
  }
})

test('the command is found behind global options, even if their values name other commands', async () => {
  for (const line of ['task get a', '-n job --output=json -v task', '--no-headers task job']) {
    assert.deepEqual(listNames(await loadProgramFor(line.split(' '))), ['task'], line)
  }
  for (const line of ['explain a', '-njob task', 'help task', '__complete task']) {
    const [task] = (await loadProgramFor(line.split(' '))).commands
    assert.ok(task && listNames(task).includes('explain'), line)
  }
})

test('--help lists every command, without the contents of the groups', async () => {
  const overview = await loadProgramFor(['--help'])
  assert.equal(overview.helpInformation(), createProgram().helpInformation())
  assert.deepEqual(overview.commands[0]?.commands, [])
})

test('task get loads no other commands, and of the SDK only the client', async (t) => {
  const node = await new FakeNode().start()
  t.after(() => node.stop())
  node.answers = { GetTask: { task: { taskId: 'a' } } }
  const main = join(import.meta.dirname, 'testing', 'loaded-modules-main.ts')
  const args = [main, '--endpoint', node.address, 'task', 'get', 'a']
  const env = { ...compileCache, SCHEDCTL_CONFIG: '/nonexistent', SCHEDD_TEST_BUNDLE: '' }
  const { stdout } = await promisify(execFile)(process.execPath, args, { env })
  const lastLine = stdout.trim().split('\n').at(-1) ?? ''
  const { urls, typeCount } = JSON.parse(lastLine) as { urls: string[]; typeCount: number }
  const files = urls
    .filter((url) => url.startsWith('file:') && !url.includes('/node_modules/'))
    .map((url) => relative(join(import.meta.dirname, '..'), fileURLToPath(url)))
  const unwanted = /^(engine|sdk\/(jobs|worker|outbox)|cli\/commands\/(schedule|queue|serve))/
  assert.deepEqual(
    files.filter((file) => unwanted.test(file)),
    [],
  )
  assert.ok(files.length <= 175, `it loads ${files.length} modules`)
  assert.ok(typeCount <= 60, `it reflects ${typeCount} types of the API`)
})
