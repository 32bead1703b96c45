// Reads numbers as spreadsheets save them, with a decimal comma or with separators between the
// thousands. The result is the text of a JSON number, so that no digit is lost.

export const decimalMarks = ['point', 'comma'] as const
export type DecimalMark = (typeof decimalMarks)[number]

function buildPattern(mark: string, groupings: readonly string[]): RegExp {
  const whole = [String.raw`0|[1-9]\d*`, ...groupings].join('|')
  return new RegExp(String.raw`^([-+−]?)(${whole}|(?=${mark}))(?:${mark}(\d+))?([eE][+-]?\d+)?$`)
}

const thousands = (separators: readonly string[]): string[] =>
  separators.map((separator) => String.raw`[1-9]\d{0,2}(?:${separator}\d{3})+`)
/** India groups by two above the thousands, as in 12,34,567. */
const lakhs = String.raw`[1-9]\d?(?:,\d\d)+,\d{3}`

const patterns: Readonly<Record<DecimalMark, RegExp>> = {
  point: buildPattern('[.]', [...thousands([',', String.raw`\s`, "['’]"]), lakhs]),
  comma: buildPattern(',', thousands(['[.]', String.raw`\s`, "['’]"])),
}

/**
 * Returns the number that the text is with the given decimal mark, or undefined if it is none.
 * `1.250` is a number with either mark, and the caller must decide between the two.
 */
export function spellOutNumber(text: string, mark: DecimalMark): string | undefined {
  const [, sign, whole = '', fraction, exponent = ''] = patterns[mark].exec(text.trim()) ?? []
  if (sign === undefined) return undefined
  const digits = whole.replaceAll(/\D/g, '') || '0'
  return `${/[-−]/.test(sign) ? '-' : ''}${digits}${fraction ? `.${fraction}` : ''}${exponent}`
}
