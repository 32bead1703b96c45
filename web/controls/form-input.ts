// Parses the text of form fields, and formats values as field text or as schedctl options.

import { FieldError } from './field-error.ts'
import { quoteForShell, schedctl } from '../text/schedctl.ts'

type Pairs = Readonly<Record<string, string | undefined>>

/** Parses one pair per line: `name=value`, or `Name: value` if the separator is a colon. */
export function parsePairLines(field: string, text = '', separator = '='): Record<string, string> {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return Object.fromEntries(
    lines.map((line) => {
      const at = line.indexOf(separator)
      if (at > 0) return [line.slice(0, at).trim(), line.slice(at + 1).trim()]
      throw new FieldError(field, `"${line}" is not written as name${separator}value.`)
    }),
  )
}

export function pairLines(pairs: Pairs = {}, separator = '='): string[] {
  return Object.entries(pairs).map(([name, value = '']) => `${name}${separator}${value}`)
}

/** Parses a number. Returns undefined if the field is empty. */
export function parseNumberField(field: string, text = ''): number | undefined {
  if (text.trim() === '') return undefined
  if (Number.isFinite(Number(text))) return Number(text)
  throw new FieldError(field, `"${text}" is not a number.`)
}

/** Parses a limit. The server may take a 0 for "not set", and would then remove the limit. */
export function parseLimitField(field: string, text = ''): number | undefined {
  const limit = parseNumberField(field, text)
  if (limit === 0) throw new FieldError(field, 'Write more than 0, or leave it empty.')
  return limit
}

/**
 * Decodes a payload to its exact text, without indenting JSON. Returns undefined for binary data.
 */
export function payloadText(base64 = ''): string | undefined {
  const raw = Uint8Array.fromBase64(base64)
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(raw)
  } catch {
    return undefined
  }
}

/** Builds a schedctl command that passes `payload`, if there is one, with `--data`. */
export function buildCommandWithPayload(
  payload: string | undefined,
  ...[command, operands, options]: Parameters<typeof schedctl>
): string {
  // Some payloads have to be piped in. As an argument, `-` would mean standard input, `@name` would
  // mean a file, and an empty value would be omitted.
  if (payload === undefined || !/^(?:@|-?$)/.test(payload)) {
    return schedctl(command, operands, { ...options, data: payload })
  }
  const reader = schedctl(command, operands, { ...options, data: '-' })
  return `printf %s ${quoteForShell(payload)} | ${reader}`
}
