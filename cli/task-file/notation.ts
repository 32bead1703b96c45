// Reads the dates and numbers in a file of tasks, whose notation depends on the country in which
// the file was saved. A value with one meaning is read. For a value with two, the message names the
// option that decides.
//   TASKFILE-3. The meaning of a cell depends on the options, never on other rows. Otherwise
//       sorting or splitting the file could change a task.

import {
  type DateOrder,
  dateOrders,
  type DecimalMark,
  decimalMarks,
  quoteInput,
  spellOutNumber,
  spellOutTime,
} from '#proto/read'
import { parseOptionalName } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'

export interface NotationOptions {
  readonly dateOrder?: string
  readonly decimal?: string
}

/** A spreadsheet shows a number of twelve digits or more in this form, and saves it that way. */
const shortenedNumber = /^\d(?:[.,]\d+)?E\+(?:1[1-9]|[2-9]\d)$/
const warningsMax = 100

export class Notation {
  private readonly dateOrder: DateOrder | undefined
  private readonly decimal: DecimalMark | undefined
  private readonly warned = new Set<string>()
  private readonly warnings: string[] = []

  constructor({ dateOrder, decimal }: NotationOptions) {
    this.dateOrder = parseOptionalName(dateOrder, '--date-order', dateOrders)
    this.decimal = parseOptionalName(decimal, '--decimal', decimalMarks)
  }

  /** Returns a date as RFC 3339 writes it. Any other text, such as `in 5m`, is left as it is. */
  readTime(text: string): string {
    const read = spellOutTime(text, this.dateOrder)
    if (read === undefined) return text
    if (read.ok) return read.value
    const remedy = `${read.howToFix}, or say which it is with --date-order dmy, mdy or ymd`
    throw new UsageError(`--at: ${read.wrong}`, 'the option takes a time', remedy)
  }

  /** Returns the text of a JSON number, or undefined if the cell is not a number. */
  readNumber(column: string, text: string): string | undefined {
    if (this.decimal !== undefined) return spellOutNumber(text, this.decimal)
    const [point, comma] = decimalMarks.map((mark) => spellOutNumber(text, mark))
    if (point === undefined || comma === undefined || point === comma) return point ?? comma
    const wrong = `${column}: ${quoteInput(text)} may be ${point} or ${comma}`
    const remedy = 'say which it is with --decimal point or --decimal comma'
    // Programs write 1.250 for a fraction, so that is how it is read.
    if (text.includes(',')) throw new UsageError(wrong, '', remedy)
    this.warnOnce(`mark ${column}`, `${wrong}, and is read as ${point}; ${remedy}`)
    return point
  }

  warnIfShortened(column: string, value: unknown): void {
    if (typeof value !== 'string' || !shortenedNumber.test(value)) return
    this.warnOnce(
      `shortened ${column}`,
      `${column}: ${value} looks like a long id that a spreadsheet has shortened, so different ` +
        'rows may have become equal; format the column as text, and export it again',
    )
  }

  /** Returns the warnings since the last call. A column gets each kind of warning once. */
  takeWarnings(): string[] {
    return this.warnings.splice(0)
  }

  warnOnce(key: string, text: string): void {
    if (this.warned.has(key) || this.warned.size >= warningsMax) return
    this.warned.add(key)
    this.warnings.push(text)
  }
}
