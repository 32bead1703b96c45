// Rows as CSV (RFC 4180) for a spreadsheet, in which users' text stays text. Pure.

/** By their titles. Only a number is a number to the spreadsheet. */
export type CsvColumns<Row> = Readonly<Record<string, (row: Row) => string | number | undefined>>

/** Without it, Excel reads the file in the system's code page. */
const byteOrderMark = '\ufeff'

export function csvOf<Row>(rows: readonly Row[], columns: CsvColumns<Row>): string {
  const cells = rows.map((row) => Object.values(columns).map((valueOf) => valueOf(row)))
  const lines = [Object.keys(columns), ...cells].map((values) => values.map(fieldOf).join())
  return `${byteOrderMark}${lines.join('\r\n')}\r\n`
}

/** Where a formula may begin: in many locales a semicolon or a tab ends the cell despite quotes. */
const formulaStart = /(?<=^|[;\t\r\n])(?=[ "]{0,64}[=+\-@＝＋－＠])/g
/** A spreadsheet would round 12345678901234567890, drop the zeros of 007 and make a date of 1-2. */
const convertible = /^(?:[\d .,:/%$€-]+(?:e[+-]?\d+)?|true|false)$/i

function fieldOf(value: string | number | undefined): string {
  if (typeof value !== 'string' || value === '') return String(value ?? '')
  const text = convertible.test(value) ? `'${value}` : value.replaceAll(formulaStart, "'")
  return `"${text.replaceAll('"', '""')}"`
}
