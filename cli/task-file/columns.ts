// Decides what each column means in the file of `schedctl task create --file`: an option of the
// command, or a part of the payload. row-task.ts parses the values.

import { Option } from 'commander'
import { listFields, offeredFields } from '#proto/fields'
import { UsageError } from '../process/failure.ts'
import { parseCommaList, parseOptionalName } from '../input/values.ts'
import { type Cells, isUnnamed } from './rows.ts'

/** A mistake in the header or in the command's options. It ends the run, instead of one row. */
export class WholeFileError extends UsageError {}

export interface OptionColumn {
  readonly type: 'option'
  /** The option's name on the command line, such as `--max-attempts`. */
  readonly option: string
  /** The option's key among the parsed options, such as `maxAttempts`. */
  readonly key: string
  readonly path: string
  readonly shape: 'text' | 'flag' | 'list' | 'map'
  readonly isNumber?: boolean
  /** The column `label.team` holds the entry `team` of its map. */
  readonly entry?: string
}

const valueTypes = ['text', 'number', 'boolean', 'json'] as const
export type ValueType = (typeof valueTypes)[number]

interface PayloadColumn {
  readonly type: 'payload'
  readonly name: string
  readonly as: ValueType
}

export type Column =
  | OptionColumn
  | PayloadColumn
  /** A nested JSON object, such as `retryPolicy`, whose members are treated as columns. */
  | { readonly type: 'group' }
  /** A column that the command handles itself, such as `name` for `group add`. */
  | { readonly type: 'own'; readonly option: string }
  | { readonly type: 'ignored' }

export interface ColumnOptions {
  readonly atColumns?: string
  readonly payloadColumns?: string
  readonly otherColumns?: string
}

/** Normalizes a name, so that `Max Attempts`, `max_attempts` and `--max-attempts` are equal. */
export const normalizeColumnName = (name: string): string =>
  name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '')

const isSameName = (a: string, b: string): boolean =>
  normalizeColumnName(a) === normalizeColumnName(b)

/**
 * Lists the accepted names for a field path. `target.webhook.url` may be written as `webhook.url`.
 */
const spellings = (path: string): string[] =>
  [path, path.replace(/^target\./, '')].map(normalizeColumnName)

function defineOptionColumn(flags: string, path: string, shape?: 'list' | 'map'): OptionColumn {
  const option = new Option(flags)
  return {
    type: 'option',
    option: option.long ?? flags,
    key: option.attributeName(),
    path,
    shape: shape ?? (option.isBoolean() ? 'flag' : 'text'),
  }
}

export const optionColumns: readonly OptionColumn[] = [
  defineOptionColumn('--id <id>', 'taskId'),
  defineOptionColumn('--at <time>', 'scheduleTime'),
  defineOptionColumn('--in <duration>', 'delay'),
  defineOptionColumn('--on-success <url>', 'onSuccess'),
  defineOptionColumn('--on-failure <url>', 'onFailure'),
  defineOptionColumn('--callback-queue <queue>', 'callbackQueue'),
  ...offeredFields('Task').map(({ flag, path, type, isList }) => ({
    ...defineOptionColumn(flag, path, type === 'map' ? 'map' : isList && 'list'),
    isNumber: /^(double|u?int)/.test(type),
  })),
]

const aliases: Readonly<Record<string, readonly string[]>> = {
  '--worker': ['handler', 'worker.handler', 'target.worker.handler'],
  '--data': ['payloadText'],
  '--url': ['webhook'],
  '--header': ['headers'],
}

const byName = new Map(
  optionColumns.flatMap((column) => {
    // "queue" is the task's queue, never that of a broker.
    const paths = column.path === 'target.queue' ? [] : spellings(column.path)
    const names = [column.option, ...paths, ...(aliases[column.option] ?? [])]
    return names.map((name) => [normalizeColumnName(name), column] as const)
  }),
)

const groups = new Set(
  ['target.worker', ...optionColumns.map(({ path }) => path.replace(/\.?\w+$/, ''))]
    .filter((path) => path !== '')
    .flatMap(spellings),
)

/**
 * Task fields that are refused as columns unless an option reads them. If they were ignored or put
 * in the payload, users would assume that they apply, and a task would fire without its delay.
 */
