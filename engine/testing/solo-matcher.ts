// A lone shard that leads and has a desk for workers, for tests.
// Owns: the composition.  Does not: execute anything; gateways are the tests' own.

import type { TestContext } from 'node:test'
import { type Command, plainDefinition, type TaskDefinition } from '#machine'
import { ClockQuorum } from '#engine/scheduler/clock-quorum'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { loneGroup, loneNode } from './solo-group.ts'
import { anyDefinition, type LoneShard, startLoneShard } from './solo-shard.ts'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import { ShardDuties } from '#engine/scheduler/leader-scheduler'
import { ExecutorSession } from '#engine/scheduler/executor-session'
import { LocalShard } from '#engine/scheduler/local-shard'
import { plainSources, ScheduleCache } from '#engine/scheduler/schedules/schedule-times'
import { WorkDesk } from '#engine/scheduler/worker-matcher'

const unheld = {
  placeOf: () => undefined,
  isHeld: () => false,
  nextEndMs: Number.POSITIVE_INFINITY,
}
const unlimited = {
  reset: () => {},
  begin: () => {},
  placesOf: () => [],
  hostPlaceOf: () => undefined,
  weightOf: () => 0,
  blockedAt: () => undefined,
  take: () => undefined,
  roomAt: () => Number.POSITIVE_INFINITY,
  askHomes: () => Number.POSITIVE_INFINITY,
}

export interface LoneDesk extends LoneShard {
  readonly desk: WorkDesk
  readonly duties: ShardDuties
}

/** `room`: of the node's executor, which runs nothing to its end. */
export async function startLoneDesk(
  t: TestContext,
  { room = 10 }: { readonly room?: number } = {},
): Promise<LoneDesk> {
  const shard = await startLoneShard(t)
  const { clock, handle, replica, proposer, store } = shard
  const machine = (): typeof replica.machine => replica.machine
  const pump = (): void => void setImmediate(() => duties.pump())
  const desk = new WorkDesk({
    ...{ handle, machine, clock, holds: unheld, limits: unlimited, pump },
    random: () => 0,
    wakeAt: () => {},
  })
  const session = new ExecutorSession({
    ...{ group: loneGroup, sessionId: 5, nodeId: loneNode, ttlMs: 3_000, clock },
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
  const duties: ShardDuties = new ShardDuties({
    ...{ handle, replica, proposer, session, clock, work: desk, holds: unheld, limits: unlimited },
    clocks: new ClockQuorum(loneNode, clock),
    slots,
    currentSession: () => 5,
    schedules: new ScheduleCache(plainSources),
    warn: () => {},
    agingMsOf: () => 60_000,
    // It is pumped when a test has something done.
    wakeAt: () => {},
  })
  replica.bind(handle, pump)
  duties.lead(replica.appliedTerm)
  const local = new LocalShard({ handle, replica, proposer, store, clock, work: desk })
  return { ...shard, desk, duties, local }
}

/** Creates a task for workers that is due now. */
export async function createWork(
  shard: LoneShard,
  taskId: string,
  changes: Partial<TaskDefinition> = {},
): Promise<void> {
  const definition = { ...workDefinition(shard.clock.wallMs()), ...changes }
  const key = `default/${taskId}`
  await propose(shard, { type: 'CreateTask', key, definition, requestHash: 0 })
}

/** Of a task for any worker. */
export function workDefinition(fireAtMs: number): TaskDefinition {
  const spec = encodeSpec({
    ...{ target: { worker: { handler: '' } }, payload: new Uint8Array(0), contentType: '' },
    ...{ labels: {}, metadata: {} },
  })
  const extra = { ...plainDefinition, handler: '' }
  return { ...anyDefinition, fireAtMs, spec, extra }
}

/** Resolves when it is applied. */
export async function propose({ proposer, clock }: LoneShard, command: Command): Promise<void> {
  const options = { bytes: 100, deadlineMs: clock.monotonicMs() + 60_000 }
  const error = await new Promise((resolve) => {
    proposer.propose([commandToFields(command)], options, resolve)
  })
  if (error !== undefined) throw error as Error
}
