// Prints benchmark results as tables.

import { type Figure, type Spread, computeSpread } from './distribution.ts'
import type { MachineFacts } from './machine-load.ts'
import type { ProfileSummary } from './profile.ts'

export interface FigureRow extends Omit<Figure, 'value'> {
  readonly spread: Spread
}

/**
 * Combines repetitions into one row per figure. All must list the same figures in the same order.
 */
export function buildRows(repetitions: readonly (readonly Figure[])[]): FigureRow[] {
  const [first = []] = repetitions
  return first.map(({ name, unit, bar }, i) => ({
    name,
    unit,
    ...(bar === undefined ? {} : { bar }),
    spread: computeSpread(repetitions.map((figures) => figures[i]?.value ?? Number.NaN)),
  }))
}

export function printRows(title: string, rows: readonly FigureRow[], repetitions: number): void {
  console.log(`\n${title}`)
  const widest = Math.max(...rows.map((row) => row.name.length))
  for (const { name, unit, spread, bar } of rows) {
    const range =
      repetitions > 1
        ? `   ${formatNumber(spread.min)} … ${formatNumber(spread.max)}`.padEnd(26)
        : ''
    const value = `${formatNumber(spread.median).padStart(10)} ${unit.padEnd(12)}`
    const line = `${name.padEnd(widest)} ${value}${range}${describeTarget(spread.median, bar)}`
    console.log(`  ${line}`.trimEnd())
  }
}

function describeTarget(value: number, bar: Figure['bar']): string {
  if (bar === undefined) return ''
  const isMet = 'atLeast' in bar ? value >= bar.atLeast : value <= bar.atMost
  const wanted =
    'atLeast' in bar ? `≥ ${formatNumber(bar.atLeast)}` : `≤ ${formatNumber(bar.atMost)}`
  return `  bar ${wanted}: ${isMet ? 'met' : 'MISSED'}`
}

export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '-'
  const size = Math.abs(value)
  const digits = size >= 100 || Number.isInteger(value) ? 0 : size >= 10 ? 1 : 2
  return value.toLocaleString('en', {
    minimumFractionDigits: digits,
    maximumFractionDigits: digits,
  })
}

export function formatFigure({ name, value, unit }: Figure): string {
  return `${name} ${formatNumber(value)} ${unit}`
}

/** Returns two cells of a table: the median, and the range if there is one. */
export function formatSpread({ median, min, max }: Spread): string[] {
  return [formatNumber(median), min < max ? `(${formatNumber(min)} … ${formatNumber(max)})` : '']
}

export function printMachine(facts: MachineFacts): void {
  const memory = Math.round(facts.memoryBytes / 2 ** 30)
  const loads = facts.load.map((load) => load.toFixed(2)).join(' ')
  const { cpus, cpu, kernel, node, disk } = facts
  console.log(`${cpus} × ${cpu}, ${memory} GiB, Linux ${kernel}, Node ${node}; ${disk}`)
  const fsync = `fsync of 16 KiB ${facts.fsyncMs.toFixed(2)} ms`
  console.log(`${fsync}, arithmetic loop ${facts.loopMs.toFixed(1)} ms, load ${loads}`)
}

const functionsShown = 45

export function printProfile(title: string, summary: ProfileSummary): void {
  console.log(`\n${title}: ${summary.totalUs.toFixed(1)} µs of main threads per task`)
  for (const [heading, list] of [
    ['by step', summary.steps],
    ['by function, itself', summary.self.slice(0, functionsShown)],
    ['by function, with what it calls', summary.inclusive.slice(0, functionsShown)],
  ] as const) {
    console.log(`\n  µs/task  ${heading}`)
    for (const { name, us } of list) console.log(`  ${us.toFixed(2).padStart(7)}  ${name}`)
  }
}

export function printColumns(rows: readonly (readonly string[])[]): void {
  const widths = (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]?.length ?? 0)))
  for (const row of rows) {
    const cells = row.map((cell, i) =>
      i === 0 ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0),
    )
    console.log(`  ${cells.join('  ')}`.trimEnd())
  }
}
