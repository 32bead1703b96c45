// Hides the secrets in headers and in the queries of URLs from exports, which end up in version
// control, and restores them when an export is applied.

import { findParameter, mapParameters } from '#engine/kernel/secret-names'
import type { Violations } from '#engine/kernel/violations'
import { snakeCase } from '#proto'
import { isMessage } from '../access/request-scope.ts'
import { mapFields, type Message } from './config-kinds.ts'
import { hideHeader, hideUrl, isPlaceholder, withoutSchemePrefix } from './secret-placeholders.ts'

/** A diff names its fields in snake case. */
const urlFields = ['url', 'icsUrl', 'ics_url'] as const

/** A part of a definition that can hold secrets: a webhook, a broker message or a calendar. */
interface Holder {
  readonly part: Message
  readonly path: readonly string[]
  /** The events of the callback that it belongs to, or ''. */
  readonly events: string
}

interface Changes {
  readonly url: (url: string, holder: Holder, field: string) => string
  readonly header: (name: string, value: string, holder: Holder) => string
}

export function withoutSecrets<Part>(part: Part): Part {
  return mapHolders(part, (holder) => changeValues(holder, { url: hideUrl, header: hideHeader }))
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
  const holders = { known: listHolders(before), given: listHolders(message) }
  const refuse = (holder: Holder, field: string, why: string): void => {
    const steps = [path, ...holder.path.map(snakeCase), field]
    v.add(steps.join('.').replaceAll(/\.(\d+)(?=\.)/g, '[$1]'), why)
  }
  const url: Changes['url'] = (given, holder, field) =>
    mapParameters(withoutSchemePrefix(given), (parameter) => {
      const { name, value } = parameter
      if (!isPlaceholder(name, value)) return value
      const found = findStoredSecret(holders, holder, {
        addressOf: (part) => hideUrl(addressOf(part)),
        valueOf: (part) => findParameter(addressOf(part), parameter),
      })
      if (found !== undefined) return found
      const why = `its parameter "${name}" ${leftOut}: write the value in place of ${value}`
      refuse(holder, snakeCase(field), why)
      return value
    })
  const header: Changes['header'] = (name, value, holder) => {
    if (!isPlaceholder(name, value)) return value
    const valueOf = (part: Message): unknown => (part['headers'] as Message | undefined)?.[name]
    const found = findStoredSecret(holders, holder, { addressOf, valueOf })
    if (found !== undefined) return found
    const remedy = 'make a credential with "schedctl credential create" and name it in "credential"'
    refuse(holder, `headers.${name}`, `${leftOut}: ${remedy}, or write the value`)
    return value
  }
  return mapHolders(message, (holder) => changeValues(holder, { url, header }))
}

const leftOut = 'was left out of the export, and there is none for this receiver here'

/**
 * Finds the stored value for the same address, or for the same position in the definition if only
 * the URL's path or query has changed. Callbacks may share an address and differ in their secrets.
 * Those are told apart by their events, and then by their position, unless the file removes a twin.
 */
function findStoredSecret(
  { known, given }: { readonly known: Holder[]; readonly given: Holder[] },
  wanted: Holder,
  read: {
    readonly addressOf: (part: Message) => string
    readonly valueOf: (part: Message) => unknown
  },
): string | undefined {
  const valuesOf = (holders: readonly Holder[]): string[] => [
    ...new Set(holders.map(({ part }) => read.valueOf(part)).filter(isString)),
  ]
  const same = known.filter(({ part }) => read.addressOf(part) === read.addressOf(wanted.part))
  const here = (valuesOf(same).length > 0 ? same : known).filter(
    ({ part, path }) =>
      path.join() === wanted.path.join() && originOf(part) === originOf(wanted.part),
  )
  const candidates = [same, same.filter(({ events }) => events === wanted.events)]
  const hasLostTwin = countTwins(given, wanted) < countTwins(known, wanted)
  if (!hasLostTwin || valuesOf(same).length === 0) candidates.push(here)
  return candidates.map(valuesOf).find((values) => values.length === 1)?.[0]
}

/** Counts the holders whose address looks like that of `wanted` in an export. */
function countTwins(holders: readonly Holder[], wanted: Holder): number {
  const address = hideUrl(addressOf(wanted.part))
  return holders.filter(({ part }) => hideUrl(addressOf(part)) === address).length
}

const isString = (value: unknown): value is string => typeof value === 'string'

const urlOf = (part: Message): string | undefined =>
  urlFields.map((field) => part[field]).find(isString)

/** Returns the URL, or the connection and destination of a broker message. */
function addressOf(part: Message): string {
  const { headers: _, ...others } = part
  return urlOf(part) ?? JSON.stringify(others)
}

function originOf(part: Message): string {
  const url = urlOf(part)
  if (url === undefined) return `connection ${String(part['connection'])}`
  return URL.parse(withoutSchemePrefix(url))?.origin ?? url
}

/** Changes the URL first, so that headers are matched by the whole URL, with its secrets. */
function changeValues(holder: Holder, changes: Changes): Message {
  const part: Record<string, unknown> = { ...holder.part }
  for (const field of urlFields) {
    const url = part[field]
    if (isString(url)) part[field] = changes.url(url, holder, field)
  }
  const { headers } = part
  if (!isMessage(headers)) return part
  const entries = Object.entries(headers).map(([name, value]) => [
    name,
    changes.header(name, String(value), { ...holder, part }),
  ])
  return { ...part, headers: Object.fromEntries(entries) }
}

function listHolders(definition: Message | undefined): Holder[] {
  const holders: Holder[] = []
  mapHolders(definition, (holder) => {
    holders.push(holder)
    return holder.part
  })
  return holders
}

/** Replaces every holder, at any depth. */
function mapHolders<Part>(
  part: Part,
  change: (holder: Holder) => Message,
  { path, events }: Omit<Holder, 'part'> = { path: [], events: '' },
): Part {
  if (!isMessage(part)) return part
  if ('headers' in part || urlOf(part) !== undefined) return change({ part, path, events }) as Part
  const own = Array.isArray(part['events']) ? part['events'].join() : events
  const entries = Object.entries(part).map(([name, value]): [string, unknown] => {
    // A label may be named "url".
    if (mapFields.has(name)) return [name, value]
    return [name, mapHolders(value, change, { path: [...path, name], events: own })]
  })
  if (Array.isArray(part)) return entries.map(([, value]) => value) as Part
  return Object.fromEntries(entries) as Part
}
