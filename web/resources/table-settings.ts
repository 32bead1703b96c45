// Generates form settings from the field table in proto/fields.ts, which declares the fields of
// every resource. A field's type determines its control and its codec.

import {
  type DefinedMessage,
  findChoosablePart,
  listChoosableParts,
  type OfferedField,
  offeredFields,
  type Section,
} from '#proto/fields'
import { readDate } from '#proto/time'
import type { Values } from '../controls/form-fields.ts'
import { describeTime, timeField } from '../controls/time-field.ts'
import { zoneName } from '../text/zone.ts'
import { listEnumChoices, chooseCodec, splitLines } from './field-codecs.ts'
import { type Setting, toFormValues } from './setting.ts'
import { syntaxes } from './syntaxes.ts'

interface Layout {
  /**
   * The titles of the form's sections, in display order. Unlisted sections come last, with a
   * default title.
   */
  readonly titles?: Readonly<Partial<Record<Section, string>>>
  /** Overrides for properties that the field table cannot express, keyed by the field's path. */
  readonly changes?: Readonly<Record<string, Partial<Setting>>>
  /**
   * Whether the user has chosen a part of the message, so that the form shows its fields. By
   * default, the chosen part is the one that the setting `kind` names.
   */
  readonly isChosen?: (part: string, values: Values) => boolean
}

/**
 * Returns a setting for each field that has a schedctl option. Settings without a label are not
 * meant to appear in a form.
 */
export function tableSettings(message: DefinedMessage, layout: Layout): Setting[] {
  const { titles = {}, changes } = layout
  const fields = offeredFields(message)
  const order = [undefined, ...Object.keys(titles)]
  const rankOf = ({ section }: OfferedField): number =>
    order.includes(section) ? order.indexOf(section) : order.length
  return fields
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .map((field) => ({
      ...buildSetting(field),
      ...(field.section && { section: titles[field.section] ?? `More: ${field.section}` }),
      ...linkToParentMessage(field, fields),
      ...showIfChosen(field, layout),
      ...changes?.[field.path],
    }))
}

/** The settings for the form that creates a resource, and for the one that edits it. */
export function formSettings(message: DefinedMessage, layout: Layout = {}): Setting[] {
  const fields = new Map(offeredFields(message).map((field) => [field.path, field]))
  return tableSettings(message, layout).flatMap((setting) => {
    const { noForm, isImmutable = false } = fields.get(setting.name) ?? {}
    return noForm === undefined ? { ...setting, isFixed: isImmutable } : []
  })
}

/** The setting that chooses the kind of a channel or a credential. */
export function kindSetting(message: DefinedMessage): Setting {
  const choices = listChoosableParts(message)
  return { name: 'kind', label: 'Kind', choices, isVirtual: true, isFixed: true }
}

/** The kind that a stored channel or credential has. */
export function findKind(message: DefinedMessage, resource: object) {
  const [name = '', label = ''] = listChoosableParts(message).find(([one]) => one in resource) ?? []
  return { name, label }
}

function showIfChosen(field: OfferedField, { isChosen }: Layout): Partial<Setting> {
  const part = findChoosablePart(field)
  if (part === undefined) return {}
  return { isFor: (values) => isChosen?.(part, values) ?? values['kind'] === part }
}

/** A date alone is in the schedule's own zone, which may differ from the display zone. */
function describeTimesOrDates(text: string, values: Values): string {
  const zone = zoneName(values['spec.timeZone']?.trim() || 'UTC')
  const describe = (line: string): string => {
    const date = readDate(line)
    return date === undefined ? describeTime(line) : `The whole of ${date}, ${zone}.`
  }
  if (text.trim() === '') return `In ${zoneName()}. A date alone is that whole day in ${zone}.`
  return splitLines(text).map(describe).join('\n')
}

const describeTimes = (text: string): string =>
  text.trim() === ''
    ? describeTime('')
    : splitLines(text)
        .map((line) => describeTime(line))
        .join('\n')

function buildSetting(field: OfferedField): Setting {
  const { path: name, label = '', hint = '', option, type, isList, sets } = field
  const { note: help, isRequired = false, syntax } = field
  const isHalf = field.empty !== 'always' && help === undefined
  const setting = { name, label, hint, help, option, codec: chooseCodec(field), isHalf, isRequired }
  if (syntax !== undefined) {
    const look = type === 'Timestamp' && { ...timeField, describe: describeTimesOrDates }
    return { ...setting, ...syntaxes[syntax], ...look }
  }
  if (type === 'bool' || sets !== undefined) return { ...setting, type: 'checkbox' }
  if (type === 'enum' && !isList) return { ...setting, choices: listEnumChoices(field) }
  const isLong = type === 'bytes' || type === 'map' || (isList === true && type !== 'Duration')
  const look = type === 'Timestamp' && { ...timeField, describe: describeTimes }
  return { ...setting, isLong, ...look }
}

/**
 * Handles a field of a nested message that can only be replaced as a whole. Changing the field
 * updates the whole message, and the other fields stay hidden until the first one is filled in.
 */
function linkToParentMessage(field: OfferedField, all: readonly OfferedField[]): Partial<Setting> {
  const { parent } = field
  if (parent?.whole === undefined) return {}
  const first = all.find((one) => one.parent === parent) ?? field
  return { paths: [parent.path], ...(first !== field && showWhenFilled(first.path)) }
}

export const showWhenFilled = (name: string): Pick<Setting, 'isFor'> => ({
  isFor: (values: Values) => Boolean(values[name]?.trim()),
})

/**
 * Returns label and value rows for a detail page, for the fields that were added in a later version
 * (those with `since` or `isDetail`). The pages render the original fields by hand.
 */
export function describeNewerFields(message: DefinedMessage, resource: object): [string, string][] {
  const newer = offeredFields(message).filter(
    ({ since, isDetail, label }) => (since || isDetail) && label,
  )
  return newer.map(buildSetting).map((setting) => {
    const value = toFormValues([setting], resource)[setting.name] ?? ''
    const shown = setting.type === 'checkbox' ? 'yes' : choiceLabel(setting, value)
    return [setting.label, value && shown]
  })
}

/** Returns the label of a choice, or the value itself if it is not among the setting's choices. */
export function choiceLabel({ choices }: Setting, value = ''): string {
  return choices?.find((choice) => choice[0] === value)?.[1] ?? value
}

export function settingAt(settings: readonly Setting[], name: string): Setting {
  const setting = settings.find((one) => one.name === name)
  if (setting === undefined) throw new Error(`there is no setting ${name}`)
  return setting
}
