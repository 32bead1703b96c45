// Recognizes chains. The server knows a chain only as a group: the last step is the parent, and the
// others are its children, named `#0`, `#1` and so on, each of which runs after the one before.

import type { Task } from '#web/messages'
import { chainedContentType } from './parts/input-text.ts'

/** A chain has at most 100 steps, one of which is the parent. */
const childrenMax = 99

/** The steps in the order in which they run. A step that has been deleted is undefined. */
export type Steps = readonly (Task | undefined)[]

/** Returns false if the task alone shows that it does not end a chain. */
export function mayEndChain({ awaited, parent }: Task): boolean {
  // For a task with predecessors, `awaited` counts those, and not children.
  const count = parent?.after ? 0 : (awaited?.totalCount ?? 0)
  return awaited?.sealed === true && count > 0 && count <= childrenMax
}

/** Returns the place that a child would have in a chain, counted from 0, if it fits into one. */
export function findPosition({ parent }: Task): number | undefined {
  const { name = '', after = [], startedByParent } = parent ?? {}
  if (startedByParent || !/^#\d\d?$/.test(name)) return undefined
  const position = Number(name.slice(1))
  return after.join() === (position === 0 ? '' : `#${position - 1}`) ? position : undefined
}

/** Returns the steps of the chain that `last` ends, or undefined if it is some other group. */
export function orderSteps(last: Task, children: readonly Task[]): Steps | undefined {
  const awaited = children.filter(({ parent }) => !parent?.startedByParent)
  const byPosition = new Map(awaited.map((child) => [findPosition(child), child]))
  // A single child in the first place could just as well be a group of one.
  const isLinked =
    last.contentType === chainedContentType || awaited.some(({ parent }) => parent?.after)
  if (!mayEndChain(last) || !isLinked || byPosition.has(undefined)) return undefined
  const length = last.awaited?.totalCount ?? 0
  return [...Array.from({ length }, (_, position) => byPosition.get(position)), last]
}
