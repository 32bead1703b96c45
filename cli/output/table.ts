// Borderless tables for people and for awk: upper-case headers, two spaces between columns. Cells
// are truncated only on a terminal.

import { stripVTControlCharacters } from 'node:util'
import { replaceControls } from './terminal.ts'

/** The space between two columns. */
const gap = '  '
/** No column is truncated to fewer characters than this. */
const cellMin = 8

export interface TableOptions {
  readonly headers: boolean
  /** Terminal width; undefined if the output is not a terminal. */
  readonly columns: number | undefined
  /** Columns that are never truncated, because half an id is useless. Default: the first. */
  readonly whole?: readonly number[]
  /** The widths of the previous page, so that pages stay aligned. */
  readonly widths?: readonly number[]
}

export interface Table {
  readonly lines: string[]
  readonly widths: number[]
}

export function formatTable(
  header: readonly string[],
  rows: readonly (readonly string[])[],
  options: TableOptions,
): Table {
  const all = options.headers ? [header, ...rows] : rows
  const clean = all.map((row) => row.map(sanitizeCell))
  const widths = header.map((_, column) =>
    Math.max(
      options.widths?.[column] ?? 0,
      options.headers || rows.length === 0 ? (header[column] as string).length : 0,
      ...clean.map((row) => visibleLength(row[column] ?? '')),
    ),
  )
  const shown = fit(widths, options)
  const lines = clean.map((row) =>
    row
      .map((cell, column) => pad(cell, shown[column] as number, column === row.length - 1))
      .join(gap)
      .trimEnd(),
  )
  return { lines, widths }
}

/**
 * Removes control characters except our own colours, so that a line break or an escape sequence in
 * a label or an error cannot break the table.
 */
function sanitizeCell(cell: string): string {
  return replaceControls(cell.replaceAll(/[\n\r\t]+/g, ' '), () => '')
}

const visibleLength = (cell: string): number => stripVTControlCharacters(cell).length

/** Narrows the widest truncatable column until the line fits. */
function fit(widths: readonly number[], { columns, whole = [0] }: TableOptions): number[] {
  const shown = [...widths]
  if (columns === undefined) return shown
  const total = (): number => shown.reduce((sum, width) => sum + width + gap.length, -gap.length)
  while (total() > columns) {
    const cuttable = shown.map((width, column) => (whole.includes(column) ? 0 : width))
    const widest = cuttable.indexOf(Math.max(...cuttable))
    if ((cuttable[widest] as number) <= cellMin) break
    shown[widest] = Math.max(cellMin, (shown[widest] as number) - (total() - columns))
  }
  return shown
}

function pad(cell: string, width: number, isLast: boolean): string {
  const length = visibleLength(cell)
  if (length > width) return `${stripVTControlCharacters(cell).slice(0, width - 1)}…`
  return isLast ? cell : cell + ' '.repeat(width - length)
}

/** Formats `name:  value` lines with aligned values. Pairs with an empty value are left out. */
export function formatPairs(pairs: readonly (readonly [string, string])[]): string[] {
  const shown = pairs.filter(([, value]) => value !== '')
  const width = Math.max(0, ...shown.map(([name]) => name.length)) + 1
  return shown.map(
    ([name, value]) => `${(name && `${name}:`).padEnd(width)}${gap}${sanitizeCell(value)}`,
  )
}
