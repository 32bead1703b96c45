// Edit forms with optimistic concurrency. A form is based on the resource as it was when the form
// opened. If someone else has changed it by the time of saving, nothing is written. The form then
// shows what changed and keeps the user's input, and saving again applies it to the new state.

import { type ComponentChildren, h } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type ButtonLook, buildButtonAttributes } from '../controls/action.ts'
import { buildActionKey, runAction } from '../api/actions.ts'
import { ApiError } from '../api/api.ts'
import { callout } from '../controls/controls.ts'
import { assignErrorsToFields } from '../controls/form-fields.ts'
import { type Field, Form, type Values } from '../controls/form.ts'
import type { Change, Editable } from './kind.ts'
import { findChangedSettings, type Setting } from './setting.ts'

export function EditButton<R>(
  props: Partial<ButtonLook> & { readonly of: Editable<R> },
): ComponentChildren {
  const { of, label = 'Edit' } = props
  const [isOpen, setOpen] = useState(false)
  const look = buildButtonAttributes({ name: `${label} ${of.name}`, ...props, label })
  return [
    h('button', { ...look, onClick: () => setOpen(true) }, label),
    isOpen && h(EditForm<R>, { of, close: () => setOpen(false) }),
  ]
}

/**
 * A button that asks for a name, and then edits what is stored under it. A single form with empty
 * fields would erase the stored values unseen, if its call replaces them all.
 */
export function EditByNameButton<R>(props: {
  readonly label: string
  readonly field: Field
  readonly find: (name: string) => Promise<Editable<R>>
}): ComponentChildren {
  const { label, field, find } = props
  const [isAsking, setAsking] = useState(false)
  const [found, setFound] = useState<Editable<R>>()
  const send = async (values: Values): Promise<string> => {
    setFound(await find(values[field.name] ?? ''))
    return ''
  }
  const asking = { title: label, button: 'Next', fields: [field], send, command: () => '' }
  return [
    h('button', { type: 'button', onClick: () => setAsking(true) }, label),
    isAsking && h(Form, { ...asking, close: () => setAsking(false) }),
    !isAsking && found && h(EditForm<R>, { of: found, close: () => setFound(undefined) }),
  ]
}

function EditForm<R>(props: { readonly of: Editable<R>; readonly close: () => void }) {
  const { of, close } = props
  const { base, conflict, round, changeOf, save } = useEdit(of)
  const intro = conflict ? h('div', { role: 'alert' }, callout('warn', conflict)) : of.intro
  return h(Form, {
    // After a conflict, the new key remounts the form. It then starts from the new state, and
    // restores the user's input from its draft.
    key: round,
    title: `Edit ${of.name}`,
    button: 'Save',
    intro,
    close,
    fields: of.settings.map(makeSecretOptional),
    initial: of.valuesOf(base),
    send: save,
    command: (values) => (changeOf(values).changed.length > 0 ? of.command(changeOf(values)) : ''),
  })
}

/** A stored secret is never shown, so its field may stay empty. */
function makeSecretOptional(setting: Setting): Setting {
  const isSecret = setting.codec?.isExact === true && setting.isRequired === true
  return isSecret ? { ...setting, isRequired: false, hint: 'unchanged' } : setting
}

function useEdit<R>(of: Editable<R>) {
  const [state, setState] = useState({ base: of.resource, conflict: '', round: 0 })
  const changeOf = (values: Values): Change<R> => {
    const changed = findChangedSettings(of.settings, of.valuesOf(state.base), values)
    return { base: state.base, values, changed }
  }
  const save = async (values: Values, requestId: string): Promise<string> => {
    const change = changeOf(values)
    if (change.changed.length === 0) return 'There was nothing to change.'
    try {
      await of.save(change, requestId)
      return `Saved ${of.name}.`
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 'ABORTED') throw error
      const base = await of.reread()
      const conflict = conflictText(of, state.base, base)
      setState({ base, conflict, round: state.round + 1 })
      throw new Error(conflict, { cause: error })
    }
  }
  return { ...state, changeOf, save }
}

