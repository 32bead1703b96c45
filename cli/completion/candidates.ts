// Finds shell completion candidates: commands, options and their values, taken from the command
// tree. Ids come from the cluster and are untrusted, so candidates that a shell could expand or
// execute are dropped.

import type { Argument, Command, Option } from 'commander'
import type { TaskState } from '#sdk'
import { isRepeatable } from '../input/argument-guards.ts'
import { readConfiguration } from '../settings/config-file.ts'
import { type GlobalFlags, type Settings, resolveSettings } from '../settings/settings.ts'
import { cancellableStates, liveStates } from '../options/task-filter.ts'
import { listCommandChain, type Cursor, locateCursor } from './cursor.ts'
import { findKnownWords } from './known-words.ts'
import {
  type Candidate,
  isLiveKind,
  fetchLiveIds,
  type LiveKind,
  type IdQuery,
} from './live-ids.ts'

/** The value 'files' asks the shell to complete file names itself. */
export type Candidates = 'files' | readonly Candidate[]

/**
 * Matches the words that are safe to offer. Bash inserts a word without quoting it, and expands a
 * leading "~" to a home directory.
 */
const shellSafeWord = /^[\w.:@%+,/-][\w.:~@%+,=/-]*$/
const aboutLengthMax = 80

/** `words` follow the program name; the last one, possibly empty, is being typed. */
export async function findCandidates(
  program: Command,
  words: readonly string[],
): Promise<Candidates> {
  const cursor = narrowToLastListItem(locateCursor(program, words))
  const { option, prefix, typed } = cursor
  const found =
    option === undefined
      ? await completeNextWord(cursor)
      : await completeOptionValue(cursor, option)
  if (found === 'files') return found
  return found
    .filter(({ text }) => text.startsWith(typed) && shellSafeWord.test(text))
    .map(({ text, about }) => ({ text: prefix + text, about: toSingleLine(about) }))
}

/** Descriptions are untrusted: a line break would start another candidate. */
const toSingleLine = (about: string): string =>
  about
    .replace(/[\s\p{C}]+/gu, ' ')
    .trim()
    .slice(0, aboutLengthMax)

/**
 * Adjusts the cursor for options that take a list. In `--state failed,re`, only the part after the
 * last comma is completed.
 */
function narrowToLastListItem(cursor: Cursor): Cursor {
  const { option, prefix, typed } = cursor
  if (option === undefined || !option.flags.endsWith('s>')) return cursor
  const from = typed.lastIndexOf(',') + 1
  return { ...cursor, prefix: prefix + typed.slice(0, from), typed: typed.slice(from) }
}

async function completeNextWord(cursor: Cursor): Promise<readonly Candidate[]> {
  const { command, operands, isPastOptions, typed } = cursor
  if (!isPastOptions && typed.startsWith('-')) return completeOptions(cursor)
  const below = operands.length > 0 ? [] : command.createHelp().visibleCommands(command)
  const commands = below.map((one) => ({ text: one.name(), about: one.description() }))
  const operand = findCurrentOperand(cursor)
  const found = operand === undefined ? [] : await completeOperand(cursor, operand)
  if (commands.length > 0 || operand !== undefined || isPastOptions) return [...commands, ...found]
  return completeOptions(cursor)
}

function completeOptions({ command, given }: Cursor): readonly Candidate[] {
  const help = command.createHelp()
  return listCommandChain(command)
    .toReversed()
    .flatMap((one) => help.visibleOptions(one))
    .filter((option) => !given.has(option) || isRepeatable(option))
    .map(({ long, short, description }) => ({ text: long ?? short ?? '', about: description }))
    .filter(({ text }, index, all) => all.findIndex((other) => other.text === text) === index)
}

function findCurrentOperand({ command, operands }: Cursor): Argument | undefined {
  const all = command.registeredArguments
  const last = all.at(-1)
  return all[operands.length] ?? (last?.variadic === true ? last : undefined)
}

/** Options that name a resource of another command group. */
const kindsOfOptions: Readonly<Record<string, LiveKind | 'context'>> = {
  '<queue>': 'queue',
  '<queues>': 'queue',
  '<node>': 'node',
  '<nodes>': 'node',
  '<secret>': 'secret',
  '--node <id>': 'node',
  '--task <id>': 'task',
  '--parent <id>': 'task',
  '--schedule <id>': 'schedule',
  '--calendar <id[=mode]>': 'calendar',
  '--credential <name>': 'credential',
  '--channel <name>': 'channel',
  '-n, --namespace <name>': 'ns',
  '--context <name>': 'context',
}

async function completeOptionValue(cursor: Cursor, { flags }: Option): Promise<Candidates> {
  if (/<(?:file|paths?|directory)(?:\.{3})?>$/.test(flags)) return 'files'
  const kind = kindsOfOptions[flags] ?? kindsOfOptions[flags.replace(/^.* /, '')]
  if (kind === 'context') return await contexts()
  if (kind !== undefined) return await lookUp(cursor, kind, [])
  return findKnownWords(cursor.path, flags).map(toCandidate)
}

const toCandidate = (text: string): Candidate => ({ text, about: '' })

/** The task states that a command applies to; other commands accept any. */
const statesOfCommands: Readonly<Record<string, readonly TaskState[]>> = {
  cancel: cancellableStates,
  run: liveStates,
  reschedule: liveStates,
  update: liveStates,
  wait: liveStates,
  retry: ['FAILED'],
}

async function completeOperand(cursor: Cursor, operand: Argument): Promise<readonly Candidate[]> {
  if (operand.argChoices !== undefined) return operand.argChoices.map(toCandidate)
  const [group = ''] = cursor.path
  const verb = cursor.path.at(-1) ?? ''
  if (group === 'context') return await contexts()
  const isId = ['id', 'ids', 'queue'].includes(operand.name()) && verb !== 'create'
  if (isId && group === 'group')
    return await completeOperand({ ...cursor, path: ['task'] }, operand)
  if (!isId || !isLiveKind(group)) return []
  const states = (statesOfCommands[verb] ?? []).map((state) => `TASK_STATE_${state}` as const)
  const found = await lookUp(cursor, group, states)
  // A task may have an id such as "--force", which would be read as an option unless it follows
  // `--`.
  const isTaken = (id: string): boolean => cursor.isPastOptions || !id.startsWith('-')
  return found.filter(({ text }) => isTaken(text) && !cursor.operands.includes(text))
}

async function lookUp(
  cursor: Cursor,
  kind: LiveKind,
  states: IdQuery['states'],
): Promise<readonly Candidate[]> {
  const settings = await resolveSettingsAtCursor(cursor)
  return settings === undefined
    ? []
    : await fetchLiveIds(settings, kind, { typed: cursor.typed, states })
}

/** The settings that the command would run with; undefined if they are invalid. */
async function resolveSettingsAtCursor({ given }: Cursor): Promise<Settings | undefined> {
  const flags = Object.fromEntries(
    [...given].map(([option, value]) => [option.attributeName(), value]),
  )
  const ofCommand = { headers: true, ...flags } satisfies GlobalFlags
  return await resolveSettings({ optsWithGlobals: () => ofCommand }).catch(() => undefined)
}

async function contexts(): Promise<readonly Candidate[]> {
  const found = await readConfiguration().catch(() => ({ contexts: {} }))
  return Object.entries(found.contexts).map(([text, { endpoints = [] }]) => ({
    text,
    about: endpoints.join(),
  }))
}
