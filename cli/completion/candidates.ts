// What could be written next: commands, options, and their values.
// Owns: the choice among them.  Does not: have a list of commands: it is the tree itself.
//   Whatever a cluster's tasks are called, a shell is given nothing that it would run.

import type { Argument, Command, Option } from 'commander'
import { isRepeatable } from '../arguments.ts'
import { readConfiguration } from '../config-file.ts'
import { type GlobalFlags, type Settings, settingsOf } from '../settings.ts'
import { wordsOf } from './known-words.ts'
import { type Candidate, isLiveKind, liveIds, type LiveKind, type Wanted } from './live-ids.ts'
import { lineOf, type Place, placeOf } from './place.ts'

/** `files`: the shell knows those better. */
export type Candidates = 'files' | readonly Candidate[]

/** Bash takes a word as it is given, and makes a home folder of one that begins with "~". */
const harmless = /^[\w.:@%+,/-][\w.:~@%+,=/-]*$/
const aboutLengthMax = 80

/** `words` are those behind the program's name; the last one, maybe empty, is being written. */
export async function candidatesOf(
  program: Command,
  words: readonly string[],
): Promise<Candidates> {
  const place = asList(placeOf(program, words))
  const { option, kept, typed } = place
  const found = option === undefined ? await nextWords(place) : await valuesOf(place, option)
  if (found === 'files') return found
  return found
    .filter(({ text }) => text.startsWith(typed) && harmless.test(text))
    .map(({ text, about }) => ({ text: kept + text, about: inOneLine(about) }))
}

/** Descriptions are anybody's text: a line break would begin another candidate. */
const inOneLine = (about: string): string =>
  about
    .replace(/[\s\p{C}]+/gu, ' ')
    .trim()
    .slice(0, aboutLengthMax)

/** `--state failed,re`: what stands before the comma stays. */
function asList(place: Place): Place {
  const { option, kept, typed } = place
  if (option === undefined || !option.flags.endsWith('s>')) return place
  const from = typed.lastIndexOf(',') + 1
  return { ...place, kept: kept + typed.slice(0, from), typed: typed.slice(from) }
}

async function nextWords(place: Place): Promise<readonly Candidate[]> {
  const { command, operands, isPastOptions, typed } = place
  if (!isPastOptions && typed.startsWith('-')) return optionsOf(place)
  const below = operands.length > 0 ? [] : command.createHelp().visibleCommands(command)
  const commands = below.map((one) => ({ text: one.name(), about: one.description() }))
  const operand = operandOf(place)
  const found = operand === undefined ? [] : await operandsOf(place, operand)
  if (commands.length > 0 || operand !== undefined || isPastOptions) return [...commands, ...found]
  return optionsOf(place)
}

function optionsOf({ command, given }: Place): readonly Candidate[] {
  const help = command.createHelp()
  return lineOf(command)
    .toReversed()
    .flatMap((one) => help.visibleOptions(one))
    .filter((option) => !given.has(option) || isRepeatable(option))
    .map(({ long, short, description }) => ({ text: long ?? short ?? '', about: description }))
    .filter(({ text }, index, all) => all.findIndex((other) => other.text === text) === index)
}

function operandOf({ command, operands }: Place): Argument | undefined {
  const all = command.registeredArguments
  const last = all.at(-1)
  return all[operands.length] ?? (last?.variadic === true ? last : undefined)
}

/** Options that are about something of another group than their command's. */
const kindsOfOptions: Readonly<Record<string, LiveKind | 'context'>> = {
  '<queue>': 'queue',
  '<queues>': 'queue',
  '<node>': 'node',
  '<nodes>': 'node',
  '<secret>': 'secret',
  '--node <id>': 'node',
  '--task <id>': 'task',
  '--schedule <id>': 'schedule',
  '--calendar <id[=mode]>': 'calendar',
  '--credential <name>': 'credential',
  '-n, --namespace <name>': 'ns',
  '--context <name>': 'context',
}

async function valuesOf(place: Place, { flags }: Option): Promise<Candidates> {
  if (/<(?:file|paths?|directory)(?:\.{3})?>$/.test(flags)) return 'files'
  const kind = kindsOfOptions[flags] ?? kindsOfOptions[flags.replace(/^.* /, '')]
  if (kind === 'context') return await contexts()
  if (kind !== undefined) return await ask(place, kind, [])
  return wordsOf(place.path, flags).map(plain)
}

const plain = (text: string): Candidate => ({ text, about: '' })

const live = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'] as const

/** Of which tasks a command can be; those that are not named take any. */
const statesOfCommands: Readonly<Record<string, readonly ((typeof live)[number] | 'FAILED')[]>> = {
  cancel: live,
  run: live,
  reschedule: live,
  update: live,
  wait: live,
  retry: ['FAILED'],
}

async function operandsOf(place: Place, operand: Argument): Promise<readonly Candidate[]> {
  if (operand.argChoices !== undefined) return operand.argChoices.map(plain)
  const [group = ''] = place.path
  const verb = place.path.at(-1) ?? ''
  if (group === 'context') return await contexts()
  const isId = ['id', 'ids', 'queue'].includes(operand.name()) && verb !== 'create'
  if (!isId || !isLiveKind(group)) return []
  const states = (statesOfCommands[verb] ?? []).map((state) => `TASK_STATE_${state}` as const)
  const found = await ask(place, group, states)
  // A task may be called "--force".
  const isTaken = (id: string): boolean => place.isPastOptions || !id.startsWith('-')
  return found.filter(({ text }) => isTaken(text) && !place.operands.includes(text))
}

async function ask(
  place: Place,
  kind: LiveKind,
  states: Wanted['states'],
): Promise<readonly Candidate[]> {
  const settings = await settingsAt(place)
  return settings === undefined ? [] : await liveIds(settings, kind, { typed: place.typed, states })
}

/** Those that the command would have; undefined if it would refuse them. */
async function settingsAt({ given }: Place): Promise<Settings | undefined> {
  const flags = Object.fromEntries(
    [...given].map(([option, value]) => [option.attributeName(), value]),
  )
  const ofCommand = { headers: true, ...flags } satisfies GlobalFlags
  return await settingsOf({ optsWithGlobals: () => ofCommand }).catch(() => undefined)
}

async function contexts(): Promise<readonly Candidate[]> {
  const found = await readConfiguration().catch(() => ({ contexts: {} }))
  return Object.entries(found.contexts).map(([text, { endpoints = [] }]) => ({
    text,
    about: endpoints.join(),
  }))
}
