// Guards every command against scripting mistakes: an empty value, an option given twice, or the
// next option taken as a value. An unset shell variable expands to an empty string, and an empty
// filter would match everything. Also accepts ids in the form that `-o name` prints.

import type { Argument, Command, Option } from 'commander'
import { UsageError } from '../process/failure.ts'

/** The parser that marks an option as repeatable. */
export const collect = (value: string, before: readonly string[] = []): string[] => [
  ...before,
  value,
]

/** The parser that marks an option as accepting an empty value. */
export const orEmpty = (value: string): string => value

/**
 * The repeatable options. `guardOption` replaces the parser that marks them, so it records them
 * here.
 */
const repeatable = new WeakSet<Option>()

export const isRepeatable = (option: Option): boolean => repeatable.has(option)

/** Call after all commands have been registered. */
export function guardArguments(program: Command): void {
  const rawArgs = (): readonly string[] => (program as { rawArgs?: string[] }).rawArgs ?? []
  const guard = (command: Command): void => {
    for (const option of command.options) {
      if (option.required || option.optional) guardOption(command, option, rawArgs)
    }
    const group = command.parent?.name() ?? ''
    for (const argument of command.registeredArguments) {
      if (!isHidden(command)) guardArgument(argument, findNamePrefix(group, argument.name()))
    }
    for (const one of command.commands) guard(one)
  }
  guard(program)
}

/** Whether this is the command for shell completion, which must accept empty arguments. */
const isHidden = (command: Command): boolean => command.name().startsWith('__')

/** Matches an argument that looks like an option. Text with a space before any "=" does not. */
const optionShape = /^(?:-[A-Za-z]|--(?:[A-Za-z][\w-]*(?:=.*)?)?)$/s

function guardOption(command: Command, option: Option, rawArgs: () => readonly string[]): void {
  const { parseArg } = option as { parseArg?: unknown }
  const name = option.long ?? option.flags
  const isMany = parseArg === collect || option.variadic
  if (isMany) repeatable.add(option)
  option.argParser((value: string, previous: unknown): unknown => {
    const isJoined = [option.short, ...longNames(option)].some((flag) =>
      rawArgs().includes(`${flag ?? ''}=${value}`),
    )
    if (optionShape.test(value) && !isJoined) throw missingValueError(name, value)
    if (isMany) {
      if (value.trim() === '') throw emptyValueError(command, name)
      return collect(value, previous as readonly string[] | undefined)
    }
    if (command.getOptionValueSource(option.attributeName()) === 'cli') {
      throw repeatedOptionError(option, [previous, value])
    }
    if (value.trim() === '' && parseArg !== orEmpty) throw emptyValueError(command, name)
    return value
  })
}

/** Lists the long names of an option. Some have two, such as `--tz, --time-zone`. */
const longNames = ({ flags }: Option): string[] => flags.match(/--[\w-]+/g) ?? []

function missingValueError(name: string, value: string): UsageError {
  return new UsageError(
    `${name} has no value`,
    `"${value}" follows it, which is an option`,
    `give it a value; if that is the value, write ${name}=${value}`,
  )
}

function emptyValueError(command: Command, name: string): UsageError {
  const hasAll = command.options.some(({ long }) => long === '--all')
  return new UsageError(
    `${name} is empty`,
    'a shell variable may be unset; an empty value does not mean everything',
    `give it a value, or leave it out${hasAll ? '; --all means all' : ''}`,
  )
}

function repeatedOptionError({ long, flags }: Option, values: readonly unknown[]): UsageError {
  const isList = /<\w+s>$/.test(flags)
  return new UsageError(
    `${long ?? flags} is given twice`,
    `it would be either ${values.map((value) => JSON.stringify(value)).join(' or ')}`,
    isList ? 'give it once, with its values joined by commas' : 'give it once',
  )
}

// ------------------------------------------------------------------------------------ arguments

/** Command groups whose resources have another name in `-o name`. */
const kindsOfGroups: Readonly<Record<string, string>> = {
  dlq: 'task',
  group: 'task',
  ns: 'namespace',
  op: 'operation',
}

/**
 * Returns the kind of resource that an argument names, such as the "task" in `task/abc`. `-o name`
 * prints that prefix, and the argument's parser strips it.
 */
function findNamePrefix(group: string, argument: string): string | undefined {
  if (argument === 'queue') return 'queue'
  const isOfGroup = ['id', 'ids', 'name', 'url', 'host'].includes(argument)
  if (!isOfGroup) return undefined
  return argument === 'host' ? 'host' : (kindsOfGroups[group] ?? group)
}

function guardArgument(argument: Argument, kind: string | undefined): void {
  const { variadic, parseArg, argChoices } = argument
  const read = (value: string): string => {
    if (value.trim() === '') {
      throw new UsageError(
        `<${argument.name()}> is empty`,
        'a shell variable may be unset',
        'give it a value',
      )
    }
    const [, before, id = ''] = /^([a-z]+)\/(.+)$/s.exec(value) ?? []
    return before === kind && kind !== undefined ? id : value
  }
  argument.argParser((value: string, previous: unknown): unknown => {
    if (variadic) return collect(read(value), previous as string[] | undefined)
    // An argument with choices has its own parser.
    return argChoices === undefined || parseArg === undefined
      ? read(value)
      : parseArg(read(value), undefined)
  })
}
