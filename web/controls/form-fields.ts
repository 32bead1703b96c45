// Renders the fields of a form, and assigns the API's validation errors to them.

import { type ComponentChildren, h } from 'preact'
import { ApiError, failureText } from '../api/api.ts'
import { formatFieldPath } from '../api/plain-message.ts'
import { CalendarInput } from './calendar-input.ts'
import { FieldError } from './field-error.ts'

export { FieldError }

export type Values = Readonly<Record<string, string>>

export interface Field {
  readonly name: string
  readonly label: string
  /** An example, shown while the field is empty. */
  readonly hint?: string
  /** A sentence below the field. */
  readonly help?: ComponentChildren
  /** Says below the field what its text means, such as the time that "tomorrow 09:00" is. */
  readonly describe?: (text: string, values: Values) => string
  /** Renders controls above the field that write its text. They keep no state of their own. */
  readonly picker?: (text: string, set: (text: string) => void) => ComponentChildren
  /** Parts of request paths, such as `webhook.url`, whose errors are shown at this field. */
  readonly api?: string | readonly string[]
  /** A checkbox has the value `true` or is empty. A file is an iCalendar file, and has its text. */
  readonly type?: 'password' | 'checkbox' | 'file'
  readonly choices?: readonly (string | readonly [value: string, label: string])[]
  readonly suggestions?: readonly string[]
  /** Whether the field is a multi-line text area. */
  readonly isLong?: boolean
  /** Whether the field takes half the width, so that two fields fit on a line. */
  readonly isHalf?: boolean
  readonly isRequired?: boolean
  /** Whether the field is read-only. */
  readonly isFixed?: boolean
  /** The field is shown only while this returns true for the form's current values. */
  readonly isFor?: (values: Values) => boolean
  /**
   * Marks a checkbox that overrides a refusal. It appears once this returns true for a refusal of
   * the present input, or for undefined, which stands for the time before any refusal.
   */
  readonly offeredAfter?: (refusal: ApiError | undefined) => boolean
  /** The title of the collapsible section that contains the field. */
  readonly section?: string
}

/** Error messages by field name. The empty name holds errors of the form as a whole. */
export type Errors = Readonly<Record<string, string>>

export function assignErrorsToFields(error: unknown, fields: readonly Field[]): Errors {
  if (error instanceof FieldError && fields.some(({ name }) => name === error.field)) {
    return { [error.field]: error.message }
  }
  if (!(error instanceof ApiError) || error.violations.length === 0) {
    return { '': failureText(error) }
  }
  const errors: Record<string, string> = {}
  for (const { field, description } of error.violations) {
    const own = findFieldByPath(field, fields)
    const name = own?.name ?? ''
    const text = `${own?.label ?? formatFieldPath(field)}: ${description}`
    errors[name] = name in errors ? `${errors[name]}\n${text}` : text
  }
  return errors
}

/** Finds the form field for a path in an API request. If several match, the longest match wins. */
function findFieldByPath(path: string, fields: readonly Field[]): Field | undefined {
  const plain = (text: string): string => `.${text.replace(/\[[^\]]*\]|_/g, '').toLowerCase()}.`
  const matches = fields.flatMap((field) =>
    [field.api ?? field.name]
      .flat()
      .filter((part) => plain(path).includes(plain(part)))
      .map((part) => ({ field, length: part.length })),
  )
  return matches.toSorted((a, b) => b.length - a.length)[0]?.field
}

export interface FieldState {
  /** Makes element ids unique. */
  readonly formId: string
  readonly values: Values
  /** The draft values that the user had typed when the form was last closed. */
  readonly restored: Values
  readonly errors: Errors
  readonly set: (name: string, value: string) => void
}

/**
 * Renders the fields that have no section, followed by the sections. A section starts collapsed
 * unless it contains a restored draft value, and its title names the fields that are filled in.
 */
export function renderFields(fields: readonly Field[], state: FieldState): ComponentChildren {
  const sections = Map.groupBy(fields, ({ section = '' }) => section)
  const grid = (some: readonly Field[] = []): ComponentChildren =>
    h(
      'div',
      { class: 'form-fields' },
      some.map((field) => renderField(field, state)),
    )
  const folded = [...sections]
    .filter(([title]) => title !== '')
    .map(([title, some]) => {
      const look = { class: 'section', open: some.some(({ name }) => name in state.restored) }
      const filled = some.filter(({ name }) => state.values[name]).map(({ label }) => label)
      const summary = h('summary', { 'data-filled': filled.join(', ') }, title)
      return h('details', { key: title, ...look }, summary, grid(some))
    })
  return [grid(sections.get('')), folded]
}

function renderField(field: Field, state: FieldState): ComponentChildren {
  const { name, label, help, type, isHalf = false, suggestions } = field
  const id = `${state.formId}-${name}`
  const error = state.errors[name]
  const text = state.values[name] ?? ''
  const meaning = field.describe?.(text, state.values)
  return h(
    'div',
    { key: name, class: `field ${isHalf ? 'half' : ''} ${type ?? ''}` },
    h('label', { for: id }, label),
    field.picker?.(text, (picked) => state.set(name, picked)),
    renderControl(field, id, state),
    suggestions &&
      h(
        'datalist',
        { id: `${id}-list` },
        suggestions.map((value) => h('option', { value })),
      ),
    h(
      'div',
      { id: `${id}-about`, class: 'about' },
      error && h('p', { class: 'error', role: 'alert' }, error),
      meaning && h('p', { class: 'note' }, meaning),
      help && h('p', { class: 'note' }, help),
    ),
  )
}

function renderControl(
  field: Field,
  id: string,
  { values, errors, set }: FieldState,
): ComponentChildren {
  const { name, hint = '', type, choices, isFixed = false } = field
  const value = values[name] ?? ''
  const common = {
    id,
    name,
    'aria-describedby': `${id}-about`,
    'aria-invalid': name in errors,
    'aria-required': field.isRequired === true,
  }
  const onInput = (event: Event): void => set(name, (event.currentTarget as HTMLInputElement).value)
  if (type === 'checkbox') {
    const onChange = (): void => set(name, value === '' ? 'true' : '')
    return h('input', { ...common, type, checked: value !== '', disabled: isFixed, onChange })
  }
  if (type === 'file')
    return h(CalendarInput, { ...common, text: value, set: (text) => set(name, text) })
  if (choices !== undefined) {
    const options = choices.map((choice) => {
      const [own, text] = typeof choice === 'string' ? [choice, choice] : choice
      return h('option', { key: own, value: own }, text)
    })
    // A draft may hold a choice that is no longer offered. It would be sent, so it must be seen.
    const isOffered = value === '' || options.some(({ key }) => key === value)
    const kept = isOffered || h('option', { value }, value)
    return h('select', { ...common, value, onInput, disabled: isFixed }, options, kept)
  }
  const text = {
    ...common,
    value,
    onInput,
    placeholder: hint,
    readOnly: isFixed,
    spellcheck: false,
  }
  if (field.isLong === true) return h('textarea', { ...text, rows: 5 })
  if (type === 'password') return h('input', { ...text, type, autoComplete: 'new-password' })
  const list = field.suggestions === undefined ? undefined : `${id}-list`
  return h('input', { ...text, type: 'text', autoComplete: 'off', list })
}
