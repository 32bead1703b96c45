// The control that chooses an iCalendar file. The form holds the file's text, and the control shows
// a file exactly when the form would send one.

import { type ComponentChildren, h } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

export function CalendarInput(props: {
  readonly text: string
  readonly set: (text: string) => void
}): ComponentChildren {
  const { text, set, ...attributes } = props
  const element = useRef<HTMLInputElement>(null)
  // A restored draft has a text, but its new control has no file yet.
  useLayoutEffect(() => {
    if (text !== '' && element.current) showCopy(element.current, text, 'the file chosen earlier')
  }, [])
  const onChange = ({ currentTarget }: Event): void => {
    void readChosenFile(currentTarget as HTMLInputElement).then(set)
  }
  return h('input', { ...attributes, ref: element, type: 'file', onChange })
}

/**
 * Puts a copy in the place of the chosen file. Browsers report no change if the user corrects a file
 * on disk and chooses it again while the control still holds it.
 */
function showCopy(input: HTMLInputElement, text: string, name: string): void {
  const transfer = new DataTransfer()
  transfer.items.add(new File([text], name))
  input.files = transfer.files
}

/**
 * The input is invalid while its file is being read, and stays so if that fails. The browser then
 * says why, and does not submit the form without the file.
 */
async function readChosenFile(input: HTMLInputElement): Promise<string> {
  const [file] = input.files ?? []
  input.setCustomValidity(file === undefined ? '' : `${file.name} is still being read`)
  if (file === undefined) return ''
  let text = ''
  try {
    text = await (await import('./calendar-file.ts')).readCalendarFile(file)
    input.setCustomValidity('')
  } catch (error) {
    input.setCustomValidity((error as Error).message)
    input.reportValidity()
  }
  showCopy(input, text, file.name)
  return text
}
