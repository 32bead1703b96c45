// Parses numbers and integers within bounds.

import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'

export interface Bounds {
  readonly min?: number
  readonly max?: number
}

const isInside = (value: number, { min = -Infinity, max = Infinity }: Bounds): boolean =>
  value >= min && value <= max

function describeBounds({ min, max }: Bounds): string {
  if (min !== undefined && max !== undefined) return ` from ${min} to ${max}`
  if (min !== undefined) return ` of at least ${min}`
  return max === undefined ? '' : ` of at most ${max}`
}

/** Parses a finite decimal number. Hexadecimal is refused. */
export function readNumber(text: string, bounds: Bounds = {}): Reading<number> {
  const value = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\s*$/.test(text)
    ? Number(text)
    : Number.NaN
  if (Number.isFinite(value) && isInside(value, bounds)) return readAs(value)
  const wrong = Number.isFinite(value)
    ? `${quoteInput(text)} is out of range`
    : `${quoteInput(text)} is not a number`
  return unreadable(wrong, `write a number${describeBounds(bounds)}`)
}

export function readInteger(text: string, bounds: Bounds = {}): Reading<number> {
  const read = readNumber(text, bounds)
  const advice = `write a whole number${describeBounds(bounds)}`
  if (!read.ok) return unreadable(read.wrong, advice)
  if (Number.isSafeInteger(read.value)) return read
  return unreadable(`${quoteInput(text)} is not a whole number`, advice)
}
