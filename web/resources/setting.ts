// A resource's list of settings defines its form, its API request, its update mask and its schedctl
// options, so that the four cannot disagree. This file converts between them. It does not validate
// values, because the server does that and reports errors by field.

import type { Field, Values } from '../controls/form-fields.ts'
import { parseLimitField } from '../controls/form-input.ts'
import type { CommandOptions } from '../text/schedctl.ts'

/** A field whose name is its path in the resource, such as `rateLimit.maxBurstSize`. */
export interface Setting extends Field {
  /** Converts between the API's value and the field's text. The default is plain text. */
  readonly codec?: Codec
  /** The name of the equivalent schedctl option, without the leading dashes. */
  readonly option?: string
  /**
   * Whether the setting exists only in the form, for example to choose which other settings are
   * shown. It is not sent as a field.
   */
  readonly isVirtual?: boolean
  /**
   * The update mask paths to send when this setting changes. The default is `name`. Where the server
   * replaces other settings along with this one, listing them sends their values again.
   */
  readonly paths?: readonly string[]
}

/**
 * Converts between a value in the API and the text of a form field. Empty text always means unset.
 */
export interface Codec {
  /** Formats a value as text. It is never called with undefined. */
  readonly show: (value: never) => string
  /** Parses text into a value. It is never called with empty text. */
  readonly read: (text: string, field: Field) => unknown
  /**
   * Converts the text to the value of the schedctl option. By default the text is used as it is.
   */
  readonly words?: (text: string, field: Field) => CommandOptions[string]
  /**
   * Returns extra option values that make schedctl remove the entries that are in `before` but not
   * in `text`.
   */
  readonly removals?: (before: string, text: string, field: Field) => string[]
  /** Returns the schedctl options that unset the value. The default is `--clear`. */
  readonly unset?: ((option: string) => CommandOptions) | undefined
  /** Whether leading and trailing whitespace is part of the value and must not be trimmed. */
  readonly isExact?: boolean
}

const asGiven = (value: string): string => value
const splitItems = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean)
/**
 * Sets an option to ''. The string is wrapped in a list, because `schedctl()` omits empty values.
 */
const toEmpty = (option: string): CommandOptions => ({ [option]: [''] })

/** Trims spaces, and the invisible characters that come along when text is copied from a chat. */
export const trimPasted = (text: string): string =>
  text.replace(/^[\s\p{Cf}]+|(?<![\s\p{Cf}])[\s\p{Cf}]+$/gu, '')

const text: Codec = { show: asGiven, read: asGiven, unset: toEmpty }

export const codecs = {
  text,
  /** Numbers are sent as text. The server parses them and reports any error. */
  number: { show: String, read: asGiven },
  limit: { show: String, read: (typed, { name }) => parseLimitField(name, typed) },
  duration: { show: durationText, read: asGiven },
  list: { show: (items: string[]) => items.join(', '), read: splitItems, words: splitItems },
  flag: {
    show: (isOn: boolean) => (isOn ? 'true' : ''),
    read: () => true,
    words: () => true,
    unset: (option) => ({ [`no-${option}`]: true }),
  },
  /** A checkbox that determines whether a nested message is present. */
  presence: { show: () => 'true', read: () => ({}) },
} as const satisfies Readonly<Record<string, Codec>>

/**
 * Builds the codec for a value that schedctl reads from a file, which keeps secrets off the command
 * line.
 */
export function fromFile(name: string): Codec {
  return { ...text, words: () => name, isExact: true }
}

/** Formats an API duration without losing precision. For example, `5400s` becomes `1h30m`. */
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

export function toFormValues(settings: readonly Setting[], resource: object): Values {
  const shown = settings.map(({ name, codec = text }) => {
    const value = valueAt(resource, name)
    return [name, value === undefined ? '' : codec.show(value as never)]
  })
  return Object.fromEntries(shown) as Values
}

function readFieldText({ name, codec }: Setting, values: Values): string {
  const typed = values[name] ?? ''
  return codec?.isExact === true ? typed : trimPasted(typed)
}

/** Returns the visible settings whose values differ between `before` and `after`. */
export function findChangedSettings(
  settings: readonly Setting[],
  before: Values,
  after: Values,
): Setting[] {
  return settings.filter(
    (one) =>
      one.isFor?.(after) !== false && readFieldText(one, before) !== readFieldText(one, after),
  )
}

/** Builds the API message that contains the values of the given settings. */
export function buildMessage(settings: readonly Setting[], values: Values): Tree {
  const message: Tree = {}
  for (const setting of settings) {
    const written = readFieldText(setting, values)
    if (written === '' || setting.isVirtual === true) continue
    putAt(message, setting.name, (setting.codec ?? text).read(written, setting))
  }
  return message
}

export function buildSettingOptions(
  settings: readonly Setting[],
  values: Values,
  before: Values = {},
): CommandOptions {
  const cleared: string[] = []
  const options = settings.map((setting): CommandOptions => {
    const { option, codec = text } = setting
    if (option === undefined) return {}
    const written = readFieldText(setting, values)
    const words = written === '' ? [] : (codec.words?.(written, setting) ?? written)
    const removals = codec.removals?.(readFieldText(setting, before), written, setting) ?? []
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
