// Mutants of the way in which a pass sorts and takes its ready tasks. Most switch off a heuristic.

import type { Mutant } from './mutant.ts'

const sorter = 'engine/dispatch/ready-sorter.ts'
const planner = 'engine/dispatch/grant-planner.ts'
const timeSlice = 'engine/dispatch/pass/time-slice.ts'

export const dispatchPassMutants: readonly Mutant[] = [
  {
    id: 'webhooks-parked-without-slice',
    rule: 'TURN-8',
    file: sorter,
    find: '        parked.push(task)\n        slice.noteMoved()\n',
    replace: '        parked.push(task)\n',
    effect: 'on a slow node, a flood of limited webhooks delays other tenants by seconds',
  },
  {
    id: 'jobs-parked-without-slice',
    rule: 'TURN-8',
    file: sorter,
    find: 'return\n      slice.noteMoved()\n',
    replace: 'return\n',
    effect: 'on a slow node, a flood of jobs delays other tenants by seconds',
  },
  {
    id: 'tasks-behind-refused-parked-without-slice',
    rule: 'TURN-8',
    file: planner,
    find: 'if (slice.isOver) break',
    replace: '',
    effect: "on a slow node, a flood behind its key's limit delays other tenants",
  },
  {
    id: 'released-without-slice',
    rule: 'TURN-8',
    file: 'engine/dispatch/pass/start-conditions.ts',
    find: 'if (slice.isOver) break',
    replace: '',
    effect: 'the end of a pause blocks a slow node',
  },
  {
    id: 'waits-ended-without-slice',
    rule: 'TURN-8',
    file: 'engine/dispatch/wait-lists/wait-timeouts.ts',
    find: 'slice.noteMoved()',
    replace: '',
    effect: 'on a slow node, webhooks that expire together delay other tenants',
  },
  {
    id: 'jobs-expired-without-slice',
    rule: 'TURN-8',
    file: 'engine/dispatch/workers/missed-starts.ts',
    find: 'slice.noteMoved()',
    replace: '',
    effect: 'on a slow node, jobs that expire together delay other tenants',
  },
  {
    id: 'slice-limits-starts',
    rule: 'TURN-8',
    file: timeSlice,
    find: 'this.#movedCount -= 1',
    replace: '',
    effect: 'a slow node leaves slots unused, and needs more entries for the same tasks',
  },
  {
    id: 'slice-may-move-nothing',
    rule: 'TURN-8',
    file: timeSlice,
    find: 'this.#movedCount >= movedMin && ',
    replace: '',
    effect: 'a node that is slower than its slices are long starts hardly anything',
  },
  {
    id: 'unchecked-limit-blamed',
    rule: 'LIMIT-34',
    file: 'engine/dispatch/permits/permits.ts',
    find: 'const isUnchecked = demand.blocker === undefined &&',
    replace: 'const isUnchecked = false &&',
    effect: 'task explain blames a limit that has room',
  },
]
