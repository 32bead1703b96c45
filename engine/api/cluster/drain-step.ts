// The steps of an operation that waits until a drained node leads nothing any more.
// Owns: the count.  Does not: move leaderships (engine/node/leaderships.ts does, on the node).

import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import { drainOf, type Topology } from '#engine/cluster/metadata/topology'
import type { NodeCalls } from '#engine/cluster/node-calls'
import type { OperationStep } from '../operations/operation-runner.ts'

/** Between two looks. */
const againMs = 300
const nothingLeft = '0'

export interface DrainContext {
  readonly clock: Clock
  readonly cluster: Pick<NodeCalls, 'facts'>
  readonly isAlive: (node: NodeId) => boolean
  readonly topology: () => Topology
}

export function drainNodeStep(context: DrainContext): OperationStep {
  const { clock, cluster, isAlive, topology } = context
  return async ({ details }, cursor) => {
    const node = Number(details['node'])
    const done = { cursor: undefined, succeeded: 0, unchanged: 0, failures: [] }
    // It was undrained meanwhile: there is nothing to wait for.
    if (drainOf(topology(), node) === undefined) return done
    const facts = await cluster.facts(node as NodeId)
    if (facts === undefined && isAlive(node as NodeId)) {
      // It is busy, and may well lead.
      await pause(clock, againMs)
      return { ...done, cursor }
    }
    // A node that is gone leads nothing for long.
    const left = facts?.groups.filter(({ leads }) => leads).length ?? 0
    const succeeded = cursor === '' ? 0 : Math.max(0, Number(cursor) - left)
    // Twice: a peer that had not heard of the drain may have handed it one meanwhile.
    if (left === 0 && cursor === nothingLeft) return { ...done, succeeded }
    await pause(clock, againMs)
    return { ...done, succeeded, cursor: String(left) }
  }
}