const unreadFields = new Set(
  [...listFields('Task').map(({ path }) => path), 'delayMs', 'payloadJson', 'payloadBase64'].map(
    normalizeColumnName,
  ),
)

/**
 * The cache of column names is limited, because each row of JSON Lines may have different names.
 */
const rememberedMax = 1_000

/**
 * The ways in which a name of --payload-columns may match a column, the strictest first. A looser
 * match counts only if there is no stricter one, so `Discount` does not also take `Discount %`.
 */
const comparisons: readonly ((name: string) => string)[] = [
  (name) => name,
  (name) => name.toLowerCase().replaceAll(/[\s_-]/g, ''),
  normalizeColumnName,
]

/** Whether a column's name, such as `Due Date` or `sendAt`, suggests that it holds the due time. */
export const suggestsDueTime = (name: string): boolean =>
  name.split(/[^\p{L}]+|(?<=\p{Ll})(?=\p{Lu})/u).some((word) => dueWord.test(word))

const dueWord = /^(at|on|date|datetime|day|due|duedate|eta|hour|scheduled|time|timestamp|when)$/i

export const dueTimeAdvice =
  'name the column of the due time "at", or join two with --at-columns DATE,TIME'

/** Splits a name such as `label.team`. Both parts are empty if it has no prefix. */
function splitPrefix(name: string): [prefix: string, entry: string] {
  const [, prefix = '', entry = ''] = /^([^.:]+)[.:]\s*(.+)$/.exec(name) ?? []
  return [prefix, entry]
}

export class Columns {
  /** The columns of the date and of the time of day, or none. */
  private readonly dueNames: readonly string[]
  private readonly named: readonly PayloadColumn[]
  /** The columns of the current row that --payload-columns names, by their names in the file. */
  private matched = new Map<string, PayloadColumn>()
  private matchedNames: string | undefined
  private readonly others: 'payload' | 'ignore' | undefined
  private readonly known = new Map<string, Column>()
  private readonly announced = new Set<string>()
  private hasCheckedTitle = false
  private readonly ownNames: readonly string[]
  private readonly onNew: (text: string) => void

  /** `onNew` is called with a description of each column when it is first seen. */
  constructor(
    { atColumns, payloadColumns, otherColumns }: ColumnOptions,
    ownNames: readonly string[],
    onNew: (text: string) => void,
  ) {
    const items =
      payloadColumns === undefined ? [] : parseCommaList(payloadColumns, '--payload-columns')
    const listed = items.map((item): [string, PayloadColumn] => {
      const [name = '', type] = item.split(/:(?=\w+$)/)
      const as = parseOptionalName(type, '--payload-columns', valueTypes) ?? 'text'
      return [name, { type: 'payload', name, as }]
    })
    this.named = [...new Map(listed).values()]
    this.others = parseOptionalName(otherColumns, '--other-columns', ['payload', 'ignore'])
    this.dueNames = atColumns === undefined ? [] : parseCommaList(atColumns, '--at-columns')
    if (atColumns !== undefined && this.dueNames.length !== 2) {
      const why = 'it joins a date and a time of day'
      throw new UsageError('--at-columns: needs two names', why, dueTimeAdvice)
    }
    this.ownNames = ownNames
    this.onNew = onNew
  }

  /**
   * Returns the meaning of a column of the row that was last given to `matchPayloadColumns`. Throws
   * a UsageError if the name is unknown.
   */
  resolveColumn(name: string, isObject: boolean): Column {
    const listed = this.matched.get(name)
    if (listed === undefined && isObject && groups.has(normalizeColumnName(name))) {
      return { type: 'group' }
    }
    const column = listed ?? this.known.get(name) ?? this.find(name)
    if (this.announced.has(name) || this.announced.size >= rememberedMax) return column
    this.announced.add(name)
    if (listed === undefined) this.known.set(name, column)
    const meaning = 'option' in column ? column.option : column.type
    this.onNew(`column ${JSON.stringify(name)}: ${meaning}`)
    return column
  }

  /** Whether only --other-columns decides what becomes of this column of the current row. */
  isUnused(name: string): boolean {
    return !this.matched.has(name) && !this.isRead(name)
  }

