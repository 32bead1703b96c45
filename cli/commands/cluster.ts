// `schedctl cluster …`: status, health, pause, resume, replicas, rebalance, finalize, recover.

import type { Command } from 'commander'
import type { MessageOutputs } from '#proto'
import { UsageError } from '../failure.ts'
import { clusterHealth, nodeColumns, shardColumns } from '../kinds.ts'
import { followOperation } from '../operation-wait.ts'
import type { Json, Output } from '../output.ts'
import { runCommand, type Session } from '../session.ts'
import { registerFinalize } from './cluster-finalize.ts'
import { registerHealth } from './cluster-health.ts'
import { registerPause } from './cluster-pause.ts'
import { registerRecover } from './cluster-recover.ts'

export function registerCluster(program: Command): void {
  const cluster = program.command('cluster').description('the cluster: nodes, shards, health')
  cluster
    .command('status')
    .description('show health and nodes; with -o wide the shards, too')
    .action((_: object, command: Command) => runCommand(command, status))
  registerHealth(cluster)
  registerPause(cluster)
  registerFinalize(cluster)
  registerRecover(cluster)
  spreading(cluster.command('replicas <count>'))
    .description('change how many replicas each shard has: 1, 3 or 5')
    .addHelpText('after', '\nExample:\n  schedctl cluster replicas 5 --dry-run')
    .action((count: string, options: RebalanceOptions, command: Command) =>
      runCommand(command, (s) => changeReplicas(s, count, options)),
    )
  spreading(cluster.command('rebalance'))
    .description('spread replicas over zones and nodes, and leaders over nodes')
    .option('--leaders-only', 'no replica moves')
    .action((options: RebalanceOptions, command: Command) =>
      runCommand(command, (s) => rebalance(s, options)),
    )
}

type Planned = MessageOutputs['RebalanceClusterResponse']

/** Of what is done shard by shard. */
function spreading(command: Command): Command {
  return command
    .option('--dry-run', 'show what would change')
    .option('--max-parallel <count>', 'shards that change at the same time', '1')
    .option('--wait', 'until it is done')
    .option('--request-id <id>', 'of an earlier run of this command: nothing is done twice')
}

interface RebalanceOptions {
  readonly leadersOnly?: boolean
  readonly dryRun?: boolean
  readonly maxParallel: string
  readonly wait?: boolean
  readonly requestId?: string
}

async function rebalance(session: Session, options: RebalanceOptions): Promise<void> {
  const { leadersOnly = false, dryRun = false, requestId } = options
  const request = { leadersOnly, dryRun, maxParallel: countOf(options.maxParallel) }
  await follow(session, await session.call('RebalanceCluster', request, { requestId }), options)
}

async function changeReplicas(
  session: Session,
  count: string,
  options: RebalanceOptions,
): Promise<void> {
  const { dryRun = false, requestId } = options
  const maxParallel = countOf(options.maxParallel)
  const request = { replicationFactor: countOf(count), dryRun, maxParallel }
  const answer = await session.call('ChangeReplicationFactor', request, { requestId })
  await follow(session, answer, options)
}

function countOf(text: string): number {
  const count = Number(text)
  if (Number.isInteger(count) && count >= 1) return count
  throw new UsageError(`"${text}" is not a count`, 'give 1 or more', 'see --help')
}

async function follow(
  session: Session,
  { operation, moves }: Planned,
  { wait = false }: RebalanceOptions,
): Promise<void> {
  const { out } = session
  if (out.format === 'table' || out.format === 'wide') {
    if (moves.length === 0) out.line('the cluster is well placed as it is')
    for (const move of moves) out.line(`shard ${move.shardId}: ${wayOf(move)} (${move.reason})`)
  }
  if (operation !== null) await followOperation(session, operation, wait)
}

function wayOf(move: Planned['moves'][number]): string {
  const { fromNodeId: from, toNodeId: to, leadership } = move
  if (from === 0) return `a replica more, on node ${to}`
  if (to === 0) return `a replica less, on node ${from}`
  return `${leadership ? 'leadership' : 'replica'} from node ${from} to node ${to}`
}

async function status(session: Session): Promise<void> {
  const { out } = session
  const answer = await session.call('GetClusterStatus', {})
  const { toJson } = await import('#proto')
  const json = toJson('GetClusterStatusResponse', answer) as Json
  if (await out.document(json)) return
  if (out.format !== 'name') printTables(out, json)
  else for (const node of itemsOf(json['nodes'])) out.line(`node/${String(node['nodeId'])}`)
}

const itemsOf = (value: unknown): readonly Json[] => (value ?? []) as readonly Json[]

const clusterName = ({ clusterId }: Json): string =>
  typeof clusterId === 'string' ? `cluster ${clusterId}` : 'cluster'

function printTables(out: Output, status: Json): void {
  const nodes = itemsOf(status['nodes'])
  const alive = nodes.filter((node) => node['alive'] === true).length
  const shards = Number(status['shardCount'] ?? 0)
  const copies = Number(status['replicationFactor'] ?? 0)
  const health = clusterHealth(status, out.show)
  const living = `${alive} of ${nodes.length} nodes alive`
  out.line(`${clusterName(status)}: ${health}, ${living}, ${shards} shards × ${copies} replicas`)
  for (const warning of (status['warnings'] ?? []) as readonly string[]) out.line(`! ${warning}`)
  out.line('')
  out.table({ columns: nodeColumns }, nodes, [])
  if (out.format !== 'wide') return
  out.line('')
  out.table({ columns: shardColumns }, itemsOf(status['shards']), [])
}
