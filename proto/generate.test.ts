// Tests the automatic generation of code from the schema. A failure means that a fresh clone does
// not start, or runs with the schema of another commit.
// Run: slow

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { installed, orSkip } from '#test-tools'

test('bin/* generate without dev dependencies, and again only after a change', async (t) => {
  const tools = ['dirname', 'readlink', 'find', 'touch'].map((name) => installed(name))
  if ((await orSkip(t, Promise.all(tools))) === undefined) return
  const source = dirname(import.meta.dirname)
  const root = fs.mkdtempSync(join(tmpdir(), 'schedd-clone-'))
  t.after(() => fs.rmSync(root, { recursive: true }))
  const needed = ['bin', 'package*.json', 'proto/{sched,google,*.ts}']
  for (const path of fs.globSync(needed, { cwd: source })) {
    fs.cpSync(join(source, path), join(root, path), { recursive: true })
  }
  fs.mkdirSync(join(root, 'node_modules'))
  for (const path of ['@grpc', 'grpc-health-check', 'protobufjs'].map(
    (name) => `node_modules/${name}`,
  )) {
    fs.symlinkSync(join(source, path), join(root, path))
  }
  fs.mkdirSync(join(root, 'cli'))
  fs.writeFileSync(join(root, 'cli/main.ts'), '')
  const run = (name: string) => promisify(execFile)(join(root, 'bin', name))
  const schema = join(root, 'proto/gen/schema.json')
  const proto = join(root, 'proto/sched/v1/task.proto')
  const original = fs.readFileSync(proto)

  fs.appendFileSync(proto, 'message Extra {}\n')
  await Promise.all([run('schedd'), run('schedctl')])
  assert.match(fs.readFileSync(schema, 'utf8'), /"Extra"/)
  assert.match(fs.readFileSync(join(root, 'proto/gen/files.json'), 'utf8'), /"sched.v1.Extra"/)

  const { mtimeMs } = fs.statSync(schema)
  fs.writeFileSync(proto, fs.readFileSync(proto))
  await run('schedctl')
  assert.equal(fs.statSync(schema).mtimeMs, mtimeMs)

  fs.writeFileSync(proto, original)
  await run('schedd')
  assert.doesNotMatch(fs.readFileSync(schema, 'utf8'), /"Extra"/)
  assert.doesNotMatch(fs.readFileSync(join(root, 'proto/gen/types.ts'), 'utf8'), /\bExtra\b/)
})
