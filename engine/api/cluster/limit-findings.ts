// Describes the limits on connections and long polls at which a node refuses callers.

import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { createFinding, type Finding } from '#proto/findings'

export function listLimitFindings(nodeId: number, { reachedLimits = [] }: NodeReport): Finding[] {
  return reachedLimits.map(({ limit, message }) => {
    const title = `node ${nodeId} refuses callers: ${message}`
    const isShut = limit === 'httpConnectionsMax'
    const detail = isShut
      ? 'New connections are closed unanswered, including those of probes and workers.'
      : 'The refused callers retry, and get their answers later. Short calls are not affected.'
    const id = `calls-refused/${nodeId}/${limit}`
    return createFinding('CALLS_REFUSED', title, {
      nodeId,
      subject: limit,
      severity: isShut ? 'ERROR' : 'WARNING',
      problem: { id, title, detail, remedy: advise(limit), command: 'cluster health' },
    })
  })
}

function advise(limit: string): string {
  if (limit.startsWith('grpc')) return 'Spread the calls over more connections, or hold fewer open.'
  if (limit === 'waitersMax') return 'Wait for fewer tasks at once, or wait for their group.'
  const spread = 'Spread the clients over more nodes, or hold fewer calls open.'
  return limit.startsWith('http') ? `${spread} A higher limit of open files may help too.` : spread
}
