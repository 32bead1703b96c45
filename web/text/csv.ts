// Formats rows as CSV (RFC 4180). Strings are escaped so that a spreadsheet does not interpret them
// as formulas, numbers or dates.

/**
 * Maps each column's title to a function that returns its cell. A spreadsheet treats a cell as
 * numeric only if the function returns a number.
 */
export type CsvColumns<Row> = Readonly<Record<string, (row: Row) => string | number | undefined>>

/** Without a byte order mark, Excel reads the file in the system's code page instead of UTF-8. */
const byteOrderMark = '\ufeff'

export function formatCsv<Row>(rows: readonly Row[], columns: CsvColumns<Row>): string {
  const cells = rows.map((row) => Object.values(columns).map((valueOf) => valueOf(row)))
  const lines = [Object.keys(columns), ...cells].map((values) => values.map(formatCell).join())
  return `${byteOrderMark}${lines.join('\r\n')}\r\n`
}

/**
 * Matches every position where a spreadsheet could see the start of a formula. That includes
 * positions after a semicolon or tab, which in many locales end a cell even inside quotes.
 */
const formulaStart = /(?<=^|[;\t\r\n])(?=[ "]{0,64}[=+\-@＝＋－＠])/g
/**
 * Matches text that a spreadsheet would convert. It would round 12345678901234567890, drop the
 * zeros of 007, and read 1-2 as a date.
 */
const convertible = /^(?:[\d .,:/%$€-]+(?:e[+-]?\d+)?|true|false)$/i

function formatCell(value: string | number | undefined): string {
  if (typeof value !== 'string' || value === '') return String(value ?? '')
  const text = convertible.test(value) ? `'${value}` : value.replaceAll(formulaStart, "'")
  return `"${text.replaceAll('"', '""')}"`
}
