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
 * Finds the stored value for a placeholder, or nothing if it could be another receiver's.
 *
 * Callbacks may share an address and differ in their secrets. Such twins are told apart by their
 * events, and then by their position, unless the file removes one of them.
 *
 * If the URL's path or query has changed, the value comes from an address of the same host that the
 * file no longer has. A position says nothing then, since the file may also delete a callback.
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
  const twins = valuesOf(same).length > 0 ? same : listTwins(known, wanted)
  const hasMoved = valuesOf(twins).length === 0
  const sources = hasMoved ? known.filter((one) => mayHaveBecome(one, wanted, given)) : twins
  const candidates = [sources, sources.filter(({ events }) => events === wanted.events)]
  if (!hasMoved && listTwins(given, wanted).length >= listTwins(known, wanted).length) {
    candidates.push(twins.filter(({ path }) => path.join() === wanted.path.join()))
  }
  return candidates.map(valuesOf).find((values) => values.length === 1)?.[0]
}

/** Returns whether `edited` may be `stored` with another path or query. */
function mayHaveBecome(stored: Holder, edited: Holder, given: readonly Holder[]): boolean {
  const placeOf = ({ path }: Holder): string => path.filter((step) => !/^\d+$/.test(step)).join()
  if (placeOf(stored) !== placeOf(edited)) return false
  if (originOf(stored.part) !== originOf(edited.part)) return false
  const isStillThere = (one: Holder): boolean =>
    placeOf(one) === placeOf(stored) && one.events === stored.events
  return !listTwins(given, stored).some(isStillThere)
}

/** Lists the holders whose address looks like that of `wanted` in an export. */
function listTwins(holders: readonly Holder[], wanted: Holder): Holder[] {
  const address = hideUrl(addressOf(wanted.part))
  return holders.filter(({ part }) => hideUrl(addressOf(part)) === address)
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
