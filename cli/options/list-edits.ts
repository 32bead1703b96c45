// Options that add days or times to a stored list, or remove them from it. An update mask cannot
// name one entry of a list, so the command reads the resource and writes the whole list back.
//   LIST-1. That write carries the etag that was read, so it never undoes a concurrent change.

import type { OfferedField } from '#proto/fields'
import type { SchedulerError } from '#sdk'
import { spanToMs } from '../input/times.ts'
import { camelCase, snakeCase } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'
import { type OptionSpec, repeatable } from '../session/command.ts'
import { listClearedOptions } from './clear-option.ts'
import { chooseReader } from './table-options.ts'

/** A day of a calendar, a time, a date, a day of the year, or the number of a weekday. */
export type Entry = CalendarDay | NonNullable<Parameters<typeof spanToMs>[0]> | string | number

interface CalendarDay {
  readonly date: string
  readonly name: string
  readonly fromIcsUrl?: boolean
}

export interface ListEdit {
  readonly field: OfferedField
  /** The field's path in an update mask. */
  readonly path: string
  readonly added: readonly Entry[]
  readonly removed: readonly Entry[]
}

/** Returns the options of an update that edit lists, and says in the help which ones replace them. */
export function listEditOptions(fields: readonly OfferedField[]): Record<string, OptionSpec> {
  const options = fields.flatMap(({ addedBy, option, flag, help }) => {
    if (addedBy === undefined) return []
    const value = flag.slice(flag.indexOf(' <'))
    return [
      [flag, repeatable(`${help}; replaces the whole list`)],
      [`--${addedBy}${value}`, repeatable(`add ${help}`)],
      [`--remove-${option}${value.replace('[=name]', '')}`, repeatable(`remove ${help}`)],
    ] as const
  })
  return Object.fromEntries(options)
}

/** Parses the edits, and refuses those of a list that the command also replaces or clears. */
export function parseListEdits(
  fields: readonly OfferedField[],
  options: Readonly<Record<string, unknown>>,
): ListEdit[] {
  const cleared = listClearedOptions(options['clear'] as string | undefined)
  return fields.flatMap((field) => {
    const { addedBy, option } = field
    if (addedBy === undefined) return []
    const read = (name: string): Entry[] => {
      const texts = options[camelCase(name.replaceAll('-', '_'))] ?? []
      return chooseReader(field)(texts as never, `--${name}`) as Entry[]
    }
    const [added, removed] = [read(addedBy), read(`remove-${option}`)]
    if (added.length + removed.length === 0) return []
    if (cleared.includes(option) || read(option).length > 0) {
      throw new UsageError(
        `the list of --${option} is both replaced and edited`,
        'a command either gives a whole list, or adds and removes entries',
        'drop one of the two',
      )
    }
    return [{ field, path: snakeCase(field.path), added, removed }]
  })
}

/**
 * Returns the list after an edit. Removing an entry that is not there is refused, since it is
 * probably mistyped, unless the command repeats an earlier run that may have removed it.
 */
export function applyListEdit(
  stored: readonly Entry[],
  { field, added, removed }: ListEdit,
  isRepeat: boolean,
): Entry[] {
  // The days of a subscribed file are not the user's to edit, and the server adds them again.
  const own = stored.filter((entry) => !isDay(entry) || entry.fromIcsUrl !== true)
  const entries = new Map(own.map((entry) => [formatEntry(entry), entry]))
  for (const name of new Set(removed.map(formatEntry))) {
    if (entries.delete(name) || isRepeat) continue
    const isImported = stored.some((entry) => formatEntry(entry) === name)
    throw new UsageError(
      `--remove-${field.option}: ${name} ${isImported ? 'is imported' : 'is not in the list'}`,
      isImported ? 'it comes from the subscribed file' : 'nothing was changed',
      isImported ? 'leave its event out with --ics-except' : '"get" shows the entries',
    )
  }
  for (const entry of added) {
    const keepsName = isDay(entry) && entry.name === '' && entries.has(entry.date)
    if (!keepsName) entries.set(formatEntry(entry), entry)
  }
  return [...entries.values()]
}

const isDay = (entry: Entry): entry is CalendarDay => typeof entry === 'object' && 'date' in entry

/** Two entries are the same if their texts are. */
function formatEntry(entry: Entry): string {
  if (typeof entry !== 'object') return String(entry)
  return isDay(entry) ? entry.date : new Date(spanToMs(entry)).toISOString()
}

const triesMax = 10

/**
 * Runs a read and the write that depends on it, and starts over if another write came in between
 * (LIST-1). A user who gives `--etag` wants to learn of that write instead.
 */
export async function retryLostRaces<Result>(
  { etag }: { readonly etag?: unknown },
  readAndWrite: () => Promise<Result>,
): Promise<Result> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await readAndWrite()
    } catch (error) {
      const isLost = (error as Partial<SchedulerError>).code === 'VERSION_MISMATCH'
      if (!isLost || etag !== undefined || tries === triesMax) throw error
    }
  }
}
