// Checks, with real processes, that a node re-executes itself once with its malloc settings, and
// keeps any that the operator has set.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'

const module = pathToFileURL(join(import.meta.dirname, 'malloc-tuning.ts')).href
const script = `
  import { restartWithTunedMalloc } from ${JSON.stringify(module)}
  console.log('begins')
  restartWithTunedMalloc()
  console.log(process.env.GLIBC_TUNABLES, process.argv.slice(1).join(' '), process.env.OTHER)
`

function run(env: NodeJS.ProcessEnv): string[] {
  const { GLIBC_TUNABLES: _, ...others } = process.env
  const args = ['--input-type=module', '-e', script, 'serve', '--config', 'a b']
  const ran = spawnSync(process.execPath, args, {
    env: { ...others, OTHER: 'kept', ...env },
    encoding: 'utf8',
  })
  assert.equal(ran.status, 0, ran.stderr)
  assert.equal(ran.stderr, '')
  return ran.stdout.trim().split('\n')
}

test('the process re-executes with the tunables and its arguments', () => {
  const arenas = Math.ceil(availableParallelism() / 2)
  const settings = `glibc.malloc.hugetlb=1:glibc.malloc.arena_max=${arenas}`
  assert.deepEqual(run({}), ['begins', 'begins', `${settings} serve --config a b kept`])
})

test('settings of the operator stay, and nothing begins twice', () => {
  for (const own of ['', 'glibc.malloc.arena_max=4']) {
    assert.deepEqual(run({ GLIBC_TUNABLES: own }), ['begins', `${own} serve --config a b kept`])
  }
})
