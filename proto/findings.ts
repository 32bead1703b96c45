// Defines the findings about a cluster's health, and derives those that follow from its status. The
// server adds more (engine/api/cluster/cluster-findings.ts). This part is here because schedctl
// uses it too.
//   HEALTH-1. A finding blocks restarts only if one of the cluster's own parts is not ready or not
//       safe. Trouble with receivers or settings does not, since its fix may need a restart.

import type { MessageOutputs } from './gen/types.ts'
import { formatDuration, spanToMs } from './read/duration.ts'

/** A replica that is at most this many entries behind catches up quickly, so it still counts. */
export const lagEntriesMax = 10_000
const clockOffsetMsMax = 200
const shardLateMsMax = 5_000
/** If more shards than this have the same finding, only their number is given. */
const shardsNamedMax = 3

/** The heading of each kind in `schedctl cluster health`, and what it does to a rolling restart. */
const kinds = {
  NO_MAJORITY: ['majority', 'blocks'],
  REPLICAS_UNPLACED: ['replicas', 'blocks'],
  REPLICA_BEHIND: ['replicas', 'blocks'],
  NODE_DOWN: ['nodes', 'blocks'],
  NODE_SICK: ['nodes', 'blocks'],
  NODE_STARTING: ['nodes', 'blocks'],
  NODE_STOPPING: ['nodes', 'blocks'],
  NODE_DRAINED: ['nodes', 'blocks'],
  REPORT_LATE: ['nodes', 'blocks'],
  VERSION_TOO_OLD: ['versions', 'blocks'],
  UPGRADE_PENDING: ['versions', 'warns'],
  CLOCK_OFFSET: ['clocks', 'blocks'],
  SHARD_LATE: ['clocks', 'blocks'],
  SHARD_AHEAD: ['clocks', 'warns'],
  DISK_LOW: ['disks', 'blocks'],
  FILES_DAMAGED: ['disks', 'warns'],
  MEMORY_SHORT: ['memory', 'warns'],
  CALLS_REFUSED: ['calls', 'warns'],
  HOST_UNREACHABLE: ['receivers', 'warns'],
  ACCESS: ['access', 'warns'],
  PLACEMENT: ['machines', 'warns'],
  BACKUPS: ['backups', 'warns'],
  PAUSED: ['dispatch', 'warns'],
} as const

export type FindingKind = keyof typeof kinds

export interface Finding extends Omit<MessageOutputs['Finding'], 'kind' | 'severity'> {
  readonly kind: FindingKind
  readonly severity: 'CRITICAL' | 'ERROR' | 'WARNING' | 'INFO'
  /** Its lines in the status's `warnings`, some of which were released with other words. */
  readonly warnings: readonly string[]
  /** A few words for an alert, which give away no address or location. */
  readonly brief?: string
  /** Its entry in the list of problems, if it has more to say there than its first warning. */
  readonly problem?: Readonly<Record<'id' | 'title' | 'detail' | 'remedy' | 'command', string>>
}

type Node = Omit<MessageOutputs['Node'], 'warnings'>
type Replica = MessageOutputs['Replica']
type Shard = Omit<MessageOutputs['Shard'], 'replicas'> & { readonly replicas: readonly Replica[] }

interface Status {
  readonly nodes: readonly Node[]
  readonly directory: Shard | null
  readonly shards: readonly Shard[]
  readonly replicationFactor: number
  readonly clusterVersion: string
  readonly answeringNodeId: number
}

export function createFinding(
  kind: FindingKind,
  message: string,
  more?: Partial<Finding>,
): Finding {
  // In a rolling upgrade, a newer node may report a kind that this version does not know.
  if (!(kind in kinds)) return createFinding('NODE_SICK', message, more)
  const [check, effect] = kinds[kind]
  const usual = { nodeId: 0, shardIds: [], subject: '', blocksRestart: effect === 'blocks' }
  return { kind, check, message, severity: 'WARNING', warnings: [message], ...usual, ...more }
}

/** `lateNodeIds` are the nodes whose reports are missing, so that their replicas are unknown. */
export function judgeStatus(status: Status, lateNodeIds: readonly number[] = []): Finding[] {
  const groups = status.directory === null ? status.shards : [status.directory, ...status.shards]
  const up = status.nodes.filter(({ alive }) => alive)
  const reporting = up.filter(({ nodeId }) => !lateNodeIds.includes(nodeId))
  return [
    ...up.flatMap(findLowDisk),
    ...status.nodes.flatMap((node) =>
      node.alive ? findClockOffset(node) : reportDown(status, node),
    ),
    ...findLostMajorities(status, groups),
    ...findUnplacedReplicas(status),
    ...reporting.flatMap(({ nodeId }) => findReplicasBehind(status, groups, nodeId)),
    ...findLateShards(status),
    ...judgeVersions(status),
  ]
}

