// Dispatches the calls that arrive from other nodes, and encodes calls to a remote shard
// (`ShardCalls`).

import { pack, unpack } from 'msgpackr'
import type { RaftGroupId, NodeId } from '#base/brand'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import type { LocalShard } from '#engine/leader/local-shard'
import type { AnswerOf, RequestOf, ShardCallName, WriteRequest } from '#engine/leader/shard-calls'
import { recordBytes } from '#engine/shard/query/record-bytes'
import { serveCheckIn } from './membership/admission-handler.ts'
import { allowsAt } from './metadata/feature-levels.ts'
import type { MetadataClient } from './metadata/metadata-client.ts'
import { type NodeCalls, createUnknownCallError } from './node-calls.ts'
import { answerLocally, type RemoteCall, type ShardRequest } from './router.ts'
import { answerBytesMax, decodeAnswer, encodeAnswer } from './shard-answers.ts'
import { callPeer, errorToWire } from './transport/peer-call.ts'
import type { PeerNetwork } from './transport/peer-network.ts'
import type { WireCall, WireCallAnswer } from './transport/wire.ts'

/** A request travels as `{ type: wireName, [wireName]: request, bytesMax }`. */
const wireNames: Readonly<Record<ShardCallName, string>> = {
  write: 'write',
  read: 'read',
  list: 'list',
  count: 'count',
  deadLetters: 'deadLetters',
  newest: 'newest',
  failures: 'failures',
  jobs: 'jobs',
  schedules: 'schedules',
  receivers: 'receivers',
  queueStats: 'queueStats',
  queueKeys: 'queueKeys',
  usage: 'usage',
  conditions: 'conditions',
  retained: 'kept',
  rerunChildren: 'rerunChildren',
  forecast: 'forecast',
  events: 'events',
  permits: 'permits',
  requestReport: 'requestReport',
  awaitWork: 'awaitWork',
  leaseWork: 'leaseWork',
  touchWork: 'touchWork',
  steal: 'takeSurplus', // released name
}
const namesByWire = new Map(Object.entries(wireNames).map(([name, wire]) => [wire, name]))

/** The handlers of incoming calls. A node that is stopping offers only `node`. */
interface Services {
  readonly node: NodeCalls
  readonly shards?: ReadonlyMap<RaftGroupId, LocalShard>
  readonly metadata?: MetadataClient | undefined
  /** Resolves when an answer of this size may be encoded (ANSWER-1). */
  readonly takeTurn?: ((bytes: number) => Promise<unknown>) | undefined
}

export async function serveCall(call: WireCall, services: Services): Promise<WireCallAnswer> {
  const { node, shards, metadata, takeTurn } = services
  const { kind, body, deadlineMs } = call
  try {
    if (kind === 'cluster') return { body: await node.serve(body) }
    if (kind === 'directory' || kind === 'admission') {
      if (metadata === undefined) throw createNotServedError('the metadata group')
      if (kind === 'admission') return { body: await serveCheckIn(metadata, call) }
      return { body: await metadata.serve(body, deadlineMs) }
    }
    const local = shards?.get(call.shard as RaftGroupId)
    if (local === undefined) throw createNotServedError(`shard ${call.shard}`)
    const request = decodeRequest(body)
    const answer = await answerLocally(local, request, deadlineMs)
    // Waits arrive as reads, and thousands may end at once.
    if (request.name === 'read' && takeTurn !== undefined) {
      const { tasks } = answer as AnswerOf<'read'>
      const bytes = tasks.reduce((sum, task) => sum + (task ? recordBytes(task) : 0), 0)
      await takeTurn(Math.min(bytes, answerBytesMax))
    }
    return { body: encodeAnswer(answer, request.bytesMax) }
  } catch (error) {
    return { error: errorToWire(error) }
  }
}

export function createNotServedError(raftGroup: string): SchedulerError {
  return new SchedulerError('NO_LEADER', `${raftGroup} is not served by this node`)
}

/** `level` returns the cluster's feature level. */
export function createRemoteShardCaller(
  transport: PeerNetwork,
  from: NodeId,
  level: () => number,
): RemoteCall {
  return async (to, shard, call, timeoutMs) => {
    const send = ({ name, request }: ShardRequest): Promise<Uint8Array> => {
      const kind = wireNames[name]
      const body = pack({ type: kind, [kind]: request, bytesMax: answerBytesMax })
      const isBrief = hasSmallAnswer({ name, request }, level())
      return callPeer(transport, { kind, from, to, shard, body, timeoutMs, isBrief })
    }
    return await decodeAnswer(await send(call), (request) => {
      const read = send({ name: 'read', request })
      return call.name === 'write' ? afterWrite(read) : read
    })
  }
}

/** Returns whether the answer contains one record at most. */
function hasSmallAnswer({ name, request }: ShardRequest, level: number): boolean {
  if (name === 'read') {
    const { tasks, schedules, dedupeKeys = [], outcomesOf } = request as RequestOf<'read'>
    const count = tasks.length + schedules.length + dedupeKeys.length
    return count <= 1 && outcomesOf === undefined && allowsAt(level, 'readsInFrames')
  }
  if (name === 'write') {
    const { returnTasks, returnSchedules } = request as WriteRequest
    return returnTasks.length + returnSchedules.length <= 1
  }
  if (name === 'leaseWork') {
    const { orders } = request as RequestOf<'leaseWork'>
    return orders.length === 1 && orders[0]?.count === 1
  }
  if (name === 'touchWork') {
    const { sessions, touches, results } = request as RequestOf<'touchWork'>
    return sessions.length === 0 && touches.length + results.length === 1
  }
  return name === 'awaitWork' || name === 'permits' || name === 'requestReport'
}

export function decodeRequest(body: Uint8Array): ShardRequest & { readonly bytesMax: number } {
  const wire = unpack(body) as { type: string; bytesMax: number; [wireName: string]: unknown }
  const name = namesByWire.get(wire.type) as ShardCallName | undefined
  if (name === undefined) throw createUnknownCallError()
  const request = wire[wire.type] as ShardRequest['request']
  return { name, request, bytesMax: wire.bytesMax }
}
