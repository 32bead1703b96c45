// Dispatches the calls that arrive from other nodes, and encodes calls to a remote shard
// (`ShardCalls`) and their responses.

import { pack, unpack } from 'msgpackr'
import type { RaftGroupId, NodeId } from '#base/brand'
import { SchedulerError } from '#engine/kernel/errors'
import type {
  AnswerOf,
  LocalShard,
  ShardCallName,
  WriteRequest,
} from '#engine/scheduler/local-shard'
import {
  decodeSchedule,
  decodeTask,
  encodeSchedule,
  encodeTask,
} from '#engine/shard/codec/record-codec'
import type { ScheduleRecord, TaskRecord } from '#machine'
import { serveCheckIn } from './membership/admission-handler.ts'
import type { MetadataClient } from './metadata/metadata-client.ts'
import { type NodeCalls, createUnknownCallError } from './node-calls.ts'
import { answerLocally, type RemoteCall, type ShardRequest } from './router.ts'
import { callPeer, errorToWire } from './transport/peer-call.ts'
import type { PeerNetwork } from './transport/peer-transport.ts'
import type { WireCall, WireCallAnswer } from './transport/wire.ts'

/** A request travels as `{ type: wireName, [wireName]: request }`. */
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
  forecast: 'forecast',
  events: 'events',
  allowances: 'allowances',
  awaitWork: 'awaitWork',
  leaseWork: 'leaseWork',
  touchWork: 'touchWork',
  steal: 'takeSurplus', // released name
}
const namesByWire = new Map(Object.entries(wireNames).map(([name, wire]) => [wire, name]))

/**
 * A response on the wire. Records are in their stored encoding, with 0 for a missing one. Both
 * lists are always sent.
 */
interface WireAnswer {
  readonly tasks: (Uint8Array | 0)[]
  readonly schedules: (Uint8Array | 0)[]
  readonly rest: object
}

interface Records {
  readonly tasks?: readonly (TaskRecord | undefined)[]
  readonly schedules?: readonly (ScheduleRecord | undefined)[]
}

/** The handlers of incoming calls. A node that is stopping offers only `node`. */
interface Services {
  readonly node: NodeCalls
  readonly shards?: ReadonlyMap<RaftGroupId, LocalShard>
  readonly metadata?: MetadataClient | undefined
}

export async function serveCall(call: WireCall, services: Services): Promise<WireCallAnswer> {
  const { node, shards, metadata } = services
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
    return { body: encodeAnswer(await answerLocally(local, decodeRequest(body), deadlineMs)) }
  } catch (error) {
    return { error: errorToWire(error) }
  }
}

export function createNotServedError(raftGroup: string): SchedulerError {
  return new SchedulerError('NO_LEADER', `${raftGroup} is not served by this node`)
}

export function createRemoteShardCaller(transport: PeerNetwork, from: NodeId): RemoteCall {
  return async (to, shard, { name, request }, timeoutMs) => {
    const kind = wireNames[name]
    const body = pack({ type: kind, [kind]: request })
    const isBrief = name === 'write' && returnsAtMostOneRecord(request as WriteRequest)
    const call = { kind, from, to, shard, body, timeoutMs, isBrief }
    try {
      return decodeAnswer(await callPeer(transport, call))
    } catch (error) {
      throw isUnknownToFirstRelease(error) ? createUnknownCallError() : error
    }
  }
}

function returnsAtMostOneRecord({ returnTasks, returnSchedules }: WriteRequest): boolean {
  return returnTasks.length + returnSchedules.length <= 1
}

/**
 * Recognises how a 0.1.0 node fails on a call that it does not know: it tries to encode an
 * undefined response, and returns the resulting TypeError.
 */
function isUnknownToFirstRelease(error: unknown): boolean {
  if (!(error instanceof SchedulerError) || error.code !== 'INTERNAL') return false
  return error.message.startsWith("Cannot destructure property 'tasks' of 'answer'")
}

export function decodeRequest(body: Uint8Array): ShardRequest {
  const wire = unpack(body) as { type: string; [wireName: string]: unknown }
  const name = namesByWire.get(wire.type)
  if (name === undefined) throw createUnknownCallError()
  return { name, request: wire[wire.type] } as ShardRequest
}

export function encodeAnswer(answer: AnswerOf<ShardCallName>): Uint8Array {
  const { tasks = [], schedules = [], ...rest } = answer as Records
  return pack({
    tasks: tasks.map((task) => (task === undefined ? 0 : encodeTask(task))),
    schedules: schedules.map((schedule) => (schedule === undefined ? 0 : encodeSchedule(schedule))),
    rest,
  } satisfies WireAnswer)
}

export function decodeAnswer(body: Uint8Array): AnswerOf<ShardCallName> {
  const wire = unpack(body) as WireAnswer
  const tasks = wire.tasks.map((bytes) => (bytes === 0 ? undefined : decodeTask(bytes)))
  const schedules = wire.schedules.map((bytes) => (bytes === 0 ? undefined : decodeSchedule(bytes)))
  return { ...wire.rest, tasks, schedules } as unknown as AnswerOf<ShardCallName>
}
