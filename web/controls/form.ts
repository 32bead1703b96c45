// Modal forms. Closing a form with Escape keeps the input as a draft, and submitting again after a
// lost response is idempotent. Forms check only that required fields are filled. The server
// validates the values, and its errors are shown at the fields that they name.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { type ButtonLook, buildButtonAttributes } from './action.ts'
import { buildActionKey, forgetRequest, type Outcome, runAction } from '../api/actions.ts'
import { ApiError, failureText } from '../api/api.ts'
import { commandLine } from '../elements/copy.ts'
import { Dialog } from '../elements/dialog.ts'
import {
  type Errors,
  assignErrorsToFields,
  type Field,
  renderFields,
  type Values,
} from './form-fields.ts'
import { type RefusalFallback, useRefusalFallback } from './refusal.ts'

export { type Field, FieldError, type Values } from './form-fields.ts'

export interface FormProps {
  /**
   * The dialog's title. It is part of the draft's key, so it should name the resource, as in "Edit
   * queue mail".
   */
  readonly title: string
  /** An addition to the draft's key, for forms that use the same title for different resources. */
  readonly subject?: string
  readonly button: string
  readonly intro?: ComponentChildren
  readonly fields: readonly Field[]
  readonly initial?: Values
  readonly isDangerous?: boolean
  readonly close: () => void
  readonly send: (values: Values, requestId: string) => Promise<Outcome>
  /** Renders a preview beside the fields. */
  readonly preview?: (values: Values) => ComponentChildren
  /** Builds the equivalent schedctl command. It may throw while the values are invalid. */
  readonly command: (values: Values) => string
}

/** The input of forms that were closed with Escape. It is restored when they are opened again. */
const drafts = new Map<string, Values>()

/** Discards all drafts, so that the next user who signs in cannot see them. */
export const forgetDrafts = (): void => drafts.clear()

export function Form(props: FormProps): ComponentChildren {
  const { title, button, intro, preview, isDangerous = false } = props
  const fallback = useRefusalFallback()
  const close = (): void => {
    fallback.drop()
    props.close()
  }
  const { key, values: drafted, restored, keep, discard } = useDraft(props)
  // An override answers one refusal. It is no part of the draft, and any other edit withdraws it.
  const [refusals, setRefusals] = useState<readonly ApiError[]>([])
  const [overrides, setOverrides] = useState<Values>({})
  const values = { ...drafted, ...overrides }
  const fields = props.fields.filter(
    ({ isFor, offeredAfter }) =>
      isFor?.(values) !== false && (!offeredAfter || [undefined, ...refusals].some(offeredAfter)),
  )
  const finish = (): void => {
    discard()
    close()
  }
  const { errors, refusal, clearError, isBusy, submit } = useSubmit(
    { ...props, fields, close: finish },
    { key, values, fallback, onRefusal: (error) => setRefusals([...refusals, error]) },
  )
  const set = (name: string, value: string): void => {
    clearError(name)
    fallback.drop()
    if (fields.find((field) => field.name === name)?.offeredAfter)
      return setOverrides({ ...overrides, [name]: value })
    keep(name, value)
    setRefusals([])
    setOverrides({})
  }
  const formId = useId()
  const element = useRef<HTMLFormElement>(null)
  useEffect(() => showFirstError(element.current), [refusal])
  return h(
    Dialog,
    { title, close, isWide: preview !== undefined },
    h(
      'form',
      { ref: element, onSubmit: submit, onKeyDown: ignoreHeldEnter },
      intro && h('div', { class: 'intro' }, intro),
      h(
        'div',
        { class: 'form-body' },
        h(
          'div',
          { class: 'stack' },
          renderFields(fields, { formId, values, restored, errors, set }),
        ),
        preview && h('div', { class: 'form-preview' }, preview(values)),
      ),
      commandLine(tryBuildCommand(props, values)),
      errors[''] && h('p', { class: 'trouble', role: 'alert' }, errors['']),
      h(
        'footer',
        null,
        // Beside "Cancel 8 tasks", a button "Cancel" would seem to do the same.
        h(
          'button',
          { type: 'button', onClick: finish },
          button.startsWith('Cancel') ? 'Go back' : 'Cancel',
        ),
        h(
          'button',
          {
            class: isDangerous ? 'main dangerous' : 'main',
            'aria-disabled': isBusy,
            // The second half of a double click would confirm a warning that nobody has read.
            onClick: (event: MouseEvent) => event.detail > 1 && event.preventDefault(),
          },
          button,
        ),
      ),
    ),
  )
}

