// Counts the leader changes during a measurement, and the attempts that other nodes took over from
// busy leaders.

import type { Figure } from './distribution.ts'
import { Lab } from './lab.ts'
import type { Subject } from './subject.ts'

/**
 * Starts counting, and returns a function that reports the figures so far. It reports nothing for
 * schedulers other than schedd.
 */
export async function watchLeadership(subject: Subject): Promise<() => Promise<Figure[]>> {
  if (!(subject instanceof Lab)) return async () => []
  const termsBefore = await subject.terms()
  const takenBefore = await subject.metric('attempts_taken_total')
  return async () => {
    const taken = (await subject.metric('attempts_taken_total')) - takenBefore
    return [
      {
        name: 'shards with a new leader',
        value: countNewTerms(termsBefore, await subject.terms()),
        unit: '',
      },
      { name: 'taken from busy leaders', value: taken, unit: '' },
    ]
  }
}

function countNewTerms(before: readonly number[], now: readonly number[]): number {
  return now.filter((term, at) => term > (before[at] ?? 0)).length
}
