// Output formats: data goes to stdout in the requested format, everything else to stderr.
//   OUTPUT-1. The formats json, jsonl and yaml print the API's ProtoJSON with all its fields.

import type { MessageOutputs } from '#proto'
import type { Message } from '#proto/fields'
import { UsageError } from '../process/failure.ts'
import type { OutputFormat, Settings } from '../settings/settings.ts'
import { formatPairs, formatTable } from './table.ts'
import { paint, type Style } from './terminal.ts'
import { formatTime } from '../input/times.ts'

export type Json = Readonly<Record<string, unknown>>

/** ProtoJSON of a message; null counts as a message with every field unset. */
export async function toProtoJson(
  name: keyof MessageOutputs,
  message: object | null,
): Promise<Json> {
  const { toJson } = await import('#proto')
  return toJson(name, message ?? {}) as Json
}

export async function toProtoJsonList(
  name: keyof MessageOutputs,
  messages: readonly object[],
): Promise<Json[]> {
  const { toJson } = await import('#proto')
  return messages.map((message) => toJson(name, message) as Json)
}

/** Formats times and colours for table cells. */
export interface CellFormatter {
  /** Takes an RFC 3339 string; empty if the value is unset. */
  time(value: unknown): string
  colour(style: Style, text: string): string
}

export interface Column<Item = Json> {
  readonly header: string
  readonly cell: (item: Item, show: CellFormatter) => string
  /**
   * Marks a column, such as an id, that is never truncated. By default only the first one is not.
   */
  readonly isWhole?: true
  /** The column is shown only with -o wide, or when --columns names it. */
  readonly wide?: boolean
}

/** How one kind of resource is printed. */
export interface Kind<Item = Json> {
  /** The singular name, as in `task/abc`. */
  readonly name: string
  /** The plural name, as in "no tasks found". */
  readonly plural: string
  /** Set if these resources belong to the whole cluster and not to a namespace. */
  readonly ofCluster?: true
  readonly idField: string
  /**
   * Set if ids may contain slashes. `-o name` then omits the `name/` prefix, which would be
   * ambiguous.
   */
  readonly hasFreeIds?: true
  /** The nested message that holds `idField`, if any. */
  readonly idIn?: string
  readonly columns: readonly Column<Item>[]
  /** The `name: value` lines of a single item in the table format. */
  readonly details?: (item: Item, show: CellFormatter) => Details
}

export type Details = readonly (readonly [name: string, value: string])[]

/** A kind whose items are API messages. */
export interface MessageKind extends Kind {
  readonly message: keyof MessageOutputs
}

/**
 * Defines how an API message is printed, with cell functions that are typed for that message. The
 * cast is safe because `Session` passes them only the ProtoJSON of `message`.
 */
export function defineKind<Name extends keyof MessageOutputs>(
  message: Name,
  kind: Kind<Message<Name>>,
): MessageKind {
  return { ...(kind as Kind), message }
}

export class Output {
  private readonly settings: Settings
  /** Rejects if the namespace does not exist. */
  private readonly checkNamespace: () => Promise<void>
  readonly show: CellFormatter

  constructor(settings: Settings, checkNamespace: () => Promise<void> = () => Promise.resolve()) {
    this.settings = settings
    this.checkNamespace = checkNamespace
    this.show = {
      time: (value) =>
        typeof value === 'string' ? formatTime(value, settings.timeFormat, Date.now()) : '',
      colour: paint,
    }
  }

  get format(): OutputFormat {
    return this.settings.output
  }
  get isTable(): boolean {
    return this.format === 'table' || this.format === 'wide'
  }

  line(text: string): void {
    process.stdout.write(`${text}\n`)
  }

  /** Prints a remark to stderr, which keeps it out of the data that scripts read. */
  note(text: string): void {
    process.stderr.write(`${text}\n`)
  }

  verbose(text: string): void {
    if (this.settings.verbose) this.note(text)
  }

  async printOne(kind: Kind, item: Json): Promise<void> {
    if (this.format === 'table') {
      for (const line of formatPairs(kind.details?.(item, this.show) ?? [])) this.line(line)
    } else if (this.format === 'wide') {
      this.table(kind, [item])
    } else {
      await this.printForScripts(kind, item)
    }
  }

  /** Reports a change: `summary` for people, the changed resource for scripts. */
  async done(kind: Kind, item: Json, summary: string): Promise<void> {
    if (this.isTable) this.line(summary)
    else await this.printForScripts(kind, item)
  }

  /**
   * Prints a new secret. In the table formats only the secret goes to stdout, so that `> file`
   * produces a usable file.
   */
  async reveal(kind: Kind, item: Json, summary: string, secret: string): Promise<void> {
    if (this.isTable) this.note(summary)
    await this.done(kind, item, secret)
  }

