// Decides which chips the task list offers for states. Snoozed tasks are RETRYING in the API, but
// the list shows them under other words, so they get a chip and a count of their own.

import { snoozedWords } from '#proto/fields'
import type { Message } from '#web/messages'
import { toTaskState } from '#web/text/task-summary'

type Counts = Message<'CountTasksResponse'>

export const taskStates: readonly string[] = [
  ...['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'],
  ...['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED'],
]

export interface StateChip {
  /** The words that the chip adds to the URL's `states`, separated by commas. */
  readonly value: string
  readonly label: string
  readonly count: number | undefined
}

export function countSnoozed({ byState = [] }: Counts = {}): number {
  return byState.reduce((sum, { snoozedCount = 0 }) => sum + Number(snoozedCount), 0)
}

/** Returns the chips, and the chosen words in the form that the chips use. */
export function planStateChips(
  counts: Counts | undefined,
  given: readonly string[],
): { chips: StateChip[]; words: string[] } {
  const snoozed = countSnoozed(counts)
  const isSplit = snoozed > 0 || snoozedWords.some((word) => given.includes(word))
  const chips = taskStates.flatMap((state): StateChip[] => {
    const found = counts?.byState?.find((each) => each.state === toTaskState(state))
    // If counting stopped at its limit, the count of a missing state is unknown rather than zero.
    const isUnknown = found === undefined && (counts === undefined || counts.lowerBound === true)
    const count = isUnknown ? undefined : Number(found?.count ?? 0)
    const label = state.toLowerCase()
    if (state !== 'RETRYING' || !isSplit) return [{ value: state, label, count }]
    return [
      { value: state, label, count: count && count - snoozed },
      { value: snoozedWords.join(), label: 'snoozed or sleeping', count: count && snoozed },
    ]
  })
  return { chips, words: given.map((word) => (word === 'BACKOFF' ? 'RETRYING' : word)) }
}
