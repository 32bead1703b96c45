// Parses base64 in the standard or the URL-safe alphabet, with or without padding.

import { readAs, type Reading, quoteInput, unreadable } from './reading.ts'

/** Validates base64, and returns it in the standard alphabet with padding. */
export function readBytes(text: string): Reading<string> {
  const compact = text.replaceAll(/\s+/g, '')
  const advice = 'write text as …Text: "…" and JSON as …Json: {…} instead'
  if (!/^[A-Za-z0-9+/_-]*={0,2}$/.test(compact)) {
    return unreadable(`${quoteInput(text)} is not base64`, advice)
  }
  const canonical = Buffer.from(compact, 'base64').toString('base64')
  const plain = (one: string): string =>
    one.replaceAll('-', '+').replaceAll('_', '/').replace(/=+$/, '')
  // In real base64 the bits after the last byte are zero; in an ordinary word they rarely are.
  if (plain(canonical) !== plain(compact))
    return unreadable(`${quoteInput(text)} is not base64`, advice)
  return readAs(canonical)
}
