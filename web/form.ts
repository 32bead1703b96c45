// Modal forms. Submitting again after a lost response is idempotent.
// Does not: validate values; the cluster does, and names the field.

import { type ComponentChildren, h } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { newRequestId } from './api.ts'
import { Dialog } from './controls.ts'
import { notify } from './notices.ts'

export type Values = Readonly<Record<string, string>>

export interface Field {
  readonly name: string
  readonly label: string
  readonly hint?: string
  /** Several lines. */
  readonly isLong?: boolean
  readonly choices?: readonly string[]
  /** The field is shown only while this holds. */
  readonly isFor?: (values: Values) => boolean
}

export interface FormProps {
  readonly title: string
  readonly button: string
  readonly fields: readonly Field[]
  readonly initial?: Values
  readonly close: () => void
  /** Resolves to the notice to show. */
  readonly send: (values: Values, requestId: string) => Promise<string>
  /** Rendered below the fields. */
  readonly preview?: (values: Values) => ComponentChildren
}

/** The values of forms closed with Escape, restored when they reopen. */
const drafts = new Map<string, Values>()

/** The next user to sign in must not see them. */
export const forgetDrafts = (): void => drafts.clear()

export function Form(props: FormProps): ComponentChildren {
  const { title, button, fields, close, send, preview } = props
  const draft = `${location.hash} ${title}`
  const [values, setValues] = useState<Values>(drafts.get(draft) ?? props.initial ?? {})
  const [wrong, setWrong] = useState('')
  const [isBusy, setBusy] = useState(false)
  // The request id changes only with the values, so that the cluster recognizes a retry.
  const request = useRef({ id: newRequestId(), of: '' })
  const submit = (event: Event): void => {
    event.preventDefault()
    const serialized = JSON.stringify(values)
    if (request.current.of !== serialized) request.current = { id: newRequestId(), of: serialized }
    setBusy(true)
    send(values, request.current.id)
      .then(
        (text) => {
          notify(text)
          drafts.delete(draft)
          close()
        },
        (error: unknown) => setWrong((error as Error).message),
      )
      .finally(() => setBusy(false))
  }
  const set = (name: string, value: string): void => {
    const next = { ...values, [name]: value }
    drafts.set(draft, next)
    setValues(next)
  }
  const cancel = (): void => {
    drafts.delete(draft)
    close()
  }
  const shown = fields.filter(({ isFor }) => isFor?.(values) !== false)
  return h(
    Dialog,
    { title, close },
    h(
      'form',
      { onSubmit: submit },
      shown.map((field) => fieldOf(field, values[field.name] ?? '', set)),
      preview?.(values),
      wrong === '' ? null : h('p', { class: 'trouble', role: 'alert' }, wrong),
      h(
        'footer',
        null,
        h('button', { type: 'button', class: 'quiet', onClick: cancel }, 'Cancel'),
        h('button', { class: 'main', disabled: isBusy }, button),
      ),
    ),
  )
}

function fieldOf(
  { name, label, hint = '', isLong = false, choices }: Field,
  value: string,
  set: (name: string, value: string) => void,
): ComponentChildren {
  const follow = (event: Event): void => set(name, (event.currentTarget as HTMLInputElement).value)
  const own = { name, value, onInput: follow }
  const options = choices?.map((choice) => h('option', { key: choice }, choice))
  const input = isLong
    ? h('textarea', { ...own, rows: 5, spellcheck: false })
    : h('input', { ...own, placeholder: hint })
  const control = options === undefined ? input : h('select', own, options)
  return h('label', { key: name }, h('span', null, label), control)
}
