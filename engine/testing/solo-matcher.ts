// A test fixture: a single-replica shard with its leader scheduler and the matcher that hands tasks
// to pull workers. Nothing is executed, and the tests make the workers' calls themselves.

import type { TestContext } from 'node:test'
import { ExecutorSession } from '#engine/dispatch/executors/executor-session'
import type { LeaderScheduler } from '#engine/leader/leader-scheduler'
import { LocalShard } from '#engine/leader/local-shard'
import type { WorkOrder } from '#engine/dispatch/workers/work-calls'
import { WorkerMatcher } from '#engine/dispatch/workers/worker-matcher'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { type Command, plainDefinition, type TaskDefinition, type TaskRecord } from '#machine'
import { buildSoloLeader, noPauses } from './solo-leader.ts'
import { createSoloLimits } from './solo-limits.ts'
import { soloRaftGroup, soloNode } from './solo-raft-group.ts'
import { anyDefinition, type SoloShard, startSoloShard } from './solo-shard.ts'

export interface SoloMatcher extends SoloShard {
  readonly matcher: WorkerMatcher
  readonly scheduler: LeaderScheduler
}

/**
 * Starts the fixture. `room` is the number of slots of a fake executor, whose attempts never end.
 */
export async function startSoloMatcher(
  t: TestContext,
  {
    room = 10,
    passGapMsMax = Infinity,
    level = Infinity,
  }: { readonly level?: number; readonly room?: number; readonly passGapMsMax?: number } = {},
): Promise<SoloMatcher> {
  const shard = await startSoloShard(t)
  const { clock, handle, replica, proposer, store } = shard
  const machine = (): typeof replica.machine => replica.machine
  const requestPass = (): void => void setImmediate(() => scheduler.runPass())
  const limits = createSoloLimits(shard)
  const matcher = new WorkerMatcher({
    waiting: limits.waiting,
    handle,
    machine,
    due: () => replica.due,
    clock,
    pauses: noPauses,
    limits,
    requestPass,
    random: () => 0,
    wakeAt: () => {},
  })
  const session = new ExecutorSession({
    group: soloRaftGroup,
    sessionId: 5,
    nodeId: soloNode,
    ttlMs: 3_000,
    clock,
    executor: { start: () => ({ cut: () => {} }) },
    random: () => 0,
    onResult: () => {},
  })
  let free = room
  const slots = {
    reserve: (wanted: number): number => {
      const taken = Math.min(free, wanted)
      free -= taken
      return taken
    },
    release: (count: number): void => {
      free += count
    },
  }
  const scheduler: LeaderScheduler = buildSoloLeader({
    handle,
    replica,
    proposer,
    session,
    clock,
    work: matcher,
    limits,
    slots,
    passGapMsMax,
    clusterLevel: () => level,
  })
  replica.bind(handle, requestPass)
  scheduler.lead(replica.appliedTerm)
  const local = new LocalShard({ handle, replica, proposer, store, clock, work: matcher })
  return { ...shard, matcher, scheduler, local }
}

/** Creates a task for workers that is due now. */
export async function createWork(
  shard: SoloShard,
  taskId: string,
  changes: Partial<TaskDefinition> = {},
): Promise<void> {
  const definition = { ...workDefinition(shard.clock.wallMs()), ...changes }
  const key = `default/${taskId}`
  await propose(shard, { type: 'CreateTask', key, definition, requestHash: 0 })
}

/** Builds the definition of a task that any worker may take. */
export function workDefinition(fireAtMs: number): TaskDefinition {
  const spec = encodeSpec({
    target: { worker: { handler: '' } },
    payload: new Uint8Array(0),
    contentType: '',
    labels: {},
    metadata: {},
  })
  const extra = { ...plainDefinition, handler: '' }
  return { ...anyDefinition, fireAtMs, spec, extra }
}

/** Proposes a command, and resolves when it is applied. */
export async function propose({ proposer, clock }: SoloShard, command: Command): Promise<void> {
  const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
  const error = await new Promise((resolve) => {
    proposer.propose([commandToFields(command)], options, resolve)
  })
  if (error !== undefined) throw error as Error
}

/** Leases one job of the default queue, as a gateway does once the shard has offered it. */
export async function leaseOffered(
  { matcher }: SoloMatcher,
  order: Pick<WorkOrder, 'sessionId' | 'nodeId' | 'ttlMs' | 'worker'>,
): Promise<readonly TaskRecord[]> {
  const interests = [{ namespace: 'default', queue: 'default', handlers: [] }]
  await matcher.await({ nodeId: order.nodeId, interests, leases: [], after: undefined, waitMs: 0 })
  const picks = [{ interest: 0, priority: 0, key: '', bytesMax: undefined }]
  const orders = [{ ...order, interests, picks, count: 1 }]
  return (await matcher.lease({ orders, interests }, 20_000)).tasks
}
