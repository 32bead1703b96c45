// Tests every option with the mistakes that scripts make: an empty value, a repeated option, and
// the next option in place of a value. A failure means that `task cancel --queue "$Q"` could cancel
// all tasks when Q is unset.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Command, CommanderError, type Option } from 'commander'
import { isRepeatable } from '../input/argument-guards.ts'
import { createProgram } from '../whole-program.ts'
import { UsageError } from '../process/failure.ts'

interface Place {
  readonly path: readonly string[]
  readonly command: Command
  readonly option: Option
}

/** Returns the options of all commands that take a value. */
function valueOptions(): readonly Place[] {
  const found: Place[] = []
  const visit = (command: Command, path: readonly string[]): void => {
    for (const option of command.options) {
      if (option.required || option.optional) found.push({ path, command, option })
    }
    for (const one of command.commands) visit(one, [...path, one.name()])
  }
  visit(createProgram(), [])
  return found
}

/** A copy of the program whose commands do nothing and print nothing. */
const disarmed = createProgram()
const disarm = (command: Command): void => {
  command.configureOutput({ writeErr: () => undefined, outputError: () => undefined })
  if (command.commands.length === 0) command.action(() => undefined)
  for (const one of command.commands) disarm(one)
}
disarm(disarmed)

/** Returns 'run' if the arguments are accepted, and otherwise the error. */
async function outcomeOf(args: readonly string[]): Promise<string> {
  try {
    await disarmed.parseAsync([...args], { from: 'user' })
    return 'run'
  } catch (error) {
    if (error instanceof UsageError) return error.message
    if (error instanceof CommanderError) return error.code
    throw error
  }
}

/** Builds a command line around the given option. A global option is placed before `version`. */
function lineOf({ path, command }: Place, given: readonly string[]): string[] {
  if (path.length === 0) return [...given, 'version']
  const operands = command.registeredArguments.filter(({ required }) => required).map(() => '1')
  return [...path, ...operands, ...given]
}

const places = valueOptions()
const nameOf = ({ option }: Place): string => option.long ?? option.flags

test('an empty value is refused everywhere but where it clears or is a text', async () => {
  // If you add an option to this list, document what its empty value means.
  const taken = new Set<string>()
  for (const place of places) {
    const outcome = await outcomeOf(lineOf(place, [nameOf(place), '']))
    const line = `${place.path.join(' ')} ${nameOf(place)}`
    // An error about another, missing option means that this option was accepted.
    if (outcome === 'run' || outcome === 'commander.missingMandatoryOptionValue') {
      taken.add(place.path.at(-1) === 'update' ? `update ${nameOf(place)}` : nameOf(place))
    } else assert.match(outcome, /is empty$/, line)
  }
  assert.deepEqual([...taken].sort(), [
    '--data',
    '--description',
    '--result',
    'update --ca',
    'update --concurrency-key',
    'update --content-type',
    'update --credential',
    'update --data',
    'update --description',
    'update --events-url',
    'update --ics-url',
    'update --queue',
    'update --sign-with',
    'update --signing-secret',
    'update --username',
  ])
})

test('a second value is refused, or both count', async () => {
  for (const place of places) {
    const name = nameOf(place)
    const outcome = await outcomeOf(lineOf(place, [name, 'a', name, 'b']))
    const line = `${place.path.join(' ')} ${name}`
    if (isRepeatable(place.option)) assert.match(outcome, /^run$|missingMandatory/, line)
    else assert.match(outcome, /is given twice$/, line)
  }
})

test('no option takes the next one for its value, unless it is joined to it', async () => {
  for (const place of places) {
    const line = `${place.path.join(' ')} ${nameOf(place)}`
    for (const next of ['--dry-run', '--all', '-A', '--']) {
      const outcome = await outcomeOf(lineOf(place, [nameOf(place), next]))
      // An option with an optional value does not consume the next option.
      if (!place.option.required) assert.match(outcome, /^run$|unknownOption/, line)
      else assert.match(outcome, /has no value$|optionMissingArgument/, `${line} ${next}`)
    }
    const joined = await outcomeOf(lineOf(place, [`${nameOf(place)}=--dry-run`]))
    assert.match(joined, /^run$|missingMandatory/, line)
  }
})

test('an argument is not empty, and may be as "-o name" prints it', async () => {
  assert.equal(await outcomeOf(['task', 'cancel', 'a', '']), '<ids> is empty')
  assert.equal(await outcomeOf(['queue', 'purge', ' ']), '<id> is empty')
  const read: unknown[] = []
  const program = createProgram()
  const group = program.commands.find((one) => one.name() === 'dlq')
  group?.commands
    .find((one) => one.name() === 'redrive')
    ?.action((ids: readonly string[]) => void read.push(...ids))
  await program.parseAsync(['dlq', 'redrive', 'task/a', 'b', 'queue/c'], { from: 'user' })
  assert.deepEqual(read, ['a', 'b', 'queue/c'])
})
