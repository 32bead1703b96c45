// Header lookup across the representations that HTTP servers use.

/** The headers of `node:http`, Express, Fetch or a serverless platform. */
export type HeaderSource =
  | { get(name: string): string | null }
  | Readonly<Record<string, string | readonly string[] | undefined>>

/** `name` in lower case. Undefined if there is none, or more than one. */
export function headerOf(headers: HeaderSource, name: string): string | undefined {
  if (isHeaders(headers)) return headers.get(name) ?? undefined
  const value = headers[name] ?? headers[spelledOtherwise(headers, name)]
  return typeof value === 'string' ? value : undefined
}

const isHeaders = (headers: HeaderSource): headers is { get(name: string): string | null } =>
  typeof headers['get'] === 'function'

/** Serverless gateways preserve the sender's capitalization. */
function spelledOtherwise(headers: object, name: string): string {
  return Object.keys(headers).find((key) => key.toLowerCase() === name) ?? name
}
