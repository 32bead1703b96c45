// Finds a due time that a file has under a name which the command does not read, such as
// `due_date`. Without this check, `--other-columns ignore` would run next year's tasks at once.

import { UsageError } from '../process/failure.ts'
import { type Columns, dueTimeAdvice, suggestsDueTime } from './columns.ts'
import type { Notation } from './notation.ts'
import { type Cells, isUnnamed } from './rows.ts'

const timeOfDay = /^\d\d?(:\d\d|\s?[ap])/i

/**
 * Refuses a row without a due time if an unused column holds a future one. A past time, such as that
 * of `created_at`, does no harm: the task would be due at once with it, too.
 */
export function refuseUnreadTime(cells: Cells, columns: Columns, notation: Notation): void {
  const unread = cells.flatMap(([name, value]) => {
    const text = JSON.isRawJSON(value) ? value.rawJSON : value
    const mayBeTime = typeof text === 'string' && (suggestsDueTime(name) || isUnnamed(name))
    return mayBeTime && columns.isUnused(name) ? [{ name, text }] : []
  })
  // Today's date is not in the future by itself, but may be with the time of day beside it.
  const joined = unread
    .filter(({ text }) => timeOfDay.test(text))
    .flatMap((time) => unread.map(({ name, text }) => ({ name, text: `${text} ${time.text}` })))
  const future = [...unread, ...joined].find(({ text }) => notation.mayBeFuture(text))
  if (future === undefined) return
  throw new UsageError(
    `${future.name}: "${future.text}" is not read as the due time, so the task would run at once`,
    '',
    `${dueTimeAdvice}, and remove the accepted rows, which would run again; ` +
      'if you mean now, just add --at now',
  )
}
