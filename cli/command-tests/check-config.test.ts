// Tests the command that checks a node's configuration. A failure means that an operator discovers
// a bad configuration only when the node fails to restart.
// Run: slow

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parse } from 'yaml'
import { loadConfig } from '#engine'
import { compileCache } from '../testing/compile-cache.ts'

const folder = mkdtempSync(join(tmpdir(), 'schedd-check-'))
after(() => rmSync(folder, { recursive: true }))
const file = join(folder, 'schedd.yaml')
const manual = readFileSync(
  join(import.meta.dirname, '../../docs/reference/configuration.md'),
  'utf8',
)
const smallest = /```yaml\n(.*?)```/s.exec(manual)?.[1] ?? ''

function check(text: string, env: Record<string, string> = {}) {
  writeFileSync(file, text)
  const args = [join(import.meta.dirname, '../main.ts'), 'serve', '--check-config', '-c', file]
  return spawnSync(process.execPath, args, {
    cwd: folder,
    env: { ...compileCache, ...env },
    encoding: 'utf8',
  })
}

test('it prints what is in force and where it is from, and creates nothing', () => {
  const env = { SCHEDD_LOG_LEVEL: 'debug', OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:1' }
  const { status, stdout, stderr } = check(smallest, env)
  assert.deepEqual([status, stderr], [0, `${file} is valid\n`])
  assert.deepEqual(parse(stdout), { ...loadConfig(file, env) })
  const lines = ['replicationFactor: 1', 'shards: 16 # default', 'level: debug # SCHEDD_LOG_LEVEL']
  for (const line of lines) assert.ok(stdout.includes(`  ${line}\n`), `${line} in ${stdout}`)
  assert.match(stdout, /OTEL_\* variables: spans go to http:..127.0.0.1:1.v1.traces/)
  assert.equal(existsSync(join(folder, 'data')), false)
})

test('it reports all unusable files at once, and warns of a key that all can read', () => {
  writeFileSync(join(folder, 'short.key'), 'short', { mode: 0o644 })
  const { status, stderr } = check(`${smallest.replace('./data', 'short.key/data')}
tls: { certificateFile: no.pem, keyFile: no.key, authorityFile: no-ca.pem }
access: { rootKeyFile: short.key, tokens: { issuer: i, audience: a, keysFile: no.json } }
secrets: { keyFile: no-secrets.key }`)
  assert.equal(status, 78)
  const expected = [/no.*\.pem/, /rootKeyFile: must hold at least 32/, /no.json/, /no-secrets.key/]
  for (const text of expected) assert.match(stderr, new RegExp(`^error: .*${text.source}`, 'm'))
  assert.match(stderr, /^warning: everybody on this machine can read a key; file: short.key/m)
  assert.match(stderr, /^warning: node.dataDirectory: .*short.key is not a directory/m)
})

test('it refuses a misspelt setting, and prints no secret', () => {
  const wrong = check(`${smallest}webhook: { concurency: 5 }`)
  assert.deepEqual([wrong.status, wrong.stdout], [78, ''])
  assert.match(wrong.stderr, /webhook: there is no setting concurency/)
  const second = '    - { id: 2, client: 127.0.0.1:1, peer: 127.0.0.1:2, admin: 127.0.0.1:3 }'
  const { stdout } = check(`${smallest.replace('./data', './data, joinToken: s3cret')}${second}`)
  assert.match(stdout, /joinToken: \(hidden\)/)
})
