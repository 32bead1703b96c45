// Tests exporting the .proto files. A failure means that `schedctl proto export` changes the API on
// the wire, or destroys a user's file. test-cluster/interfaces/languages compiles what it writes.
// Run: slow

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const schedctl = setUpSchedctl()
const root = join(import.meta.dirname, '..', '..')

const exportTo = (directory: string, ...options: string[]) =>
  schedctl.run(['proto', 'export', '--directory', directory, ...options])

type Descriptor = Readonly<Record<string, unknown>>

/** The files of sched.v1, as buf compiles them. */
function compiled(folder: string): Descriptor[] {
  const buf = join(root, 'node_modules/.bin/buf')
  const args = [buf, 'build', folder, '--exclude-source-info', '-o', '-#format=json']
  const json = execFileSync(process.execPath, args, { encoding: 'utf8', maxBuffer: 1 << 26 })
  const { file } = JSON.parse(json) as { readonly file: readonly Descriptor[] }
  return file.filter((each) => each['package'] === 'sched.v1')
}

test('the files have the options, and the definitions of the sources', async () => {
  const directory = join(schedctl.home, 'options')
  const names = ['--java-package', 'com.example.s', '--csharp-namespace', 'Example.S']
  const ran = await exportTo(directory, '--go-module', 'example.com/app/v2', ...names)
  assert.equal(ran.code, 0, ran.stderr)
  const files = compiled(directory)
  for (const { name, options } of files) {
    assert.match(String(name), /^schedd_api\/v1\/\w+\.proto$/)
    assert.deepEqual(options, {
      goPackage: 'example.com/app/v2/schedv1',
      javaPackage: 'com.example.s',
      javaMultipleFiles: true,
      csharpNamespace: 'Example.S',
    })
  }
  const definitions = (all: Descriptor[]) =>
    all.map(({ messageType, enumType, service }) => ({ messageType, enumType, service }))
  assert.ok(files.length > 20)
  assert.deepEqual(definitions(files), definitions(compiled(root)))
  assert.deepEqual(schedctl.node.calls, [])
})

test("another export replaces its own files, and keeps the user's copy of Google's", async () => {
  const directory = join(schedctl.home, 'again')
  const own = join(directory, 'google/api/http.proto')
  mkdirSync(join(own, '..'), { recursive: true })
  writeFileSync(own, '// mine')
  await exportTo(directory)
  const { stderr } = await exportTo(directory, '--java-package', 'second')
  assert.equal(stderr, `kept your own ${own}\n`)
  assert.equal(readFileSync(own, 'utf8'), '// mine')
  const task = readFileSync(join(directory, 'schedd_api/v1/task.proto'), 'utf8')
  assert.deepEqual(task.match(/java_package.*/g), ['java_package = "second";'])
})

test('a name that would break the files is refused before anything is written', async () => {
  const directory = join(schedctl.home, 'refused')
  const wrong = [
    ['--go-module', 'https://example.com/app'],
    ['--java-package', 'com.my-shop'],
    ['--csharp-namespace', 'A"; option x = "'],
  ] as const
  for (const [option, value] of wrong) {
    const { code, stderr } = await exportTo(directory, option, value)
    assert.equal(code, 2)
    assert.match(stderr, new RegExp(`${option}: .* is not a valid name.*write it like`, 's'))
  }
  assert.ok(!existsSync(directory))
})
