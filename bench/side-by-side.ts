// The report of `--against`: this version and an earlier one, measured in pairs.
// A shared machine drifts by more between two runs than most changes gain. Both sides of a pair
// suffer the same drift, so each ratio is taken within its pair, and only then is the median taken.

import type { Figure } from './distribution.ts'
import { type FigureRow, printColumns, buildRows, formatSpread } from './report.ts'

type Runs = readonly (readonly Figure[])[]

/** Both sides must list the same figures in the same order. */
export function dividePairs(current: Runs, earlier: Runs): Figure[][] {
  return current.map((figures, pair) =>
    figures.map(({ name, value }, at) => ({
      name,
      value: value / (earlier[pair]?.[at]?.value ?? Number.NaN),
      unit: '×',
    })),
  )
}

export function printPairs(current: Runs, earlier: Runs, version: string): void {
  const columns = [current, earlier, dividePairs(current, earlier)].map(buildRows)
  const formatCells = (row: FigureRow | undefined): string[] =>
    row === undefined ? ['', ''] : formatSpread(row.spread)
  printColumns([
    ['', '', 'this', '', version, '', `this ÷ ${version}`, ''],
    ...buildRows(current).map(({ name, unit }, at) => [
      name,
      unit,
      ...columns.flatMap((rows) => formatCells(rows[at])),
    ]),
  ])
}
