// Decides what each column means in the file of `schedctl task create --file`: an option of the
// command, or a part of the payload. row-task.ts parses the values.

import { Option } from 'commander'
import { listFields, offeredFields } from '#proto/fields'
import { UsageError } from '../process/failure.ts'
import { parseCommaList, parseOptionalName } from '../input/values.ts'

export interface OptionColumn {
  readonly type: 'option'
  /** The option's name on the command line, such as `--max-attempts`. */
  readonly option: string
  /** The option's key among the parsed options, such as `maxAttempts`. */
  readonly key: string
  readonly path: string
  readonly shape: 'text' | 'flag' | 'list' | 'map'
  /** The column `label.team` holds the entry `team` of its map. */
  readonly entry?: string
}

const valueTypes = ['text', 'number', 'boolean', 'json'] as const
export type ValueType = (typeof valueTypes)[number]

export type Column =
  | OptionColumn
  | { readonly type: 'payload'; readonly name: string; readonly as: ValueType }
  /** A nested JSON object, such as `retryPolicy`, whose members are treated as columns. */
  | { readonly type: 'group' }
  /** A column that the command handles itself, such as `name` for `group add`. */
  | { readonly type: 'own'; readonly option: string }
  | { readonly type: 'ignored' }

export interface ColumnOptions {
  readonly payloadColumns?: string
  readonly otherColumns?: string
}

/** Normalizes a name, so that `Max Attempts`, `max_attempts` and `--max-attempts` are equal. */
export const normalizeColumnName = (name: string): string =>
  name.toLowerCase().replaceAll(/[^\p{L}\p{N}]/gu, '')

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
  ...offeredFields('Task').map(({ flag, path, type, isList }) =>
    defineOptionColumn(flag, path, type === 'map' ? 'map' : isList && 'list'),
  ),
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

export class Columns {
  private readonly named: ReadonlyMap<string, Column & { readonly type: 'payload' }>
  private readonly others: 'payload' | 'ignore' | undefined
  private readonly known = new Map<string, Column>()
  private readonly ownNames: readonly string[]
  private readonly onNew: (text: string) => void

  /** `onNew` is called with a description of each column when it is first seen. */
  constructor(
    { payloadColumns, otherColumns }: ColumnOptions,
    ownNames: readonly string[],
    onNew: (text: string) => void,
  ) {
    const items =
      payloadColumns === undefined ? [] : parseCommaList(payloadColumns, '--payload-columns')
    this.named = new Map(
      items.map((item) => {
        const [name = '', type] = item.split(/:(?=\w+$)/)
        const as = parseOptionalName(type, '--payload-columns', valueTypes) ?? 'text'
        return [normalizeColumnName(name), { type: 'payload', name, as }]
      }),
    )
    this.others = parseOptionalName(otherColumns, '--other-columns', ['payload', 'ignore'])
    this.ownNames = ownNames
    this.onNew = onNew
  }

  /** Returns the meaning of a column. Throws a UsageError if the name is unknown. */
  resolveColumn(name: string, isObject: boolean): Column {
    if (
      isObject &&
      groups.has(normalizeColumnName(name)) &&
      !this.named.has(normalizeColumnName(name))
    )
      return { type: 'group' }
    const column = this.known.get(name) ?? this.find(name)
    if (this.known.has(name) || this.known.size >= rememberedMax) return column
    this.known.set(name, column)
    const meaning = 'option' in column ? column.option : column.type
    this.onNew(`column ${JSON.stringify(name)}: ${meaning}`)
    return column
  }

  /** Refuses a row, or a header, that lacks one of --payload-columns. */
  assertPayloadIn(names: readonly string[]): void {
    if (this.named.size === 0) return
    const present = new Set(names.map(normalizeColumnName))
    const [, missing] = [...this.named].find(([name]) => !present.has(name)) ?? []
    if (missing === undefined) return
    const what = `there is no column "${missing.name}"`
    throw new UsageError(
      what,
      `there are ${names.join(', ')}`,
      'add it, or correct --payload-columns',
    )
  }

  private find(name: string): Column {
    const found = this.named.get(normalizeColumnName(name)) ?? byName.get(normalizeColumnName(name))
    if (found !== undefined) return found
    const own = this.ownNames.find((one) => normalizeColumnName(one) === normalizeColumnName(name))
    if (own !== undefined) return { type: 'own', option: `--${own}` }
    const [, prefix = '', entry = ''] = /^([^.:]+)[.:]\s*(.+)$/.exec(name) ?? []
    const map = byName.get(normalizeColumnName(prefix))
    if (map?.shape === 'map') return { ...map, entry }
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
    throw new UsageError(
      `"${name}" is not an option or field of a task`,
      'the first line of CSV names the columns, and unknown columns are not ignored by default',
      'rename it as in "task create --help", or add --other-columns payload, or ignore',
    )
  }
}
