// Tracks the groups that a handler has begun to fill with children. A group is open until it is
// sealed, which declares that all its children have been added. If the handler crashes, and its
// retry does not create the same group again, nobody will ever seal that group.
//   GROUP-9. When an attempt succeeds, the open groups that only earlier attempts have written to
//       fail. Sealing them instead would run each group's own task with an unknown subset of its
//       children.

import { ancestorsOf } from './ancestors.ts'
import { cancelIfAncestorCancelled, failWaiter } from './barriers.ts'
import type { AddChildren } from '../command.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { TaskRecord } from '../records/records.ts'
import { amendFamily, type State } from '../state.ts'

const endNote =
  'the attempt that was adding its children did not finish, and no later one sealed it'

/** Notes that the attempt in flight has written to the open groups that the command names. */
export function trackOpenGroups(state: State, parent: TaskRecord, command: AddChildren): void {
  if (!isRuleActive(state, 'abandonedGroupsFail')) return
  const starter = command.token === 0 ? findStarter(state, parent) : parent
  const token = starter?.lease?.token
  if (starter === undefined || token === undefined) return
  const inner = command.children.filter(({ group }) => group !== undefined)
  const named = [parent, ...inner].map(({ key }) => ({ key, token }))
  const known = starter.extra?.family?.openGroups ?? []
  const others = known.filter((group) => !named.some(({ key }) => key === group.key))
  const open = [...others, ...named].filter(({ key }) => readIfOpen(state, key) !== undefined)
  if (open.length === 0 && known.length === 0) return
  amendFamily(state, starter, { openGroups: open.slice(0, limits.openGroupsTrackedMax) })
}

/**
 * Fails the groups that earlier attempts left open, after the attempt with this token has
 * succeeded. Groups that the successful attempt wrote to stay open.
 */
export function failAbandonedGroups(state: State, starter: TaskRecord, token: number): void {
  for (const open of starter.extra?.family?.openGroups ?? []) {
    const group = open.token === token ? undefined : readIfOpen(state, open.key)
    if (group?.state !== 'PENDING' || cancelIfAncestorCancelled(state, group)) continue
    failWaiter(state, group, 'WAIT_TIMEOUT', endNote)
  }
}

/** Returns the nearest ancestor whose handler started this group, or a group that contains it. */
function findStarter(state: State, group: TaskRecord): TaskRecord | undefined {
  const line = [group, ...ancestorsOf(state.tasks, group)]
  return line.find((_, at) => line[at - 1]?.extra?.family?.link?.stage === 'started')
}

function readIfOpen(state: State, key: string): TaskRecord | undefined {
  const task = state.tasks.read(key)
  return task?.extra?.family?.before?.state === 'OPEN' ? task : undefined
}
