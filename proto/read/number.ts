// Numbers and sizes as people write them.
// Owns: what is a number, a whole one, a size.  Does not: know the bounds of a field (they come
// with the text).

import { readAs, type Reading, shown, unreadable } from './reading.ts'

export interface Bounds {
  readonly min?: number
  readonly max?: number
}

const isInside = (value: number, { min = -Infinity, max = Infinity }: Bounds): boolean =>
  value >= min && value <= max

function rangeOf({ min, max }: Bounds): string {
  if (min !== undefined && max !== undefined) return ` from ${min} to ${max}`
  if (min !== undefined) return ` of at least ${min}`
  return max === undefined ? '' : ` of at most ${max}`
}

/** A decimal number; neither hexadecimal nor infinite. */
export function readNumber(text: string, bounds: Bounds = {}): Reading<number> {
  const value = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\s*$/.test(text)
    ? Number(text)
    : Number.NaN
  if (Number.isFinite(value) && isInside(value, bounds)) return readAs(value)
  const wrong = Number.isFinite(value)
    ? `${shown(text)} is out of range`
    : `${shown(text)} is not a number`
  return unreadable(wrong, `write a number${rangeOf(bounds)}`)
}

export function readInteger(text: string, bounds: Bounds = {}): Reading<number> {
  const read = readNumber(text, bounds)
  const mend = `write a whole number${rangeOf(bounds)}`
  if (!read.ok) return unreadable(read.wrong, mend)
  if (Number.isSafeInteger(read.value)) return read
  return unreadable(`${shown(text)} is not a whole number`, mend)
}

const sizes: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  k: 1024,
  kb: 1_000,
  kib: 1024,
  m: 1024 ** 2,
  mb: 1_000 ** 2,
  mib: 1024 ** 2,
  g: 1024 ** 3,
  gb: 1_000 ** 3,
  gib: 1024 ** 3,
}

/** `64KiB`, `10MB`, `512k`, `1048576` → bytes. */
export function readSize(text: string): Reading<number> {
  const [, number = '', unit = '?'] = /^\s*(\d+(?:\.\d+)?)\s*([A-Za-z]*)\s*$/.exec(text) ?? []
  const bytes = Number(number) * (sizes[unit.toLowerCase()] ?? Number.NaN)
  if (Number.isSafeInteger(Math.ceil(bytes))) return readAs(Math.ceil(bytes))
  return unreadable(`${shown(text)} is not a size`, 'write bytes, or a unit as in 64KiB or 10MB')
}