export function findLowDisk(node: Node): Finding[] {
  const { nodeId, diskFull, withdrawn } = node
  const [freeBytes, usedBytes] = [Number(node.diskFreeBytes), Number(node.diskUsedBytes)]
  // A node that could not measure its disk sends zeros.
  const wantedBytes = Number(node.diskWantedFreeBytes)
  if (!diskFull && (usedBytes === 0 || freeBytes >= wantedBytes)) return []
  const left = `${Math.floor(freeBytes / 2 ** 20)} MiB`
  const effect = withdrawn ? 'its shards have one replica fewer' : 'new work is refused'
  const advice = diskFull ? `${effect} until you free some` : 'free some, or it will stop'
  const brief = `${left} of disk space left${diskFull ? `, so ${effect}` : ''}`
  const title = `node ${nodeId} has ${brief}`
  let detail =
    'Shortly before the disk is full, the node withdraws or the cluster refuses new work.'
  if (withdrawn) detail = 'The other nodes accept work for as long as they all run.'
  else if (diskFull) detail = 'Backfills wait. Deliveries, schedules, cancels and deletes continue.'
  const remedy = 'Delete tasks, or enlarge the disk.'
  const problem = { id: `disk-space/${nodeId}`, title, detail, remedy, command: 'node list' }
  const severity = diskFull ? 'CRITICAL' : 'WARNING'
  const more = { nodeId, severity, brief, problem, warnings: [title] } as const
  return [createFinding('DISK_LOW', `${formatNode(node)} has ${left} left: ${advice}`, more)]
}

function reportDown({ shards }: Status, node: Node): Finding {
  const { nodeId } = node
  const shardIds = listIds(shards.filter((one) => one.replicas.some((r) => r.nodeId === nodeId)))
  const effect = shardIds.length === 0 ? '' : `: ${nameShards(shardIds, 'lacks', 'lack')} a replica`
  const more = { nodeId, shardIds, warnings: [`${formatNode(node)} does not answer`] }
  return createFinding('NODE_DOWN', `${formatNode(node)} is down${effect}`, more)
}

function findClockOffset(node: Node): Finding[] {
  const ms = Math.round(spanToMs(node.clockOffset))
  // A ping that is slow in one direction looks like an offset, but only to the node that sent it.
  if (Math.abs(ms) - spanToMs(node.clockError) <= clockOffsetMsMax) return []
  const message = `${formatNode(node)} is ${ms} ms off: check its time synchronization`
  const warnings = [`${formatNode(node)}: its clock is off by ${ms} ms; check its time service`]
  return [createFinding('CLOCK_OFFSET', message, { nodeId: node.nodeId, warnings })]
}

function findLostMajorities(status: Status, groups: readonly Shard[]): Finding[] {
  const down = status.nodes.filter(({ alive }) => !alive).map(({ nodeId }) => nodeId)
  // Most such outages are temporary, so do not suggest a forced recovery, which can lose data.
  const advise = ({ available, replicas }: Shard): string => {
    if (available) return ''
    const voters = replicas.filter(isVoter)
    const silent = voters.filter(({ nodeId }) => down.includes(nodeId))
    if (silent.length === 0 || 2 * silent.length < voters.length)
      return 'no leader is elected yet; if that lasts, read the logs of the nodes'
    const log = `the log of node ${status.answeringNodeId}`
    return `start node ${down.join(', ')}, or see in ${log} why it gets no answer`
  }
  return groupShards(groups, advise).map(([advice, shardIds]) => {
    const message = `${nameShards(shardIds, 'has', 'have')} none: ${advice}`
    const warnings = shardIds.map((id) => `${raftGroupName(id)} has no leader with a majority`)
    return createFinding('NO_MAJORITY', message, { severity: 'CRITICAL', shardIds, warnings })
  })
}

function findUnplacedReplicas({ nodes, shards, replicationFactor: wanted }: Status): Finding[] {
  // One machine holds one replica of each shard, however many nodes it runs. Nodes that share a
  // host name across zones are probably cloned machines, which are meant to hold more.
  const machines = new Set(nodes.map(({ nodeId, zone, host }) => `${zone}/${host || nodeId}`))
  const few = machines.size === 1 ? [] : shards.filter(({ replicas }) => replicas.length < wanted)
  return groupShards(few, ({ replicas }) => String(replicas.length)).map(([count, shardIds]) => {
    const message = `${nameShards(shardIds, 'has', 'have')} ${count} of ${wanted} replicas`
    const lack = `${wanted - Number(count)} replica(s) less than it should`
    const remedy = 'with enough machines "schedctl cluster rebalance" adds them'
    const warnings = shardIds.map((id) => `shard ${id} has ${lack}: ${remedy}`)
    return createFinding('REPLICAS_UNPLACED', message, { subject: count, shardIds, warnings })
  })
}