  /**
   * A spreadsheet saves a title such as `Renewals,,` as a header with unnamed columns. With
   * --other-columns, every row below it would then be due at once. So the first row with a value in
   * an unnamed column must fit the header better than it would fit a title.
   */
  refuseTitleAsHeader(cells: Cells): void {
    if (this.hasCheckedTitle) return
    const named = cells.filter(([name]) => !isUnnamed(name))
    const unnamedCount = cells.length - named.length
    if (unnamedCount === 0) return
    this.hasCheckedTitle = true
    const isUnknownHeader = named.every(([name]) => this.isUnused(name))
    const isAlone = named.length === 1 && named[0] === cells[0]
    const hasColumnName = cells.some(([, value]) => this.isRead(String(value)))
    if (unnamedCount <= named.length && !(isUnknownHeader && (isAlone || hasColumnName))) return
    throw new WholeFileError(
      `the first line, with "${named[0]?.[0]}", looks like a title`,
      'it leaves columns without a name, and the first line of CSV must name the columns',
      'delete the lines above the header, or give each column a name',
    )
  }

  /** Finds the columns of --payload-columns in a row or a header. Throws if one is missing. */
  matchPayloadColumns(names: readonly string[]): void {
    if (this.named.length === 0 || JSON.stringify(names) === this.matchedNames) return
    const matched = new Map<string, PayloadColumn>()
    const missing = new Set(this.named)
    for (const simplify of comparisons) {
      for (const column of missing) {
        const wanted = simplify(column.name)
        const found = names.filter((name) => !matched.has(name) && simplify(name) === wanted)
        for (const name of found) matched.set(name, column)
        if (found.length > 0) missing.delete(column)
      }
    }
    const [first] = missing
    if (first !== undefined) {
      throw new UsageError(
        `there is no column "${first.name}"`,
        `there are ${names.join(', ')}`,
        'add it, correct --payload-columns, or delete any title above the header',
      )
    }
    this.matched = matched
    this.matchedNames = JSON.stringify(names)
  }

  /** Returns the names that a row or a header has for --at-columns. Throws if one is missing. */
  findDueColumns(names: readonly string[]): string[] {
    return this.dueNames.map((wanted) => {
      const [name, other] = names.filter((one) => isSameName(one, wanted))
      if (name !== undefined && other === undefined) return name
      const what = `there is ${name === undefined ? 'no' : 'more than one'} column "${wanted}"`
      const remedy = 'correct it or --at-columns, or delete any title above the header'
      throw new UsageError(what, `there are ${names.join(', ')}`, remedy)
    })
  }

  private isRead(name: string): boolean {
    return this.findRead(name) !== undefined
  }

  /** Returns the meaning of a name that the command knows without --payload-columns. */
  private findRead(name: string): Column | undefined {
    if (this.dueNames.some((one) => isSameName(one, name))) {
      return { type: 'own', option: '--at-columns' }
    }
    const found = byName.get(normalizeColumnName(name))
    if (found !== undefined) return found
    const own = this.ownNames.find((one) => isSameName(one, name))
    if (own !== undefined) return { type: 'own', option: `--${own}` }
    const [prefix, entry] = splitPrefix(name)
    const map = byName.get(normalizeColumnName(prefix))
    return map?.shape === 'map' ? { ...map, entry } : undefined
  }

  private find(name: string): Column {
    const read = this.findRead(name)
    if (read !== undefined) return read
    const [prefix] = splitPrefix(name)
    const isField =
      unreadFields.has(normalizeColumnName(name)) || groups.has(normalizeColumnName(prefix))
    if (isField) {
      throw new UsageError(
        `"${name}" is a field that a file cannot set in this form`,
        'the columns are the options of "task create"',
        'use the name of an option, or list it in --payload-columns',
      )
    }
    if (this.others === 'ignore') return { type: 'ignored' }
    if (this.others === 'payload') return { type: 'payload', name, as: 'text' }
    if (isUnnamed(name)) {
      throw new WholeFileError(
        `${name} has values`,
        'the first line of CSV names the columns, and unknown columns are not ignored by default',
        'give it a name, or add --other-columns payload, or ignore',
      )
    }
    throw new UsageError(
      `"${name}" is not an option or field of a task`,
      'the first line of CSV names the columns, and unknown columns are not ignored by default',
      suggestsDueTime(name) && this.dueNames.length === 0
        ? `${dueTimeAdvice}; --other-columns payload or ignore would not delay the tasks`
        : 'rename it as in "task create --help", or add --other-columns payload, or ignore',
    )
  }
}