  /** Prints JSON or YAML. Returns false in the other formats, which the caller prints itself. */
  async printDocument(answer: Json): Promise<boolean> {
    if (this.format === 'json') this.line(JSON.stringify(answer, null, 2))
    else if (this.format === 'jsonl') this.line(JSON.stringify(answer))
    else if (this.format === 'yaml') process.stdout.write(await formatYaml(answer))
    else return false
    return true
  }

  private async printForScripts(kind: Kind, item: Json): Promise<void> {
    const before = kind.hasFreeIds === true ? '' : `${kind.name}/`
    if (this.format === 'name') this.line(`${before}${idOf(kind, item)}`)
    else await this.printDocument(item)
  }

  /** Prints each page as it arrives. */
  async list(
    kind: Kind,
    pages: AsyncIterable<readonly Json[]> | Iterable<readonly Json[]>,
    none?: string,
  ): Promise<void> {
    let count = 0
    let widths: readonly number[] = []
    for await (const page of pages) {
      if (page.length === 0) continue
      if (this.format === 'json') this.printJsonArrayPart(page, count === 0)
      else if (this.format === 'yaml') process.stdout.write(await formatYaml(page))
      else if (this.isTable) widths = this.table(kind, page, widths)
      else for (const item of page) await this.printForScripts(kind, item)
      count += page.length
    }
    if (this.format === 'json') this.line(count === 0 ? '[]' : '\n]')
    if (this.format === 'yaml' && count === 0) this.line('[]')
    if (count === 0) await this.noteNone(kind, none)
  }

  /**
   * Reports an empty list. It first checks that the namespace exists, because a misspelt one would
   * also look empty.
   */
  private async noteNone({ plural, ofCluster }: Kind, words?: string): Promise<void> {
    if (words !== undefined || ofCluster === true) {
      this.note(words ?? `no ${plural} found`)
      return
    }
    await this.checkNamespace()
    this.note(`no ${plural} found in namespace ${this.settings.namespace}`)
  }

  /** Streams part of an array. Interrupted output lacks the closing bracket, so it cannot parse. */
  private printJsonArrayPart(items: readonly Json[], isFirst: boolean): void {
    const parts = items.map((item) => JSON.stringify(item, null, 2).replaceAll('\n', '\n  '))
    process.stdout.write(`${isFirst ? '[' : ','}\n  ${parts.join(',\n  ')}`)
  }

  /** Prints part of an endless stream. Returns the column widths for the next call. */
  async printStreamPart(kind: Kind, items: readonly Json[], widths: number[]): Promise<number[]> {
    if (items.length === 0) return widths
    if (this.isTable) return this.table(kind, items, widths)
    for (const item of items) {
      if (this.format === 'json') this.line(JSON.stringify(item))
      else if (this.format === 'yaml') process.stdout.write(`---\n${await formatYaml(item)}`)
      else await this.printForScripts(kind, item)
    }
    return widths
  }

  /** `widths` come from the previous page; the first page has none, and gets the header. */
  table(
    kind: Pick<Kind, 'columns'>,
    items: readonly Json[],
    widths: readonly number[] = [],
  ): number[] {
    const columns = this.selectColumns(kind)
    const whole = columns.flatMap(({ isWhole }, at) => (isWhole === true ? [at] : []))
    const table = formatTable(
      columns.map((column) => column.header),
      items.map((item) => columns.map((column) => column.cell(item, this.show))),
      {
        headers: this.settings.headers && widths.length === 0,
        columns: process.stdout.isTTY ? process.stdout.columns : undefined,
        ...(whole.length === 0 ? {} : { whole }),
        widths,
      },
    )
    for (const line of table.lines) this.line(line)
    return table.widths
  }

  private selectColumns({ columns }: Pick<Kind, 'columns'>): readonly Column[] {
    const asked = this.settings.columns
    if (asked.length === 0) {
      return columns.filter((column) => column.wide !== true || this.format === 'wide')
    }
    return asked.map((header) => {
      const found = columns.find((column) => column.header === header)
      if (found !== undefined) return found
      throw new UsageError(
        `there is no column ${header}`,
        `the columns are ${columns.map((column) => column.header).join(', ')}`,
        'name some of them with --columns, separated by commas',
      )
    })
  }
}

async function formatYaml(value: unknown): Promise<string> {
  const { stringify } = await import('yaml')
  return stringify(value, { lineWidth: 0 })
}

function idOf({ idField, idIn }: Kind, item: Json): string {
  const holder = idIn === undefined ? item : ((item[idIn] ?? {}) as Json)
  // ProtoJSON omits a 0, and the metadata group is shard 0.
  const id = holder[idField] ?? 0
  return typeof id === 'string' ? id : JSON.stringify(id)
}