/** A held key would submit the form again, and so confirm a warning that nobody has read. */
function ignoreHeldEnter(event: KeyboardEvent): void {
  const isHeld = event.key === 'Enter' && event.repeat
  if (isHeld && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault()
}

/**
 * Holds the form's values. The draft stores only the fields that the user edited, so that restoring
 * it does not undo other users' changes to the remaining fields.
 */
function useDraft({ title, subject = '', initial = {} }: FormProps) {
  const [key] = useState(buildActionKey(title, subject))
  const [start] = useState(initial)
  const [restored] = useState(drafts.get(key) ?? {})
  const [typed, setTyped] = useState(restored)
  const keep = (name: string, value: string): void => {
    const next = { ...drafts.get(key), [name]: value }
    drafts.set(key, next)
    setTyped(next)
  }
  const discard = (): void => {
    drafts.delete(key)
    forgetRequest(key)
  }
  return { key, values: { ...start, ...typed }, restored, keep, discard }
}

interface Draft {
  readonly key: string
  readonly values: Values
  readonly fallback: RefusalFallback
  readonly onRefusal: (error: ApiError) => void
}

function useSubmit({ title, fields, send, close }: FormProps, draft: Draft) {
  const { key, values, fallback, onRefusal } = draft
  const [refusal, setRefusal] = useState<Errors>({})
  /** The errors of the last failed submission, except for fields that have been edited since. */
  const [errors, setErrors] = useState(refusal)
  const refuse = (all: Errors): void => {
    setRefusal(all)
    setErrors(all)
  }
  const clearError = (name: string): void =>
    setErrors(Object.fromEntries(Object.entries(errors).filter(([field]) => field !== name)))
  const [isBusy, setBusy] = useState(false)
  const attempt = async (): Promise<void> => {
    try {
      await runAction({ key, name: title, input: values, act: (id) => send(values, id) })
      close()
    } catch (error) {
      fallback.hold(`${title}: ${failureText(error)}`)
      if (error instanceof ApiError) onRefusal(error)
      refuse(assignErrorsToFields(error, fields))
    }
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isBusy) return
    fallback.drop()
    const missing = fields.filter(({ name, isRequired }) => isRequired && !values[name]?.trim())
    refuse(Object.fromEntries(missing.map(({ name, label }) => [name, `${label} is required.`])))
    if (missing.length > 0) return
    setBusy(true)
    void attempt().finally(() => setBusy(false))
  }
  return { errors, refusal, clearError, isBusy, submit }
}

function showFirstError(form: HTMLFormElement | null): void {
  const wrong = [...(form?.querySelectorAll<HTMLElement>('[aria-invalid=true]') ?? [])]
  for (const control of wrong) control.closest('details.section')?.setAttribute('open', '')
  wrong[0]?.focus()
  form?.querySelector('[role=alert]')?.scrollIntoView({ block: 'center' })
}

function tryBuildCommand({ command }: FormProps, values: Values): string | undefined {
  try {
    return command(values)
  } catch {
    // The user sees this error at its field when the form is submitted.
    return undefined
  }
}

/** A button that opens a form. */
export function FormButton(
  props: ButtonLook & { readonly form: Omit<FormProps, 'close'> },
): ComponentChildren {
  const [isOpen, setOpen] = useState(false)
  return [
    h('button', { ...buildButtonAttributes(props), onClick: () => setOpen(true) }, props.label),
    isOpen && h(Form, { ...props.form, close: () => setOpen(false) }),
  ]
}
