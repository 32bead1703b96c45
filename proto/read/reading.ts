// The result of parsing user input: a value, or the problem and its fix. Parsers do not throw,
// because only the caller knows where the input came from and which kind of error to raise.

export type Reading<T> =
  | { readonly ok: true; readonly value: T }
  /** The input was refused. The two texts say what is wrong with it, and how to fix it. */
  | { readonly ok: false; readonly wrong: string; readonly howToFix: string }

export function readAs<T>(value: T): Reading<T> {
  return { ok: true, value }
}

export function unreadable(wrong: string, advice: string): Reading<never> {
  return { ok: false, wrong, howToFix: advice }
}

const quotedCharsMax = 60

/** Quotes a value for an error message, truncating long ones. */
export function quoteInput(value: unknown): string {
  // JSON would write NaN and Infinity as null, and throws on a bigint.
  const isNumeric = typeof value === 'number' || typeof value === 'bigint'
  const text = isNumeric ? String(value) : (JSON.stringify(value) ?? String(value))
  return text.length <= quotedCharsMax ? text : `${text.slice(0, quotedCharsMax)}…`
}
