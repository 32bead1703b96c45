// The scrub operation: nodes verify their files (cluster/scrub-jobs.ts) one after another, so that
// only one is slowed down at a time.

import { status } from '@grpc/grpc-js'
import type { OperationStep } from '#engine/api/operations/operation-page'
import { type ClusterStepContext, pollAgain, progress } from '#engine/api/service/admin-operation'
import { messageOf } from '#engine/api/service/errors'
import type { ScrubDetails } from '#engine/api/operations/operation-details'

/** After this many failed polls in a row a node is reported as not scrubbed. */
const unansweredMax = 100

export function scrubStep({
  clock,
  cluster,
}: Pick<ClusterStepContext, 'clock' | 'cluster'>): OperationStep {
  return async ({ details }, cursor) => {
    const { nodes, job } = details as unknown as ScrubDetails
    const [at = 0, unanswered = 0] = cursor === '' ? [] : cursor.split(' ').map(Number)
    const node = nodes[at]
    if (node === undefined) return progress(undefined)
    const next = `${at + 1} 0`
    let problem: string | undefined
    try {
      const answer = await cluster.call(node, 'scrub', { job })
      problem = answer.problem
      if (answer.isDone) {
        const failures = answer.damage.map(({ file, what }) =>
          failure(`node ${node}: ${file}`, status.DATA_LOSS, what),
        )
        return { ...progress(next), failures, unchanged: failures.length === 0 ? 1 : 0 }
      }
    } catch (error) {
      problem = messageOf(error)
    }
    if (problem === undefined) return await pollAgain(clock, `${at} 0`)
    if (unanswered < unansweredMax) return await pollAgain(clock, `${at} ${unanswered + 1}`)
    const failures = [failure(`node ${node}`, status.UNAVAILABLE, `was not read: ${problem}`)]
    return { ...progress(next), failures }
  }
}

function failure(resourceId: string, code: number, message: string) {
  return { resourceId, error: { code, message, details: [] } }
}
