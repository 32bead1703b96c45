// Header lookup across the representations that HTTP servers use.

/** The headers of `node:http`, Express, Fetch or a serverless platform. */
export type HeaderSource =
  | { get(name: string): string | null }
  | Readonly<Record<string, string | readonly string[] | undefined>>

/**
 * Returns a header's value, or undefined if it is missing or is a list. `name` must be in lower
 * case.
 */
export function getHeader(headers: HeaderSource, name: string): string | undefined {
  if (isHeaders(headers)) return headers.get(name) ?? undefined
  const value = headers[name] ?? headers[findKeyIgnoringCase(headers, name)]
  return typeof value === 'string' ? value : undefined
}

const isHeaders = (headers: HeaderSource): headers is { get(name: string): string | null } =>
  typeof headers.get === 'function'

/**
 * Finds a header's name in any capitalization, because serverless gateways do not lower-case names.
 */
function findKeyIgnoringCase(headers: object, name: string): string {
  return Object.keys(headers).find((key) => key.toLowerCase() === name) ?? name
}
