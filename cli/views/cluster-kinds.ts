// Table columns and detail views of nodes and shards.

import { duration, enumName, list, nodeColumns, shardColumns, text } from './task-kinds.ts'
import type { Json, MessageKind, CellFormatter } from '../output/output.ts'
import { formatDuration } from '../input/times.ts'

export const nodeKind: MessageKind = {
  message: 'Node',
  name: 'node',
  ofCluster: true,
  plural: 'nodes',
  idField: 'nodeId',
  columns: [
    ...nodeColumns,
    { header: 'STATE', cell: (node) => enumName('NODE_STATE_', node['state']) },
    { header: 'MEMORY', cell: (node) => formatBytes(node['memoryBytes']) },
    { header: 'DISK FREE', cell: (node) => formatBytes(node['diskFreeBytes']) },
  ],
  details: (node, show) => [
    ['state', enumName('NODE_STATE_', node['state'])],
    ['alive', node['alive'] === true ? 'yes' : 'no'],
    ['zone', text(node['zone'])],
    ['client', text(node['clientAddress'])],
    ['peer', text(node['peerAddress'])],
    ['admin', text(node['adminAddress'])],
    ['version', text(node['version'])],
    ['started', show.time(node['startTime'])],
    ['last seen', show.time(node['lastSeenTime'])],
    ['replicas', text(node['replicaCount'] ?? 0)],
    ['leads', text(node['leaderCount'] ?? 0)],
    ['attempts', describeAttempts(node)],
    ['main thread', describeLoad(node)],
    ['memory', formatBytes(node['memoryBytes'])],
    [
      'disk',
      `${formatBytes(node['diskUsedBytes'])} used, ${formatBytes(node['diskFreeBytes'])} free`,
    ],
    ['log writes', formatP99(node['fsyncP99'])],
    ['round trip', formatMilliseconds(node['roundTrip'])],
    ['time zones', text(node['tzdataVersion'])],
    ...list(node['warnings']).map((warning): [string, string] => ['warning', text(warning)]),
  ],
}

function describeLoad(node: Readonly<Record<string, unknown>>): string {
  if (node['threadUtilization'] === undefined) return ''
  const percent = (field: string): string => `${Math.round(100 * Number(node[field] ?? 0))}%`
  const peak = `, in a peak, with postponed work at ${percent('postponedWork')} of its limit`
  return `${percent('threadUtilization')} busy${node['inPeak'] === true ? peak : ''}`
}

function formatP99(p99: unknown): string {
  return p99 === undefined ? '' : `99% within ${formatMilliseconds(p99)}`
}

/** Formats a duration with two significant digits, because most values are below 1 ms. */
function formatMilliseconds(value: unknown): string {
  if (value === undefined) return ''
  return `${Number((Number.parseFloat(text(value)) * 1_000).toPrecision(2))} ms`
}

function describeAttempts(node: Json): string {
  const [running, forOthers, slots] = ['attemptCount', 'attemptsForOthers', 'attemptSlots'].map(
    (field) => text(node[field] ?? 0),
  )
  return `${running} of ${slots} in flight, ${forOthers} of them for other leaders`
}

export const shardKind: MessageKind = {
  message: 'Shard',
  name: 'shard',
  ofCluster: true,
  plural: 'shards',
  idField: 'shardId',
  columns: [
    ...shardColumns,
    { header: 'HEALTH', cell: (shard) => describeHealth(shard) },
    { header: 'LAG', wide: true, cell: (shard) => duration(shard['clockLag']) },
  ],
  details: (shard, show) => [
    ['health', describeHealth(shard)],
    ['leader', text(shard['leaderNodeId'] ?? 'none')],
    ['term', text(shard['term'])],
    ['committed', text(shard['commitIndex'])],
    ['applied', text(shard['appliedIndex'])],
    ['clock', show.time(shard['clockTime'])],
    ['behind', duration(shard['clockLag'])],
    ['live tasks', text(shard['liveTaskCount'] ?? 0)],
    ['ready', text(shard['readyCount'] ?? 0)],
    ['leases', text(shard['leaseCount'] ?? 0)],
    ['state', formatBytes(shard['stateBytes'] ?? 0)],
    ...list(shard['replicas']).map((replica): [string, string] => [
      `node ${text(replica['nodeId'])}`,
      describeReplica(replica, show),
    ]),
  ],
}

function describeReplica(replica: Json, show: CellFormatter): string {
  const role = enumName('REPLICA_ROLE_', replica['role']).toLowerCase()
  const lag = Number(replica['lagEntries'] ?? 0)
  return [
    role,
    ...(replica['alive'] === true ? [] : [describeLastContact(replica, show)]),
    ...(lag > 0 ? [`${lag} entries behind`] : []),
    ...(replica['installingSnapshot'] === true ? ['installing a snapshot'] : []),
    ...describeTransfer(replica['transfer']),
    ...(text(replica['digest']) === ''
      ? []
      : [`digest ${text(replica['digest'])} at ${text(replica['digestIndex'])}`]),
  ].join(', ')
}

function describeLastContact({ lastContactTime }: Json, show: CellFormatter): string {
  const last = lastContactTime === undefined ? '' : `, last heard ${show.time(lastContactTime)}`
  return `does not answer${last}`
}

function describeHealth(shard: Json): string {
  if (shard['available'] !== true) return 'UNAVAILABLE'
  const replicas = list(shard['replicas'])
  const isWhole = replicas.every(({ alive, role }) => alive && role !== 'REPLICA_ROLE_LEARNER')
  const problems = [
    ...(isWhole ? [] : ['replica missing']),
    ...(shard['wellPlaced'] === true ? [] : ['zones']),
    ...(shard['membershipChanging'] === true ? ['members change'] : []),
  ]
  return problems.length === 0 ? 'OK' : problems.join(', ')
}

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

/** Formats a size with a binary unit. An unknown size gives an empty string. */
export function formatBytes(value: unknown): string {
  let size = Number(value ?? 0)
  if (!(size > 0)) return ''
  let unit = 0
  for (; size >= 1024 && unit < units.length - 1; unit += 1) size /= 1024
  return `${size >= 100 || unit === 0 ? Math.round(size) : size.toFixed(1)} ${units[unit]}`
}

/** Describes a `TransferProgress`, as JSON or as a message, in up to two phrases. */
export function describeTransfer(transfer: unknown): string[] {
  const { doneBytes, totalBytes, timeLeft, installing } = (transfer ?? {}) as Json
  const [done, total] = [formatBytes(doneBytes), formatBytes(totalBytes)]
  if (done === '') return []
  const size = `${done}${total && ` of about ${total}`} ${installing ? 'installed' : 'copied'}`
  const seconds = Number.parseFloat(text((timeLeft as Json | undefined)?.['seconds'] ?? timeLeft))
  return seconds > 0 ? [size, `${formatDuration(seconds * 1_000)} left`] : [size]
}
