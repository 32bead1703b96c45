// Serves the gateways before 0.8.0. They compare no offers, so their orders have no picks and leave
// the choice to the shard.

import { Turns } from '#engine/dispatch/lanes/turns'
import type { Line, LineHead, LineSet } from '../lines/line-set.ts'

export type HeadChooser = <L extends Line>(
  sets: LineSet<L>[],
  asOfMs: number,
) => LineHead<L> | undefined

export function createHeadChooser(): HeadChooser {
  const turns = new Turns()
  return (sets, asOfMs) => {
    const heads = sets.flatMap((set) => set.listHeads(asOfMs))
    const head = turns.choose(heads)
    if (head !== undefined) turns.charge(head, heads)
    return head
  }
}

/** Such an order may come before its tasks were offered, and does not say if its worker polls. */
export const isOldOrder = ({ picks }: { picks?: unknown }): boolean => picks === undefined

/** Such a long poll wants to hear only of waiting tasks, and not of departures or sessions. */
export const isOldPoll = ({ nodeId }: { nodeId?: number }): boolean => nodeId === undefined
