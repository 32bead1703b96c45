// `schedctl shard …`: list, get, transfer-leader, add-replica, remove-replica, move, compare,
// compact, scrub.

import { shardKind } from '../views/cluster-kinds.ts'
import { command, required } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from '../options/request-options.ts'
import { followOperation } from '../session/operation-wait.ts'
import { toProtoJson } from '../output/output.ts'
import { parseNodeId } from './node.ts'

const nodeOption = { '--node <id>': 'only on this node (default: every node with a replica)' }
const operationOptions = { ...flags.wait, ...flags.requestId }

export const shardCommands = [
  command({
    usage: 'list',
    summary: 'list shards with their leaders and health',
    options: {
      '--node <id>': 'only shards with a replica on this node',
      '--unhealthy': 'only shards with a problem',
    },
    run: ({ list }, { node, unhealthy = false }) =>
      list(shardKind, 'ListShards', 'shards', {
        nodeId: parseNodeId(node),
        onlyUnhealthy: unhealthy,
      }),
  }),
  command({
    usage: 'get <id>',
    summary: 'show a shard and its replicas',
    async run({ call, show }, _, id) {
      const { shard } = await call('GetShard', { shardId: parseShardId(id) })
      await show(shardKind, shard)
    },
  }),
  command({
    usage: 'transfer-leader <id>',
    summary: 'make another node the leader of a shard, from now on',
    options: { '--to <node>': 'new leader (default: preferred or best node)', ...flags.requestId },
    examples: ['shard transfer-leader 7 --to 2'],
    async run({ write, done }, { to }, id) {
      const request = { shardId: parseShardId(id), targetNodeId: parseNodeId(to) }
      const { shard } = await write('TransferLeader', request)
      await done(shardKind, shard, `shard/${id} is led by node ${shard?.leaderNodeId ?? 0}`)
    },
  }),
  command({
    usage: 'move <id>',
    summary: 'move a replica of a shard from one node to another',
    options: {
      '--from <node>': required('source node'),
      '--to <node>': required('destination node'),
      ...operationOptions,
    },
    examples: ['shard move 7 --from 1 --to 4 --wait'],
    async run(session, { from, to, ...options }, id) {
      const request = {
        shardId: parseShardId(id),
        fromNodeId: parseNodeId(from),
        toNodeId: parseNodeId(to),
      }
      await followOperation(session, await session.write('MoveReplica', request), options)
    },
  }),
  command({
    usage: 'add-replica <id>',
    summary: 'add a replica to a shard',
    options: { '--on <node>': required('node for the new replica'), ...operationOptions },
    examples: ['shard add-replica 7 --on 4 --wait'],
    async run(session, options, id) {
      const request = { shardId: parseShardId(id), nodeId: parseNodeId(options.on) }
      await followOperation(session, await session.write('AddReplica', request), options)
    },
  }),
  command({
    usage: 'remove-replica <id>',
    summary: 'remove a replica, if the shard keeps its majority without it',
    options: { '--from <node>': required('node that has the replica'), ...flags.requestId },
    examples: ['shard remove-replica 7 --from 4'],
    async run({ write, done }, { from }, id) {
      const nodeId = parseNodeId(from)
      const { shard } = await write('RemoveReplica', { shardId: parseShardId(id), nodeId })
      const remains = shard?.replicas.some((replica) => replica.nodeId === nodeId)
      const state = remains ? 'is still leaving' : 'has left'
      await done(shardKind, shard, `shard/${id} ${state} node ${nodeId}`)
    },
  }),
  command({
    usage: 'compare <id>',
    summary: "compare the state hashes of a shard's replicas; exit code 1 if they differ",
    async run({ call, out }, _, id) {
      const shardId = parseShardId(id)
      const { equal, index, replicas } = await call('CompareShardDigests', { shardId })
      if (!equal) process.exitCode = exitCodes.failed
      if (await out.printDocument(await toProtoJson('Shard', { shardId, replicas }))) return
      for (const one of replicas) out.line(`node ${one.nodeId}  ${one.digest || 'not comparable'}`)
      out.line(`${equal ? 'equal' : 'DIFFERENT'} at index ${index}`)
    },
  }),
  command({
    usage: 'compact <id>',
    summary: "flush a shard's state to disk and truncate its log",
    options: { ...nodeOption, ...flags.requestId },
    examples: ['shard compact 7 --node 2'],
    async run({ write, out }, { node }, id) {
      const shardId = parseShardId(id)
      const { compactedIndex } = await write('CompactShard', { shardId, nodeId: parseNodeId(node) })
      const summary = `the log of shard/${id} starts after entry ${compactedIndex}`
      await out.done(shardKind, { shardId, compactedIndex }, summary)
    },
  }),
  command({
    usage: 'scrub <id>',
    summary: "check everything on the nodes' disks, and report damage by node and file",
    options: { ...nodeOption, ...operationOptions },
    examples: ['shard scrub 7 --wait   # exit code 1 if anything is damaged'],
    async run(session, options, id) {
      const request = { shardId: parseShardId(id), nodeId: parseNodeId(options.node) }
      await followOperation(session, await session.write('ScrubShard', request), options)
    },
  }),
]

function parseShardId(text: string): number {
  const id = Number(text)
  if (text.trim() !== '' && Number.isInteger(id) && id >= 0) return id
  throw new UsageError(
    `"${text}" is not a shard`,
    'shard ids are integers: 0 is the metadata group, and tasks are in 1 and up',
    '"schedctl shard list" shows them',
  )
}
