// The step of an operation that has nodes read their files: one node after the other, so that the
// others are as fast as ever.
// Owns: the order, how long a node is waited for.  Does not: read (cluster/scrub-jobs.ts).

import { status } from '@grpc/grpc-js'
import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { NodeCalls } from '#engine/cluster/node-calls'
import type { OperationStep, PageResult } from '../operations/operation-runner.ts'

/** Between two questions whether a node has read all. */
const againMs = 300
/** A node that can not say so this often in a row counts as one that was not read. */
const unansweredMax = 100

export interface ScrubContext {
  readonly clock: Clock
  readonly cluster: Pick<NodeCalls, 'scrub'>
}

export interface ScrubDetails {
  readonly nodes: readonly number[]
  /** What the nodes know this reading by. */
  readonly job: string
}

export function scrubStep({ clock, cluster }: ScrubContext): OperationStep {
  return async ({ details }, cursor) => {
    const { nodes, job } = details as unknown as ScrubDetails
    const [at = 0, unanswered = 0] = cursor === '' ? [] : cursor.split(' ').map(Number)
    const node = nodes[at]
    if (node === undefined) return page(undefined)
    const next = `${at + 1} 0`
    let problem: string | undefined
    try {
      const told = await cluster.scrub(node as NodeId, job)
      problem = told.problem
      if (told.isDone) {
        const failures = told.damage.map(({ file, what }) =>
          failure(`node ${node}: ${file}`, status.DATA_LOSS, what),
        )
        return page(next, failures)
      }
    } catch (error) {
      problem = error instanceof Error ? error.message : String(error)
    }
    await pause(clock, againMs)
    if (problem === undefined) return { ...page(`${at} 0`), unchanged: 0 }
    if (unanswered < unansweredMax) return { ...page(`${at} ${unanswered + 1}`), unchanged: 0 }
    return page(next, [failure(`node ${node}`, status.UNAVAILABLE, `was not read: ${problem}`)])
  }
}

/** A node that is sound needs no change. */
function page(cursor: string | undefined, failures: PageResult['failures'] = []): PageResult {
  const unchanged = cursor === undefined || failures.length > 0 ? 0 : 1
  return { cursor, succeeded: 0, unchanged, failures }
}

function failure(resourceId: string, code: number, message: string) {
  return { resourceId, error: { code, message, details: [] } }
}
