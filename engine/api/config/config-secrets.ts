// Values of headers that prove who the sender is: an export is kept in version control, so they are
// not in it.
// Owns: which those are, and that they stay as they are where an export is applied again.
// Does not: know credentials, which definitions name and which are never given out.

import type { Violations } from '#engine/kernel/violations'
import type { Message } from './config-kinds.ts'

/** Stands for the value that the cluster has. */
export const keptSecret = '<secret>'

const isSecretName = (name: string): boolean =>
  /authorization|cookie|token|secret|password|api-?key/i.test(name)

type Change = (value: string, path: readonly string[]) => string

export function withoutSecrets<Part>(part: Part): Part {
  return changed(part, [], () => keptSecret)
}

/**
 * With the values of `before`, of which there may be none; what is missing there is refused. A
 * value goes to the receiver that it was made for, wherever that stands by now, and to no other.
 */
export function withSecrets(
  message: Message,
  before: Message | undefined,
  { v, path }: { readonly v: Violations; readonly path: string },
): Message {
  const known = carriersIn(before)
  return changed(message, [], (value, steps) => {
    if (value !== keptSecret) return value
    const carrier = steps.slice(0, -2)
    const name = steps.at(-1) ?? ''
    const found = secretOf(known, { name, place: carrier.join('.'), to: at(message, carrier) })
    if (found !== undefined) return found
    const field = steps
      .map(snake)
      .join('.')
      .replaceAll(/\.(\d+)/g, '[$1]')
    v.add(
      `${path}.${field}`,
      'was left out of the export, and there is none for this receiver here: make a credential ' +
        'with "schedctl credential create" and name it in "credential", or write the value',
    )
    return value
  })
}

/** What has headers: the request of a webhook, or a message for a broker. */
interface Carrier {
  readonly place: string
  readonly part: Message
}

function carriersIn(part: unknown, path: readonly string[] = []): Carrier[] {
  if (typeof part !== 'object' || part === null || part instanceof Uint8Array) return []
  const own = 'headers' in part ? [{ place: path.join('.'), part: part as Message }] : []
  const below = Object.entries(part).flatMap(([name, value]) => carriersIn(value, [...path, name]))
  return [...own, ...below]
}

const at = (part: unknown, steps: readonly string[]): unknown =>
  steps.reduce<unknown>((inner, step) => (inner as Message | undefined)?.[step], part)

/** The one of the same address; or the one of this place, if only its path has changed. */
function secretOf(
  known: readonly Carrier[],
  wanted: { readonly name: string; readonly place: string; readonly to: unknown },
): string | undefined {
  const { name, place, to } = wanted
  const valueOf = ({ part }: Carrier): unknown => (part['headers'] as Message)[name]
  const same = known.filter(({ part }) => addressOf(part) === addressOf(to))
  const values = new Set(same.map(valueOf).filter((value) => typeof value === 'string'))
  const [only] = values
  if (values.size === 1) return only
  const here = (values.size > 1 ? same : known).find((each) => each.place === place)
  if (here === undefined || originOf(here.part) !== originOf(to)) return undefined
  const value = valueOf(here)
  return typeof value === 'string' ? value : undefined
}

/** The address of a webhook, or the connection and destination of a message. */
function addressOf(part: unknown): string {
  const { url, headers: _, ...others } = part as Message
  return typeof url === 'string' ? url : JSON.stringify(others)
}

function originOf(part: unknown): string {
  const { url, connection } = part as Message
  if (typeof url !== 'string') return `connection ${String(connection)}`
  return URL.parse(url)?.origin ?? url
}

/** Values of headers whose names say that they are secret, wherever they are. */
function changed<Part>(part: Part, path: readonly string[], change: Change): Part {
  if (typeof part !== 'object' || part === null || part instanceof Uint8Array) return part
  const isHeaders = path.at(-1) === 'headers'
  const entries = Object.entries(part).map(([name, value]): [string, unknown] => {
    if (!isHeaders) return [name, changed(value as unknown, [...path, name], change)]
    return [name, isSecretName(name) ? change(String(value), [...path, name]) : value]
  })
  if (Array.isArray(part)) return entries.map(([, value]) => value) as Part
  return Object.fromEntries(entries) as Part
}

const snake = (name: string, at: number, path: readonly string[]): string =>
  path[at - 1] === 'headers'
    ? name
    : name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
