// What the leaders of a cluster went through during a measurement.
// Owns: the comparison.  Does not: find the leaders.

import type { Figure } from './distribution.ts'
import { Lab } from './lab.ts'
import type { Subject } from './subject.ts'

/** Begins now; the figures are of the time until they are asked for. A peer has none. */
export async function watchLeadership(subject: Subject): Promise<() => Promise<Figure[]>> {
  if (!(subject instanceof Lab)) return async () => []
  const termsBefore = await subject.terms()
  const takenBefore = await subject.metric('attempts_taken')
  return async () => {
    const taken = (await subject.metric('attempts_taken')) - takenBefore
    return [
      {
        name: 'shards with a new leader',
        value: grown(termsBefore, await subject.terms()),
        unit: '',
      },
      { name: 'taken from busy leaders', value: taken, unit: '' },
    ]
  }
}

function grown(before: readonly number[], now: readonly number[]): number {
  return now.filter((term, at) => term > (before[at] ?? 0)).length
}