function findReplicasBehind(status: Status, groups: readonly Shard[], nodeId: number): Finding[] {
  const describe = ({ shardId, replicas }: Shard): string => {
    const replica = replicas.find((one) => one.nodeId === nodeId)
    if (replica === undefined) return ''
    // The metadata group has permanent learners.
    return explainLag(replica) || (isVoter(replica) || shardId === 0 ? '' : 'new')
  }
  // A replica that is being moved here is no problem while the shard has its others.
  const isWhole = ({ replicas }: Shard): boolean =>
    replicas.filter((one) => isVoter(one) && isReplicating(one)).length >= status.replicationFactor
  return groupShards(groups, describe).map(([state, shardIds]) => {
    const subject = nameShards(shardIds, `on node ${nodeId} is`, `on node ${nodeId} are`)
    const isSpare = groups.every((one) => !shardIds.includes(one.shardId) || isWhole(one))
    const more = { nodeId, shardIds, severity: isSpare ? 'INFO' : 'WARNING', warnings: [] } as const
    return createFinding('REPLICA_BEHIND', `${subject} ${state}`, more)
  })
}

function explainLag({ alive, installingSnapshot, stalled, lagEntries }: Replica): string {
  if (!alive) return 'not answering'
  if (installingSnapshot) return 'being rebuilt'
  if (stalled) return 'not replicating'
  return Number(lagEntries) > lagEntriesMax ? `more than ${lagEntriesMax} entries behind` : ''
}

export const isReplicating = (replica: Replica): boolean => explainLag(replica) === ''

export const isVoter = ({ role }: Replica): boolean => role !== 'REPLICA_ROLE_LEARNER'

function findLateShards({ shards }: Status): Finding[] {
  const late = shards.filter((one) => one.available && spanToMs(one.clockLag) > shardLateMsMax)
  if (late.length === 0) return []
  const delay = formatDuration(Math.max(...late.map(({ clockLag }) => spanToMs(clockLag))))
  const message = nameShards(listIds(late), `is ${delay} late`, `are late, by ${delay} at most`)
  return [createFinding('SHARD_LATE', message, { shardIds: listIds(late) })]
}

/** Mixed versions are no finding, because every rolling upgrade has them. */
function judgeVersions({ nodes, clusterVersion: used }: Status): Finding[] {
  // Include the nodes that are down: the cluster refuses a node that is too old, so it looks down.
  const tooOld = nodes.flatMap((node) => {
    const { nodeId, version } = node
    if (version === '' || compareVersions(version, used) >= 0) return []
    const text = `runs ${version}, but the cluster uses ${used}: upgrade it`
    const warnings = [`node ${nodeId} ${text}`]
    return createFinding('VERSION_TOO_OLD', `${formatNode(node)} ${text}`, { nodeId, warnings })
  })
  const [only = used, other] = listNodeVersions(nodes.filter(({ alive }) => alive))
  if (other !== undefined || used === '' || compareVersions(used, only) >= 0) return tooOld
  const message = `all nodes run ${only}; "schedctl cluster finalize" ends the upgrade from ${used}`
  return [...tooOld, createFinding('UPGRADE_PENDING', message, { severity: 'INFO', warnings: [] })]
}

export function describePause(pause: MessageOutputs['PauseInfo'] | null): string {
  const why = pause?.reason ? ` (${pause.reason})` : ''
  const expiry = pause?.until ? ' or the pause expires' : ''
  return `is paused${why}: nothing starts until "schedctl cluster resume"${expiry}`
}

const compareVersions = (a: string, b: string): number =>
  a.localeCompare(b, 'en', { numeric: true })

/** Returns the distinct versions of the nodes, oldest first. */
export function listNodeVersions(nodes: readonly Node[]): readonly string[] {
  const known = nodes.map(({ version }) => version).filter((version) => version !== '')
  return [...new Set(known)].sort(compareVersions)
}

/** Groups the ids of shards by their description, and leaves out those that have none. */
function groupShards(shards: readonly Shard[], describe: (shard: Shard) => string) {
  const groups = [...Map.groupBy(shards, describe)].filter(([text]) => text !== '')
  return groups.map(([text, some]) => [text, listIds(some)] as const)
}

const listIds = (shards: readonly Shard[]): number[] => shards.map(({ shardId }) => shardId)

/** Names the shards, followed by the words that fit their number. */
function nameShards(ids: readonly number[], singular: string, plural: string): string {
  const { length } = ids.filter((id) => id !== 0)
  const counted = `${length < ids.length ? 'the metadata group and ' : ''}${length} shards`
  const names = length <= shardsNamedMax ? ids.map(raftGroupName).join(', ') : counted
  return `${names} ${ids.length === 1 ? singular : plural}`
}

export const raftGroupName = (id: number): string =>
  id === 0 ? 'the metadata group' : `shard ${id}`

export const formatNode = ({ nodeId, zone }: Node): string =>
  zone === '' ? `node ${nodeId}` : `node ${nodeId} (${zone})`
