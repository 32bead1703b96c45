// Checks that `man schedctl` has the same content as `--help`.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Command } from 'commander'
import { manualPage } from './package-manuals.ts'

test('a manual page has every command with its options, and no text becomes a request', () => {
  const program = new Command('tool').description('does things').option('-q, --quiet', '.quietly')
  program.command('task').command('get <id>').description("'one' of them").option('--all', 'a\\b')
  program.command('__complete', { hidden: true })
  const page = manualPage(program, { name: 'tool', section: 1 })
  assert.doesNotMatch(page, /__complete|\.SS help/)
  assert.match(page, /^\.TH TOOL 1 /)
  assert.match(page, /^\.B \\-q, \\-\\-quiet\n\\&\.quietly$/m)
  assert.match(page, /^\.SS task get \[options\] <id>\n\\&'one' of them\n\.TP\n.*all\na\\eb$/m)
})
