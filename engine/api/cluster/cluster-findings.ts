// Builds the one list of what is wrong with the cluster's own parts. Every view shows this list.
//
//   reports ─▶ status ─▶ findings ─┬─▶ the status's warnings and tolerance, `cluster health`
//                                  └─▶ problems ─▶ the dashboard, notifications, `schedd_problems`

import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import {
  clusterPauseInForce,
  formatPauseWarning,
  refusesWrites,
} from '#engine/catalog/cluster-pause'
import type { NodeReport } from '#engine/cluster/metadata/node-status'
import { drainOf } from '#engine/cluster/metadata/topology'
import { versionInForce } from '#engine/cluster/metadata/version-in-force'
import {
  createFinding,
  describePause,
  type Finding,
  formatNode,
  judgeStatus,
} from '#proto/findings'
import { accessWarnings } from './access-warnings.ts'
import type { ApiNode } from './api-node.ts'
import { listBackupFindings } from './backup-health.ts'
import { type ClusterView, type NodeView, viewCluster } from './cluster-view.ts'
import { listLimitFindings } from './limit-findings.ts'
import { listPlacementFindings } from './machine-rule.ts'
import { listMemoryFindings } from './memory-findings.ts'
import { findShardsAhead } from './rewind-service.ts'

const noProblem = { severity: 'INFO', warnings: [] } as const

export const readFindings = async (node: ApiNode): Promise<Finding[]> =>
  listFindings(node, await viewCluster(node))

export function listFindings(node: ApiNode, view: ClusterView): Finding[] {
  const { nodes, groups, reports } = view
  const { topology, self: answeringNodeId } = node
  const { table } = node.resources
  const [directory = null, ...shards] = groups
  const { replicationFactor } = topology
  const clusterVersion = versionInForce(topology, table).version
  const status = { nodes, directory, shards, replicationFactor, clusterVersion, answeringNodeId }
  const unreported = nodes.map(({ nodeId }) => nodeId).filter((id) => !reports.has(id))
  const access = topology.nodes.map(({ id, client, admin }) => {
    const { rootKeyId, exposures } = reports.get(id) ?? {}
    return { id, addresses: [client, admin], rootKeyId, exposures }
  })
  const toFindings = (kind: Finding['kind'], texts: readonly string[]): Finding[] =>
    texts.map((text, at) => createFinding(kind, text, { subject: String(at + 1) }))
  return [
    ...findPause(node),
    ...judgeStatus(status, unreported).map((finding) => announceReplacement(node, finding)),
    ...nodes.flatMap((one) => (one.alive ? readReport(one, reports.get(one.nodeId)) : [])),
    ...nodes.flatMap((one) => findUnheardStart(one, reports)),
    ...findShardsAhead(view, node.quorumBoundedClock.wallMs()),
    ...listPlacementFindings(topology, reports),
    ...toFindings('ACCESS', accessWarnings(access)),
    ...listBackupFindings(reports, readBackupSchedule(table), node.quorumBoundedClock.wallMs()),
  ]
}

function findPause({ resources: { table }, quorumBoundedClock }: ApiNode): Finding[] {
  const pause = clusterPauseInForce(table, quorumBoundedClock.wallMs())
  if (pause === null) return []
  const refusal = refusesWrites(table) ? ', and writes are refused' : ''
  const more = { severity: 'CRITICAL', warnings: [formatPauseWarning(pause) + refusal] } as const
  return [createFinding('PAUSED', describePause(pause) + refusal, more)]
}

function readReport(node: NodeView, report: NodeReport | undefined): Finding[] {
  const { nodeId } = node
  const name = formatNode(node)
  const late = `${name} is alive, but did not report its status in time`
  if (report === undefined) return [createFinding('REPORT_LATE', late, { nodeId })]
  const damage = `${name} has quarantined damaged files: check its disk, then delete them`
  return [
    ...report.findings.map(({ kind, subject = '', text, isSuspicion }) =>
      createFinding(kind, `${name}: ${text}`, { nodeId, subject, ...(isSuspicion && noProblem) }),
    ),
    ...listMemoryFindings(nodeId, report),
    ...listLimitFindings(nodeId, report),
    ...(report.quarantinedCount ? [createFinding('FILES_DAMAGED', damage, { nodeId })] : []),
  ]
}

/**
 * Until its next ping, a peer still takes a restarted node for stopping, and for its old version.
 * It would hand that node no leadership, and would refuse to finalize the upgrade.
 */
function findUnheardStart(node: NodeView, reports: ClusterView['reports']): Finding[] {
  const { nodeId } = node
  const readSession = (by: number) => reports.get(by)?.sessions?.find(([id]) => id === nodeId)?.[1]
  const own = readSession(nodeId)
  const unaware = [...reports.keys()].filter((peer) => (readSession(peer) ?? own) !== own)
  if (own === undefined || unaware.length === 0) return []
  const text = `${formatNode(node)} has started, but has not answered node ${unaware.join(', ')}`
  return [createFinding('NODE_STARTING', text, { nodeId, subject: 'peers', ...noProblem })]
}

/** Adds that a dead node's replicas will be rebuilt elsewhere (cluster/metadata/replacer.ts). */
function announceReplacement({ config, topology }: ApiNode, finding: Finding): Finding {
  const { replaceAfterMs } = config.cluster
  const isHeld = finding.kind === 'NODE_DOWN' && finding.shardIds.length > 0
  if (!isHeld || replaceAfterMs === 0 || drainOf(topology, finding.nodeId)) return finding
  const span = `${Math.round(replaceAfterMs / 1_000)} s`
  const notice = 'its replicas go to nodes that can take them (cluster.replaceAfterMs)'
  return { ...finding, warnings: finding.warnings.map((one) => `${one}; after ${span} ${notice}`) }
}
