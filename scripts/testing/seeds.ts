// The seeds of randomized tests, which import this file as `#seeds`. They are fixed, so that a test
// does the same in every run. The variable SEED sets the first seed, and SEEDS their number.

function readWholeNumber(name: string): number | undefined {
  const text = process.env[name] ?? ''
  if (text === '') return undefined
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  throw new Error(`${name} must be a whole number from 1 on, not "${text}"`)
}

export const firstSeed: number = readWholeNumber('SEED') ?? 1

/** Returns consecutive seeds, beginning with `firstSeed`. */
export function listSeeds(defaultCount: number): number[] {
  const length = readWholeNumber('SEEDS') ?? defaultCount
  return Array.from({ length }, (_, at) => firstSeed + at)
}
