// Reads CSV or JSON Lines as a stream of rows with line numbers, for the `--file` option.
// columns.ts decides what the columns mean.

import { finished } from 'node:stream/promises'
import { CsvError, Parser } from 'csv-parse'
import { streamText } from '#proto/text'
import { errorMessage, UsageError } from '../process/failure.ts'

/**
 * The cells of a row. CSV cells are always strings. JSON numbers are `JSON.rawJSON` objects, so
 * that they keep all their digits.
 */
export type Cells = readonly (readonly [column: string, value: unknown])[]

export type Row =
  | { readonly line: number; readonly cells: Cells }
  | { readonly line: number; readonly fault: string }

/** Rows are limited in size, because an unclosed quote would make the rest of the file one row. */
const rowCharsMax = 2_000_000

type Texts = AsyncIterable<string>

/** `columns` has the names that the header gives. */
type OnHeader = (columns: readonly string[], isCommaSeparated: boolean) => void

/** A CSV column without a name is called by its position. Only its filled cells are in the rows. */
const nameByPosition = (at: number): string => `unnamed column ${at + 1}`

export const isUnnamed = (name: string): boolean => /^unnamed column \d+$/.test(name)

/** The lines that may precede the first object of JSON Lines: comments, and a Markdown fence. */
const preamble = /^(?:\s*(?:#|\/[/*]|```)[^\r\n]*)+/

/**
 * Yields the rows in one batch per input chunk. If the rest of the file cannot be parsed, it yields
 * the rows up to that point and then throws a UsageError. At invalid bytes it throws an
 * InvalidTextError, and yields no row that reaches into their chunk. For CSV, `onHeader` is called
 * before the first row.
 */
export async function* readRows(
  bytes: AsyncIterable<Uint8Array>,
  onHeader: OnHeader,
): AsyncGenerator<Row[]> {
  const rest = streamText(bytes)
  let head = ''
  // Read enough to detect the format: a "{", or a whole CSV header, which may follow Excel's "sep="
  // line. A line such as "#,id,at" is a header, unless an object follows it.
  const start = (): string => head.replace(preamble, '')
  while (!/^\s*(\{|"?sep=.*[\r\n]+.+[\r\n]|(?!"?sep=)\S.*[\r\n])/i.test(start())) {
    const next = await rest.next()
    if (next.done) break
    head += next.value
    if (head.length > rowCharsMax) break
  }
  const texts = (async function* () {
    yield head
    yield* rest
  })()
  if (/^(PK\p{Cc}|[^\n]*\0)/u.test(head)) {
    const why = 'it may be a workbook, an archive, or UTF-16 without a byte-order mark'
    throw new UsageError('the file is not text', why, 'save it as "CSV UTF-8"')
  }
  if (/^\s*(\[\s*([{\]]|$)|\{\s*[\r\n])/.test(start())) {
    const remedy = `convert it: jq -c '${start().trimStart().startsWith('[') ? '.[]' : '.'}' FILE`
    throw new UsageError('the file is not JSON Lines', 'each line must be one whole object', remedy)
  }
  yield* /^\s*\{/.test(start())
    ? readJsonRows(texts)
    : readCsvRows(texts, detectDelimiter(head), onHeader)
}

const rowTooLongError = (line: number): UsageError =>
  new UsageError(
    `line ${line}: the row has more than ${rowCharsMax} characters`,
    'a closing quote or the line ends may be missing',
    'correct it; keep large data in a store, and send a reference',
  )

// ----------------------------------------------------------------------------------- JSON Lines

async function* readJsonRows(texts: Texts): AsyncGenerator<Row[]> {
  let open = ''
  let line = 1
  for await (const text of texts) {
    // A carriage return at the very end may be half of a line end.
    const lines = (open + text).split(/\r\n|\n|\r(?!$)/)
    open = lines.pop() ?? ''
    yield lines.flatMap((one, at) => parseJsonRow(one, line + at))
    line += lines.length
    if (open.length > rowCharsMax) throw rowTooLongError(line)
  }
  yield parseJsonRow(open, line)
}

export const parseExactJson = (text: string): unknown =>
  JSON.parse(text, (_, value: unknown, { source = '' }) =>
    typeof value === 'number' ? JSON.rawJSON(source) : value,
  )

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !JSON.isRawJSON(value)

function parseJsonRow(text: string, line: number): Row[] {
  if (/^\s*($|#|\/\/)/.test(text)) return []
  const remedy = 'write one object on each line, with names and texts in "double quotes"'
  try {
    const value = parseExactJson(text.trim())
    if (isObject(value)) return [{ line, cells: Object.entries(value) }]
    return [{ line, fault: `it is not an object; ${remedy}` }]
  } catch (error) {
    return [{ line, fault: `it is not JSON: ${errorMessage(error)}; ${remedy}` }]
  }
}

// ------------------------------------------------------------------------------------------ CSV

const separatorLine = /^\s*"?sep=([^\r\n])/i

/** Returns the delimiter from a "sep=" line, or else the most frequent one in the header. */
function detectDelimiter(head: string): string {
  const [header = ''] = /.+/.exec(head.trimStart().replaceAll(/"[^"]*"/g, '')) ?? []
  const countOf = (delimiter: string): number => header.split(delimiter).length
  const [commonest = ','] = [',', ';', '\t', '|'].sort((a, b) => countOf(b) - countOf(a))
  return separatorLine.exec(head)?.[1] ?? commonest
}

async function* readCsvRows(
  texts: Texts,
  delimiter: string,
  onHeader: OnHeader,
): AsyncGenerator<Row[]> {
  let columns: readonly string[] | undefined
  for await (const records of readCsvRecords(texts, delimiter)) {
    yield records.flatMap(({ line, values }): Row[] => {
      if (columns !== undefined) return [buildCsvRow(line, columns, values)]
      if (separatorLine.test(values.join(delimiter))) return []
      columns = values.map((name) => name.trim())
      onHeader(columns.filter(Boolean), delimiter === ',' && columns.length > 1)
      return []
    })
  }
}

function buildCsvRow(line: number, columns: readonly string[], values: readonly string[]): Row {
  const hasStray = values.slice(columns.length).some(Boolean)
  const lacksSome = columns.slice(values.length).some(Boolean)
  if (!hasStray && !lacksSome) {
    const cells = columns.flatMap((name, at) =>
      name || values[at] ? [[name || nameByPosition(at), values[at]] as const] : [],
    )
    return { line, cells }
  }
  const counts = `it has ${values.length} values for ${columns.length} columns`
  const remedy =
    columns.length === 1
      ? 'delete any title above the header, and quote values that hold the separator'
      : 'give one for each, and quote those that hold the separator'
  return { line, fault: `${counts}; ${remedy}` }
}

interface CsvRecord {
  readonly line: number
  readonly values: readonly string[]
}

/** Parses CSV into batches of records, and skips blank ones. */
async function* readCsvRecords(texts: Texts, delimiter: string): AsyncGenerator<CsvRecord[]> {
  const records: CsvRecord[] = []
  let line = 1
  const onRecord = (values: string[]): null => {
    const text = values.join('')
    if (text !== '') records.push({ line, values })
    // Count lines here, because the parser counts a CRLF inside quotes as two lines.
    line += 1 + (text.match(/\r\n?|\n/g)?.length ?? 0)
    return null
  }
  const parser = new Parser({
    delimiter,
    record_delimiter: ['\r\n', '\n', '\r'],
    // A quote within a value is text. With `trim`, text after a closing quote is still an error, so
    // a quote that was left open does not join two rows in silence.
    relax_quotes: true,
    trim: true,
    relax_column_count: true,
    max_record_size: rowCharsMax,
    // Collect the records in a callback, because a stream that fails drops what it has buffered.
    on_record: onRecord,
  })
  const ended = finished(parser.resume()).catch((error: unknown) => error)
  for await (const text of texts) {
    const error = await new Promise((resolve) => parser.write(text, resolve))
    yield records.splice(0)
    if (error) break
  }
  parser.end()
  const error = await ended
  yield records
  if (error === undefined) return
  if (error instanceof CsvError && error.code === 'CSV_MAX_RECORD_SIZE') throw rowTooLongError(line)
  throw new UsageError(
    `line ${line}: a quote is not closed, or text follows it`,
    'it is not clear where the next row begins',
    'put quotes around the whole value, and double those within it',
  )
}
