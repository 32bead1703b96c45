// Turns the payload of a job's task into words: one line for lists, and the meaning of the
// reference that a step of a chain has in place of an input.

import { payload } from '#web/text/format'
import type { Task } from '#web/messages'

/** The clients of all languages give this type to a step whose input is the result before it. */
export const chainedContentType = 'application/vnd.schedd.chained'

type Content = Pick<Task, 'payload' | 'contentType'>

/** The number of characters of an input that a list keeps. */
const shownCharsMax = 200

/** Returns the beginning of the input on one line, or '' if there is no input. */
export function formatInputStart(task: Content): string {
  const text = (describeChainedInput(task) ?? payload(task.payload)).replaceAll(/\s*\n\s*/g, ' ')
  if (text.length <= shownCharsMax) return text
  // The cut must not leave half of a surrogate pair behind.
  return `${text.slice(0, shownCharsMax).replace(/[\uD800-\uDBFF]$/, '')} …`
}

/** Returns undefined unless the payload is the reference that sdk/jobs/chain-input.ts describes. */
export function describeChainedInput(task: Content): string | undefined {
  if (task.contentType !== chainedContentType) return undefined
  // The reference is matched as text, because parsing would round the long numbers in `with`.
  const reference = /^result-of:\{"member":"(#\d+)"(?:,"into":"(\w+)")?(?:,"with":(.*))?\}$/s
  const [, member, into, others = '{}'] = reference.exec(payload(task.payload)) ?? []
  if (member === undefined) return undefined
  const result = `The result of step ${member}${into ? ` as ${into}` : ''}`
  return others === '{}' ? result : `${result}, with ${others}`
}
