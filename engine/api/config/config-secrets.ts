// Redacts authentication headers from exports, which end up in version control, and restores their
// values when an export is applied.

import type { Violations } from '#engine/kernel/violations'
import { snakeCase } from '#proto'
import { isMessage } from '../access/request-scope.ts'
import type { Message } from './config-kinds.ts'

/** Replaces a secret in an export. When the export is applied, it means "keep the stored value". */
export const secretPlaceholder = '<secret>'

const isSecretName = (name: string): boolean =>
  /authorization|cookie|token|secret|password|api-?key/i.test(name)

type Change = (value: string, path: readonly string[]) => string

export function withoutSecrets<Part>(part: Part): Part {
  return mapSecretHeaders(part, [], () => secretPlaceholder)
}

/**
 * Replaces each placeholder with the value from the stored definition `before`, or adds a violation
 * if there is none. Values are matched by their receiver (the URL or broker destination), which may
 * have moved within the definition. A secret is never given to a different receiver.
 */
export function restoreSecrets(
  message: Message,
  before: Message | undefined,
  { v, path }: { readonly v: Violations; readonly path: string },
): Message {
  const known = findHeaderHolders(before)
  return mapSecretHeaders(message, [], (value, steps) => {
    if (value !== secretPlaceholder) return value
    const carrier = steps.slice(0, -2)
    const name = steps.at(-1) ?? ''
    const found = findStoredSecret(known, {
      name,
      position: carrier.join('.'),
      to: getAtPath(message, carrier),
    })
    if (found !== undefined) return found
    const field = steps.map((step, i) => (steps[i - 1] === 'headers' ? step : snakeCase(step)))
    v.add(
      `${path}.${field.join('.').replaceAll(/\.(\d+)/g, '[$1]')}`,
      'was left out of the export, and there is none for this receiver here: make a credential ' +
        'with "schedctl credential create" and name it in "credential", or write the value',
    )
    return value
  })
}

/** A part of a definition that has headers: a webhook request or a broker message. */
interface HeaderHolder {
  readonly position: string
  readonly part: Message
}

function findHeaderHolders(part: unknown, path: readonly string[] = []): HeaderHolder[] {
  if (!isMessage(part)) return []
  const own = 'headers' in part ? [{ position: path.join('.'), part }] : []
  const below = Object.entries(part).flatMap(([name, value]) =>
    findHeaderHolders(value, [...path, name]),
  )
  return [...own, ...below]
}

const getAtPath = (part: unknown, steps: readonly string[]): unknown =>
  steps.reduce<unknown>((inner, step) => (inner as Message | undefined)?.[step], part)

/**
 * Finds the stored header value for the same address, or for the same position in the definition if
 * only the URL's path has changed.
 */
function findStoredSecret(
  known: readonly HeaderHolder[],
  wanted: { readonly name: string; readonly position: string; readonly to: unknown },
): string | undefined {
  const { name, position, to } = wanted
  const valueOf = ({ part }: HeaderHolder): unknown => (part['headers'] as Message)[name]
  const same = known.filter(({ part }) => addressOf(part) === addressOf(to))
  const values = new Set(same.map(valueOf).filter((value) => typeof value === 'string'))
  const [only] = values
  if (values.size === 1) return only
  const here = (values.size > 1 ? same : known).find((each) => each.position === position)
  if (here === undefined || originOf(here.part) !== originOf(to)) return undefined
  const value = valueOf(here)
  return typeof value === 'string' ? value : undefined
}

/** Returns the URL of a webhook, or the connection and destination of a broker message. */
function addressOf(part: unknown): string {
  const { url, headers: _, ...others } = part as Message
  return typeof url === 'string' ? url : JSON.stringify(others)
}

function originOf(part: unknown): string {
  const { url, connection } = part as Message
  if (typeof url !== 'string') return `connection ${String(connection)}`
  return URL.parse(url)?.origin ?? url
}

/** Maps the value of every secret header, at any depth. */
function mapSecretHeaders<Part>(part: Part, path: readonly string[], change: Change): Part {
  if (!isMessage(part)) return part
  const isHeaders = path.at(-1) === 'headers'
  const entries = Object.entries(part).map(([name, value]): [string, unknown] => {
    if (!isHeaders) return [name, mapSecretHeaders(value, [...path, name], change)]
    return [name, isSecretName(name) ? change(String(value), [...path, name]) : value]
  })
  if (Array.isArray(part)) return entries.map(([, value]) => value) as Part
  return Object.fromEntries(entries) as Part
}
