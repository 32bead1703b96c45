// `schedctl cluster …`: status, health, pause, resume, replicas, rebalance, finalize, recover,
// rewind.

import { listNodeVersions, raftGroupName } from '#proto/findings'
import type { MessageOutputs } from '#proto'
import { command, type Options, required } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from '../options/request-options.ts'
import { list, nodeColumns, shardColumns, state } from '../views/task-kinds.ts'
import { followOperation } from '../session/operation-wait.ts'
import { toProtoJson } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { healthCommand } from './cluster-health.ts'
import { pauseCommand } from './cluster-pause.ts'
import { rewindCommand } from './cluster-rewind.ts'
import { parseNodeId } from './node.ts'

const moveOptions = {
  '--dry-run': 'show the planned moves without making them',
  '--max-parallel <count>': { help: 'shards to change at the same time', default: '1' },
  ...flags.wait,
  ...flags.requestId,
}

const recoverOptions = {
  '--lost <nodes>': required('nodes that will never come back, comma-separated'),
  '--dry-run': 'show the plan and the data that may be lost',
  '--accept-loss': 'confirm the loss of data that only the lost nodes had',
  ...flags.requestId,
}

export const clusterCommands = [
  command({ usage: 'status', summary: 'show health and nodes; -o wide adds shards', run: status }),
  healthCommand,
  pauseCommand,
  command({
    usage: 'resume',
    summary: 'start tasks again, slowly at first',
    options: flags.requestId,
    async run({ write, out }) {
      await write('ResumeCluster', {})
      if (await out.printDocument({})) return
      out.line('cluster resumed; waiting tasks start over the next few seconds')
    },
  }),
  command({
    usage: 'finalize',
    summary: 'finish an upgrade: enable the features of the version that all nodes run',
    options: { '--to <version>': 'refuse unless all nodes run this version', ...flags.requestId },
    examples: ['cluster finalize --to 0.13.0'],
    notes:
      'Until then every node can be rolled back; this cannot be undone.\n' +
      'It is refused while a node is down or runs an older version.',
    async run({ call, write, out }, { to }) {
      // Naming the newest version makes the server refuse while any node still runs an older one.
      const version =
        to ?? listNodeVersions((await call('GetClusterStatus', {})).nodes).at(-1) ?? ''
      const response = await write('FinalizeUpgrade', { version })
      if (await out.printDocument(await toProtoJson('FinalizeUpgradeResponse', response))) return
      out.line(`the cluster now uses the features of schedd ${response.clusterVersion}`)
    },
  }),
  command({
    usage: 'recover',
    summary: 'recover shards that have permanently lost a majority of their replicas',
    options: recoverOptions,
    examples: ['cluster recover --lost 1,2 --dry-run', 'cluster recover --lost 1,2 --accept-loss'],
    notes: 'Only for nodes whose data is gone. If a node can be restarted, that loses nothing.',
    run: recover,
  }),
  rewindCommand,
  command({
    usage: 'replicas <count>',
    summary: 'change the replication factor: 1, 3 or 5',
    options: moveOptions,
    examples: ['cluster replicas 5 --dry-run'],
    async run(session, { dryRun = false, ...options }, count) {
      const maxParallel = parsePositiveCount(options.maxParallel)
      const request = { replicationFactor: parsePositiveCount(count), dryRun, maxParallel }
      await followMoves(session, await session.write('ChangeReplicationFactor', request), options)
    },
  }),
  command({
    usage: 'rebalance',
    summary: 'spread replicas over zones and nodes, and leaders over nodes',
    options: { ...moveOptions, '--leaders-only': 'move leaders but no replicas' },
    async run(session, { leadersOnly = false, dryRun = false, ...options }) {
      const request = { leadersOnly, dryRun, maxParallel: parsePositiveCount(options.maxParallel) }
      await followMoves(session, await session.write('RebalanceCluster', request), options)
    },
  }),
]

function parsePositiveCount(text: string): number {
  const count = Number(text)
  if (Number.isInteger(count) && count >= 1) return count
  throw new UsageError(`"${text}" is not a count`, 'it must be 1 or more', 'see --help')
}

type Plan = MessageOutputs['RebalanceClusterResponse']

async function followMoves(
  session: Session,
  plan: Plan,
  options: Options<typeof flags.wait>,
): Promise<void> {
  const { out } = session
  if (out.isTable) {
    if (plan.moves.length === 0) out.line('the cluster is already balanced')
    for (const one of plan.moves)
      out.line(`shard ${one.shardId}: ${describeMove(one)} (${one.reason})`)
  }
  if (plan.operation !== null) await followOperation(session, plan, options)
}

function describeMove({
  fromNodeId: from,
  toNodeId: to,
  leadership,
}: Plan['moves'][number]): string {
  if (from === 0) return `add a replica on node ${to}`
  if (to === 0) return `remove the replica on node ${from}`
  return `${leadership ? 'leadership' : 'replica'} from node ${from} to node ${to}`
}

async function status({ call, out }: Session): Promise<void> {
  const response = await call('GetClusterStatus', {})
  const json = await toProtoJson('GetClusterStatusResponse', response)
  if (await out.printDocument(json)) return
  const { clusterId, nodes, shardCount, replicationFactor, warnings } = response
  if (out.format === 'name') {
    for (const { nodeId } of nodes) out.line(`node/${nodeId}`)
    return
  }
  const name = `cluster ${clusterId}`.trimEnd()
  const health = state('CLUSTER_HEALTH_', json['health'], out.show)
  const alive = `${nodes.filter((node) => node.alive).length} of ${nodes.length} nodes alive`
  out.line(`${name}: ${health}, ${alive}, ${shardCount} shards × ${replicationFactor} replicas`)
  for (const warning of warnings) out.line(`! ${warning}`)
  out.line('')
  out.table({ columns: nodeColumns }, list(json['nodes']))
  if (out.format !== 'wide') return
  out.line('')
  out.table({ columns: shardColumns }, list(json['shards']))
}

async function recover(
  { write, out }: Session,
  { lost, dryRun = false, acceptLoss = false }: Options<typeof recoverOptions>,
): Promise<void> {
  if (!dryRun && !acceptLoss) {
    throw new UsageError(
      'recovery loses the data that only the lost nodes had',
      'nothing was done',
      'review it with --dry-run, then pass --accept-loss',
    )
  }
  const lostNodeIds = lost.split(',').map(parseNodeId)
  const response = await write('RecoverCluster', { lostNodeIds, dryRun, acceptLoss })
  if (await out.printDocument(await toProtoJson('RecoverClusterResponse', response))) return
  for (const { shardId, nodeId, empty, rebuiltNodeIds: others, loss } of response.groups) {
    const rebuilt = others.length === 0 ? '' : `, rebuilt on node ${others.join(', ')}`
    const how = empty ? `starts empty on node ${nodeId}` : `continues from node ${nodeId}${rebuilt}`
    out.line(`${raftGroupName(shardId)}: ${how}; may be lost: ${loss}`)
  }
  if (dryRun) return
  out.note(
    'the remaining nodes restart now; "schedctl cluster status" shows when they are ready. ' +
      'Replace a lost node by starting it with an empty data directory, or remove it with ' +
      '"schedctl node remove --force"',
  )
}
