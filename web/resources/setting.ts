// One table of settings gives a resource its form, its request, its update mask and its schedctl
// options, so that the four cannot disagree. Pure.
// Does not: validate values; the cluster does, and names the field.

import type { Field, Values } from '../form-fields.ts'
import type { CommandOptions } from '../schedctl.ts'

/** A field whose name is its path in the resource, such as `rateLimit.maxBurstSize`. */
export interface Setting extends Field {
  /** Default: text. */
  readonly codec?: Codec
  /** Its option of schedctl, without dashes. */
  readonly option?: string
  /** Only chooses among other settings, and is not sent. */
  readonly isVirtual?: boolean
  /** What a change of it replaces in a schedule. Default: its own path. */
  readonly paths?: readonly string[]
}

/** Between a value in the API and the text of a field. Empty text always means unset. */
export interface Codec {
  /** Never sees undefined. */
  readonly show: (value: never) => string
  /** Never sees empty text. */
  readonly read: (text: string, field: Field) => unknown
  /** The value of the option. Default: the text. */
  readonly words?: (text: string, field: Field) => CommandOptions[string]
  /** Further values of the option, which remove the entries that only `before` has. */
  readonly removals?: (before: string, text: string, field: Field) => string[]
  /** How schedctl unsets the option; default: `--clear`. */
  readonly unset?: ((option: string) => CommandOptions) | undefined
  /** Spaces at its ends belong to the value. */
  readonly isExact?: boolean
}

const asGiven = (value: string): string => value
const itemsOf = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean)
/** `schedctl()` leaves out an empty text, but not a list that holds one. */
const toEmpty = (option: string): CommandOptions => ({ [option]: [''] })

const text: Codec = { show: asGiven, read: asGiven, unset: toEmpty }

export const codecs = {
  text,
  /** The API reads numbers from text too, and says what is wrong with them. */
  number: { show: String, read: asGiven, unset: (option) => ({ [option]: 0 }) },
  duration: { show: durationText, read: asGiven },
  list: { show: (items: string[]) => items.join(', '), read: itemsOf, words: itemsOf },
  flag: {
    show: (isOn: boolean) => (isOn ? 'true' : ''),
    read: () => true,
    words: () => true,
    unset: (option) => ({ [`no-${option}`]: true }),
  },
  /** A checkbox for a message that is set or not. */
  presence: { show: () => 'true', read: () => ({}) },
} as const satisfies Readonly<Record<string, Codec>>

/** Text that schedctl reads from a file, so that no secret is in a command line. */
export function fromFile(name: string): Codec {
  return { ...text, words: () => name, isExact: true }
}

/** Exact, unlike `span`: `5400s` is `1h30m`. */
export function durationText(duration: string): string {
  const units = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 }
  let restMs = Math.round(Number.parseFloat(duration) * 1_000)
  let written = ''
  for (const [unit, unitMs] of Object.entries(units)) {
    if (restMs >= unitMs) written += `${Math.floor(restMs / unitMs)}${unit}`
    restMs %= unitMs
  }
  return written || '0s'
}

type Tree = Record<string, unknown>

export const valueAt = (tree: object, path: string): unknown =>
  path.split('.').reduce<unknown>((at, key) => (at as Tree)?.[key], tree)

export function putAt(tree: Tree, path: string, value: unknown): void {
  const keys = path.split('.')
  const last = keys.pop() ?? ''
  const parent = keys.reduce((at, key) => (at[key] ??= {}) as Tree, tree)
  parent[last] = value
}

export function valuesOf(settings: readonly Setting[], resource: object): Values {
  const shown = settings.map(({ name, codec = text }) => {
    const value = valueAt(resource, name)
    return [name, value === undefined ? '' : codec.show(value as never)]
  })
  return Object.fromEntries(shown) as Values
}

function textOf({ name, codec }: Setting, values: Values): string {
  const typed = values[name] ?? ''
  return codec?.isExact === true ? typed : typed.trim()
}

/** The settings in sight whose values differ. */
export function changedOf(settings: readonly Setting[], before: Values, after: Values): Setting[] {
  return settings.filter(
    (one) => one.isFor?.(after) !== false && textOf(one, before) !== textOf(one, after),
  )
}

/** The resource as far as these settings describe it. */
export function messageOf(settings: readonly Setting[], values: Values): Tree {
  const message: Tree = {}
  for (const setting of settings) {
    const written = textOf(setting, values)
    if (written === '' || setting.isVirtual === true) continue
    putAt(message, setting.name, (setting.codec ?? text).read(written, setting))
  }
  return message
}

export function optionsOf(
  settings: readonly Setting[],
  values: Values,
  before: Values = {},
): CommandOptions {
  const cleared: string[] = []
  const options = settings.map((setting): CommandOptions => {
    const { option, codec = text } = setting
    if (option === undefined) return {}
    const written = textOf(setting, values)
    const words = written === '' ? [] : (codec.words?.(written, setting) ?? written)
    const removals = codec.removals?.(textOf(setting, before), written, setting) ?? []
    if (removals.length > 0) return { [option]: [words, removals].flat().map(String) }
    if (written !== '') return { [option]: words }
    if (codec.unset === undefined) cleared.push(option)
    return codec.unset?.(option) ?? {}
  })
  return Object.assign(
    {},
    ...options,
    cleared.length > 0 && { clear: cleared.join() },
  ) as CommandOptions
}
