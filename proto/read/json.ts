// Parses JSON, refusing integers that JavaScript would silently round, such as a 19-digit id.

import { readAs, type Reading, unreadable } from './reading.ts'

export function readJson(text: string): Reading<unknown> {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (error) {
    const why = `is not JSON: ${(error as Error).message}`
    return unreadable(why, 'put names and strings in "double quotes", and remove trailing commas')
  }
  const rounded = /\d{16}/.test(text) ? findRoundedNumber(text) : undefined
  if (rounded === undefined) return readAs(value)
  const wrong = `has the number ${rounded}, with more digits than a number in JSON keeps`
  return unreadable(wrong, `write "${rounded}", in quotes`)
}

/**
 * Finds the first integer that would be rounded. It skips strings with `indexOf`, because one may
 * be a payload of several MiB.
 */
function findRoundedNumber(json: string): string | undefined {
  let from = 0
  while (from < json.length) {
    const quote = json.indexOf('"', from)
    const until = quote < 0 ? json.length : quote
    const numbers = json.slice(from, until).match(/-?\d[\d.eE+-]*/g) ?? []
    const rounded = numbers.find(
      (number) => /^-?\d{16,}$/.test(number) && BigInt(number) !== BigInt(Number(number)),
    )
    if (rounded !== undefined) return rounded
    from = quote < 0 ? json.length : endOfString(json, quote) + 1
  }
  return undefined
}

function endOfString(json: string, quote: number): number {
  let end = json.indexOf('"', quote + 1)
  while (end > 0 && isEscaped(json, end)) end = json.indexOf('"', end + 1)
  return end < 0 ? json.length : end
}

function isEscaped(json: string, at: number): boolean {
  let backslashes = 0
  while (json[at - 1 - backslashes] === '\\') backslashes += 1
  return backslashes % 2 === 1
}
