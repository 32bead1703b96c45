// Reads and writes JSON without rounding integers. Other languages send 64-bit ids as JSON numbers,
// and `JSON.parse` turns 1234567890123456789 into 1234567890123456800.
//
// A reviver or replacer makes JSON several times slower, so only a value that needs one gets one.

// A program that compiles this file may have an older `lib`, without `JSON.rawJSON`.
/// <reference lib="es2026.json" />

const isLarge = (value: unknown): value is number =>
  typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER

/**
 * Searching the parsed value costs a fraction of searching its text for digits. It uses a list
 * instead of recursion, because JSON may be nested deeper than the stack.
 */
function hasLargeNumber(root: unknown): boolean {
  if (typeof root !== 'object' || root === null) return isLarge(root)
  const holders: object[] = [root]
  const visit = (part: unknown): boolean => {
    if (typeof part === 'object' && part !== null) holders.push(part)
    return isLarge(part)
  }
  for (let holder = holders.pop(); holder !== undefined; holder = holders.pop()) {
    const parts: unknown[] = Array.isArray(holder) ? holder : Object.values(holder)
    if (parts.some(visit)) return true
  }
  return false
}

/**
 * Parses JSON, and lets `convert` choose the value of each integer beyond `Number.MAX_SAFE_INTEGER`.
 * A number that is written with a fraction or an exponent is not an integer.
 */
export function parseLargeIntegers(
  text: string,
  convert: (digits: string, rounded: number) => unknown,
): unknown {
  const parsed: unknown = JSON.parse(text)
  if (!hasLargeNumber(parsed)) return parsed
  return JSON.parse(text, (_key, value: unknown, { source = '' }) => {
    return isLarge(value) && /^-?\d+$/.test(source) ? convert(source, value) : value
  })
}

/**
 * Parses JSON for a user's code. An integer becomes a bigint if a number would print other digits,
 * even if it holds the integer exactly: 2^60 prints as 1152921504606847000, which is another id.
 * Whatever JavaScript has sent as a number therefore arrives as one.
 */
export const parseExactJson = (text: string): unknown =>
  parseLargeIntegers(text, (digits, rounded) =>
    String(rounded) === digits ? rounded : BigInt(digits),
  )

/**
 * Parses JSON that will only be written again. It makes no bigint, which an application's own
 * `BigInt.prototype.toJSON` would turn into text.
 */
export const parseJsonToForward = (text: string): unknown =>
  parseLargeIntegers(text, (digits) => JSON.rawJSON(digits))

/** Is like `JSON.stringify`, but writes a bigint as an integer. */
export function stringifyExactJson(value: unknown): string | undefined {
  try {
    return JSON.stringify(value)
  } catch {
    // If a bigint was not the cause, this throws the same error again.
    return JSON.stringify(value, (_key, part: unknown) =>
      typeof part === 'bigint' ? JSON.rawJSON(String(part)) : part,
    )
  }
}
