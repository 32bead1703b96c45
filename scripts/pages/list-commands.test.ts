// Tests the examples in schedctl's reference. A failure means that a reader copies an example from
// the reference, and schedctl refuses it.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createProgram } from '../../cli/whole-program.ts'
import { buildCommandExample, formatCommandPath } from './command-examples.ts'
import { listLeafCommands } from './list-commands.ts'

/** The words that a shell passes on, up to a pipe or a redirection. */
function wordsOf(line: string): string[] {
  const words = line.match(/"[^"]*"|'[^']*'|\S+/g) ?? []
  const end = words.findIndex((word) => /^(?:[|<>]|&&)$/.test(word))
  return words
    .slice(0, end === -1 ? undefined : end)
    .map((word) => word.replace(/^["']|["']$/g, ''))
}

test('every example is accepted by the parser of its command', async () => {
  const commands = listLeafCommands(createProgram())
  assert.ok(commands.length > 100)
  for (const command of commands) {
    const example = buildCommandExample(command)
    const program = createProgram()
    let reached = ''
    for (const leaf of listLeafCommands(program)) {
      leaf.action(() => {
        reached = formatCommandPath(leaf)
      })
    }
    await assert.doesNotReject(program.parseAsync(wordsOf(example), { from: 'user' }), example)
    assert.equal(reached, formatCommandPath(command), example)
  }
})