function conflictText<R>(of: Editable<R>, before: R, now: R): string {
  const values = of.valuesOf(now)
  const news = findChangedSettings(of.settings, of.valuesOf(before), values).map(
    ({ name, label, type }) => {
      const value = values[name] ?? ''
      if (type === 'checkbox') return `${label} is now ${value === '' ? 'off' : 'on'}`
      return value.includes('\n') ? `${label} changed` : `${label} is now ${value || 'unset'}`
    },
  )
  const what = news.length === 0 ? '' : `: ${news.join('; ')}`
  const advice = 'Nothing was saved. Save again to make your change on top of theirs.'
  return `Somebody changed ${of.name} meanwhile${what}. ${advice}`
}

/**
 * Detects a concurrent change to a resource that has no etag, by reading it again. A change between
 * this read and the following write goes unnoticed.
 */
export async function assertUnchanged<R>(of: Editable<R>, change: Change<R>): Promise<void> {
  const now = of.valuesOf(await of.reread())
  const differsFrom = (values: Values): boolean =>
    findChangedSettings(of.settings, values, now).length > 0
  // If the resource already has the new values, this may be a retry of our own write after a lost
  // response, so it is not a conflict.
  if (differsFrom(of.valuesOf(change.base)) && differsFrom(change.values)) {
    throw new ApiError('ABORTED', `${of.name} has changed`)
  }
}

interface InPlaceProps<R> {
  readonly of: Editable<R>
  readonly setting: Setting
  /** The current value, formatted for display. */
  readonly text: string
}

/** A value that becomes an input field when it is clicked. Enter saves, and Escape cancels. */
export function InPlace<R>(props: InPlaceProps<R>): ComponentChildren {
  const { of, setting, text } = props
  const [isOpen, setOpen] = useState<boolean>()
  const button = useRef<HTMLButtonElement>(null)
  useLayoutEffect(() => {
    if (isOpen === false) button.current?.focus()
  }, [isOpen])
  if (isOpen === true) return h(InPlaceForm<R>, { ...props, close: () => setOpen(false) })
  const name = `${text}: change ${setting.label.toLowerCase()} of ${of.name}`
  const look = { type: 'button', class: 'in-place', 'aria-label': name, title: 'Change' } as const
  return h('button', { ...look, ref: button, onClick: () => setOpen(true) }, text)
}

function InPlaceForm<R>(props: InPlaceProps<R> & { readonly close: () => void }) {
  const { of, setting, close } = props
  const { base, changeOf, save } = useEdit(of)
  const [typed, setTyped] = useState(of.valuesOf(base)[setting.name] ?? '')
  const [problem, setProblem] = useState('')
  const input = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => input.current?.select(), [])
  const values = { ...of.valuesOf(base), [setting.name]: typed }
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    runAction({
      key: buildActionKey(of.name, setting.name),
      name: setting.label,
      input: typed,
      command: commandOrNone(of, changeOf(values)),
      act: (requestId) => save(values, requestId),
    }).then(close, (error: unknown) =>
      setProblem(Object.values(assignErrorsToFields(error, of.settings)).join('\n')),
    )
  }
  const onInput = (event: Event): void => setTyped((event.currentTarget as HTMLInputElement).value)
  const onKeyDown = ({ key }: KeyboardEvent): void => (key === 'Escape' ? close() : undefined)
  const look = { 'aria-label': setting.label, placeholder: setting.hint, 'aria-invalid': !!problem }
  return h(
    'form',
    { class: 'in-place', onSubmit, onKeyDown },
    h('input', { ...look, ref: input, value: typed, onInput }),
    h('button', { class: 'main' }, 'Save'),
    h('button', { type: 'button', onClick: close }, 'Cancel'),
    problem && h('p', { class: 'trouble', role: 'alert' }, problem),
  )
}

function commandOrNone<R>(of: Editable<R>, change: Change<R>): string | undefined {
  try {
    return change.changed.length === 0 ? undefined : of.command(change)
  } catch {
    // Saving reports the invalid value.
    return undefined
  }
}
