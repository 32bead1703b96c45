// Reads the dates and numbers in a file of tasks, whose notation depends on the country in which
// the file was saved. A value with one meaning is read. For a value with two, the message names the
// option that decides.
//   TASKFILE-3. The meaning of a cell depends on the options and the header, never on other
//       rows. Otherwise sorting or splitting the file could change a task.

import {
  type DateOrder,
  dateOrders,
  type DecimalMark,
  decimalMarks,
  quoteInput,
  readMoment,
  spellOutNumber,
  spellOutTime,
} from '#proto/read'
import { resolveTimeZone } from '../input/times.ts'
import { parseOptionalName } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'

export interface NotationOptions {
  readonly dateOrder?: string
  readonly decimal?: string
  readonly timeZone?: string
}

/**
 * A spreadsheet shows a number of twelve digits or more in this form, and saves it that way. So do
 * pandas and R, with a small "e".
 */
const shortenedNumber = /^\d(?:[.,]\d+)?E\+(?:1[1-9]|[2-9]\d)$/i

/** Refuses a value that is read as text, if it is what remains of a long id. */
export function refuseShortened(column: string, text: string): void {
  if (!shortenedNumber.test(text)) return
  throw new UsageError(
    `${column}: ${text} looks like a long id that a spreadsheet has shortened`,
    'different rows may have become equal',
    'format the column as text and export it again, or add :number to it in --payload-columns',
  )
}

export class Notation {
  /** Where commas separate the columns, the point is the decimal mark, so `1.250` is a fraction. */
  isCommaSeparated = false
  private readonly dateOrder: DateOrder | undefined
  private readonly decimal: DecimalMark | undefined
  private timeZone: string | undefined

  constructor({ dateOrder, decimal, timeZone }: NotationOptions) {
    this.dateOrder = parseOptionalName(dateOrder, '--date-order', dateOrders)
    this.decimal = parseOptionalName(decimal, '--decimal', decimalMarks)
    this.timeZone = timeZone
  }

  /**
   * Whether any reading of the text is a time in the future. Without --time-zone, a time without an
   * offset is taken to be in this machine's zone.
   */
  mayBeFuture(text: string): boolean {
    const timeZone = (this.timeZone ??= resolveTimeZone(undefined))
    const spelled = spellOutTime(text, this.dateOrder)
    const isUnclear = spelled?.ok === false && this.dateOrder === undefined
    const readings = isUnclear ? dateOrders.map((order) => spellOutTime(text, order)) : [spelled]
    return readings.some((reading) => {
      const written = reading?.ok ? reading.value : text
      const zoned = readMoment(written, { timeZone })
      // A change of the clocks may skip or repeat the time in that zone.
      const read = zoned.ok ? zoned : readMoment(written, { timeZone: 'UTC' })
      return read.ok && 'atMs' in read.value && read.value.atMs > Date.now()
    })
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
    if (this.isCommaSeparated && !text.includes(',')) return point
    const wrong = `${column}: ${quoteInput(text)} may be ${point} or ${comma}`
    throw new UsageError(wrong, '', 'say which it is with --decimal point or --decimal comma')
  }
}
