// A failure means that a node without file descriptors cannot say what is wrong with it.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import test from 'node:test'

test('a process without file descriptors says so', { skip: process.platform !== 'linux' }, () => {
  const program = `
    import { closeSync, openSync } from 'node:fs'
    import { measureResidentMemory } from '${import.meta.resolve('./resident-memory.ts')}'
    const files = []
    try { for (;;) files.push(openSync('/dev/null')) } catch {}
    const { warning } = measureResidentMemory()
    for (const file of files) closeSync(file)
    console.log(warning)`
  const limited = ['-c', 'ulimit -n 128; exec "$@"', 'sh', process.execPath]
  const output = execFileSync('/bin/sh', [...limited, '--input-type=module', '-e', program])
  assert.match(String(output), /no file descriptors/)
})
