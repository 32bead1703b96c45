// `schedctl node …`: list, get, add, update, remove, drain, undrain.

import type { MessageOutputs } from '#proto'
import { isVoter, raftGroupName } from '#proto/findings'
import { nodeKind, shardKind } from '../views/cluster-kinds.ts'
import { command, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { assertChanges, flags, listMaskPaths } from '../options/request-options.ts'
import { followOperation } from '../session/operation-wait.ts'
import { toProtoJsonList, toProtoJson } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { withoutUndefined } from '../input/values.ts'
import { listFindings } from './cluster-health.ts'

const nodeOptions = {
  '--name <name>': 'display name',
  '--zone <zone>': 'availability zone; the replicas of a shard are spread over zones',
  '--host <host>': 'machine name, if several nodes share a machine',
  '--client <host:port>': 'address for clients',
  '--peer <host:port>': 'address for other nodes',
  '--admin <host:port>': 'address for operators',
}

const hostOption = { '--host <host>': 'all nodes of this machine, in place of an id' }

export const nodeCommands = [
  command({
    usage: 'add',
    summary: 'register a node, so that it can start and join',
    options: { ...nodeOptions, '--id <id>': 'node id (default: the next free one)' },
    examples: [
      'node add --zone c --client 10.0.2.2:7400 --peer 10.0.2.2:7401 --admin 10.0.2.2:7402',
    ],
    notes: 'Prints the settings for its first start. "cluster rebalance" moves replicas to it.',
    async run({ call, out }, options) {
      const request = { node: { ...buildNodeFields(options), nodeId: parseNodeId(options.id) } }
      const { node, joinToken } = await call('AddNode', request)
      const id = node?.nodeId ?? 0
      const lines = [
        `node/${id} added. Within an hour, start it with this in its configuration:`,
        '  node:',
        `    id: ${id}`,
        `    joinToken: ${joinToken}`,
        'and list it and at least one other node in cluster.nodes.',
      ]
      await out.done(
        nodeKind,
        { ...(await toProtoJson('Node', node)), joinToken },
        lines.join('\n'),
      )
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the name, zone or addresses of a node',
    options: nodeOptions,
    async run({ call, done }, options, id) {
      const changes = buildNodeFields(options)
      assertChanges(listMaskPaths(changes), '--zone b')
      const { node } = await call('UpdateNode', { node: { ...changes, nodeId: parseNodeId(id) } })
      await done(nodeKind, node, `node/${id} changed`)
    },
  }),
  command({
    usage: 'remove <id>',
    summary: "move a node's replicas to other nodes and remove it from the cluster",
    options: {
      '--force': 'the node is permanently lost: rebuild its replicas from the others',
      ...flags.wait,
      ...flags.requestId,
    },
    examples: ['node remove 2 --wait   # then stop its process'],
    async run(session, options, id) {
      const request = { nodeId: parseNodeId(id), force: options.force === true }
      await followOperation(session, await session.write('RemoveNode', request), options)
    },
  }),
  command({
    usage: 'list',
    summary: 'list nodes with their health and load',
    run: ({ list }) => list(nodeKind, 'ListNodes', 'nodes', {}),
  }),
  command({
    usage: 'get <id>',
    summary: 'show a node; -o wide adds its replicas',
    async run({ call, show, out }, _, id) {
      const { node, shards } = await call('GetNode', { nodeId: parseNodeId(id) })
      await show(nodeKind, node)
      if (out.format !== 'wide') return
      out.line('')
      out.table(shardKind, await toProtoJsonList('Shard', shards))
    },
  }),
  command({
    usage: 'drain [id]',
    summary: 'move all leadership off a node before maintenance; its replicas stay',
    options: { ...hostOption, ...flags.reason, ...flags.wait, ...flags.requestId },
    examples: [
      'node drain 2 --reason "new disk" --wait && ssh node2 reboot',
      'node drain --host db-2 --wait',
    ],
    async run(session, options, id) {
      const { host, reason = '', requestId: given } = options
      const started = []
      const nodeIds = await resolveNodeIds(session, { id, host })
      await warnIfUnsafe(session, nodeIds)
      for (const nodeId of nodeIds) {
        const requestId = given === undefined || host === undefined ? given : `${given}-${nodeId}`
        started.push(await session.call('DrainNode', { nodeId, reason }, { requestId }))
      }
      for (const response of started) await followOperation(session, response, options)
    },
  }),
  command({
    usage: 'undrain [id]',
    summary: 'let a drained node lead again',
    options: hostOption,
    examples: ['node undrain 2', 'node undrain --host db-2'],
    async run(session, { host }, id) {
      for (const nodeId of await resolveNodeIds(session, { id, host })) {
        const { node } = await session.call('UndrainNode', { nodeId })
        await session.done(nodeKind, node, `node/${nodeId} may lead again`)
      }
    },
  }),
]

/** A drain is harmless, but it usually precedes a stop. */
async function warnIfUnsafe(session: Session, nodeIds: readonly number[]): Promise<void> {
  const status = await session.call('GetClusterStatus', {}).catch(() => undefined)
  if (status === undefined) return
  for (const { blocksRestart, nodeId, check, message } of listFindings(status)) {
    if (blocksRestart && !nodeIds.includes(nodeId))
      session.out.note(`warning: a stop may be unsafe (${check}): ${message}`)
  }
  const obstacle = explainEndlessDrain(status, nodeIds)
  if (obstacle !== undefined) session.out.note(`warning: ${obstacle}`)
}

/** A drain waits until its node leads nothing, but a Raft group's only voter has no successor. */
export function explainEndlessDrain(
  { nodes, directory, shards }: MessageOutputs['GetClusterStatusResponse'],
  nodeIds: readonly number[],
): string | undefined {
  // The server refuses to drain a sole node, and says why.
  if (nodes.length === 1) return undefined
  const groups = directory === null ? shards : [directory, ...shards]
  const [first, ...rest] = groups.filter(({ replicas }) => {
    const voters = replicas.filter(isVoter)
    return voters.length > 0 && voters.every(({ nodeId }) => nodeIds.includes(nodeId))
  })
  if (first === undefined) return undefined
  const names = raftGroupName(first.shardId) + (rest.length > 0 ? ` and ${rest.length} more` : '')
  return (
    `the drain cannot finish, because no other node can lead ${names}; end it with ` +
    '"schedctl node undrain", and add machines or accept that a stop interrupts their work'
  )
}

/** Returns the given node id, or the ids of all nodes on `host` that are not being removed. */
async function resolveNodeIds(
  { call }: Session,
  { id, host }: Readonly<Record<'id' | 'host', string | undefined>>,
): Promise<number[]> {
  if ((id === undefined) === (host === undefined)) {
    const why = id === undefined ? 'neither is given' : 'both are given'
    throw new UsageError('this needs the id of a node or --host', why, 'give one of them')
  }
  if (host === undefined) return [parseNodeId(id)]
  const { nodes } = await call('GetClusterStatus', { omitShards: true })
  const staying = nodes.filter(({ state }) => state !== 'NODE_STATE_LEAVING')
  const ids = staying.filter((node) => node.host === host).map(({ nodeId }) => nodeId)
  if (ids.length > 0) return ids
  const hosts = [...new Set(staying.map((node) => node.host))].filter((name) => name !== '')
  throw new UsageError(
    `no node is on the machine "${host}"`,
    hosts.length === 0 ? 'no node names its machine' : `the machines are ${hosts.join(', ')}`,
    'correct the name, or set it with "schedctl node update <id> --host <host>"',
  )
}

function buildNodeFields({ name, zone, host, client, peer, admin }: Options<typeof nodeOptions>) {
  const addresses = { clientAddress: client, peerAddress: peer, adminAddress: admin }
  return withoutUndefined({ name, zone, host, ...addresses })
}

/** Parses a node id. An omitted id becomes 0, which the API reads as "not specified". */
export function parseNodeId(text: string | undefined): number {
  if (text === undefined) return 0
  const id = Number(text)
  if (Number.isInteger(id) && id > 0) return id
  throw new UsageError(
    `"${text}" is not the id of a node`,
    'node ids are integers starting at 1',
    '"schedctl node list" shows them',
  )
}
