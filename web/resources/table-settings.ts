// The settings for the rows of proto/fields.ts. The type of a field decides its control and codec.

import { h } from 'preact'
import { type DefinedMessage, type OfferedField, offeredFields, type Section } from '#proto/fields'
import type { Values } from '../form-fields.ts'
import { zoneName } from '../zone.ts'
import { choicesOf, codecOf } from './field-codecs.ts'
import { type Setting, valuesOf } from './setting.ts'

interface Layout {
  /** In the order of the form. A section that is left out keeps its plain title, and is last. */
  readonly titles: Readonly<Partial<Record<Section, string>>>
  /** What a row cannot say, by the field's path. */
  readonly changes?: Readonly<Record<string, Partial<Setting>>>
}

/** A setting for each field that has an option. One without a label is not for a form. */
export function tableSettings(message: DefinedMessage, { titles, changes }: Layout): Setting[] {
  const fields = offeredFields(message)
  const order = [undefined, ...Object.keys(titles)]
  const rankOf = ({ section }: OfferedField): number =>
    order.includes(section) ? order.indexOf(section) : order.length
  return fields
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map((field) => ({
      ...settingOf(field),
      ...(field.section && { section: titles[field.section] ?? `More: ${field.section}` }),
      ...partOfWhole(field, fields),
      ...changes?.[field.path],
    }))
}

/** Times are typed in the zone of the top bar, which may not be a schedule's. */
const InZone = (): string => `In ${zoneName()}.`

function settingOf(field: OfferedField): Setting {
  const { path: name, label = '', hint = '', option, type, isList, sets } = field
  const codec = codecOf(field)
  const setting = { name, label, hint, option, codec, isHalf: field.empty !== 'always' }
  if (type === 'bool' || sets !== undefined) return { ...setting, type: 'checkbox' }
  if (type === 'enum' && !isList) return { ...setting, choices: choicesOf(field) }
  const isLong = type === 'bytes' || type === 'map' || (isList === true && type !== 'Duration')
  const look = type === 'Timestamp' && { hint: '2027-01-31 15:00', help: h(InZone, {}) }
  return { ...setting, isLong, ...look }
}

/** The other fields of a message that is replaced as a whole appear once its first is filled in. */
function partOfWhole(field: OfferedField, all: readonly OfferedField[]): Partial<Setting> {
  const { parent } = field
  if (parent?.whole === undefined) return {}
  const first = all.find((one) => one.parent === parent) ?? field
  return { paths: [parent.path], ...(first !== field && shownWith(first.path)) }
}

export const shownWith = (name: string): Pick<Setting, 'isFor'> => ({
  isFor: (values: Values) => Boolean(values[name]?.trim()),
})

/** Rows for a page. The pages describe the fields without `since` in their own words. */
export function newerRows(message: DefinedMessage, resource: object): [string, string][] {
  const newer = offeredFields(message).filter(({ since, label }) => since && label)
  return newer.map(settingOf).map((setting) => {
    const value = valuesOf([setting], resource)[setting.name] ?? ''
    const shown = setting.type === 'checkbox' ? 'yes' : choiceLabel(setting, value)
    return [setting.label, value && shown]
  })
}

/** The value itself if it is none of the setting's choices. */
export function choiceLabel({ choices }: Setting, value = ''): string {
  return choices?.find((choice) => choice[0] === value)?.[1] ?? value
}

export function settingAt(settings: readonly Setting[], name: string): Setting {
  const setting = settings.find((one) => one.name === name)
  if (setting === undefined) throw new Error(`there is no setting ${name}`)
  return setting
}
