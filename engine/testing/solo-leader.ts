// Builds a leader scheduler for a single-replica shard. A test passes the parts that it examines.
// The others are real too, but limit nothing. No timers are set, so the test calls `pump`.

import assert from 'node:assert/strict'
import { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import { ClockQuorum } from '#engine/scheduler/clock-quorum'
import type { LeaderSchedulerOptions } from '#engine/scheduler/leader-options'
import { LeaderScheduler } from '#engine/scheduler/leader-scheduler'
import { LaneTurns } from '#engine/dispatch/slots/lane-turns'
import { concurrencyKeys, ResourceQueues } from '#engine/dispatch/hosts/resource-queues'
import { plainSources, ScheduleCache } from '#engine/scheduler/schedules/schedule-times'
import { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import { WorkerMatcher } from '#engine/dispatch/workers/worker-matcher'
import { createSoloLimits } from './solo-limits.ts'
import { soloNode } from './solo-raft-group.ts'

type OwnParts = Partial<LeaderSchedulerOptions> &
  Pick<LeaderSchedulerOptions, 'handle' | 'replica' | 'proposer' | 'clock' | 'session' | 'slots'>

export const noPauses: LeaderSchedulerOptions['holds'] = {
  stopsSchedules: false,
  pausedScopeOf: () => undefined,
  isHeld: () => false,
  nextEndMs: Number.POSITIVE_INFINITY,
}

export function buildSoloLeader(own: OwnParts): LeaderScheduler {
  const { handle, replica, clock, holds = noPauses, limits = createSoloLimits(own) } = own
  const context = {
    handle,
    clock,
    machine: () => replica.machine,
    pump: () => {},
    wakeAt: () => {},
  }
  const createQueueOptions = () => ({
    breakers: new CircuitBreakers({ concurrency: Infinity, perHostMax: Infinity }),
    monotonicMs: () => clock.monotonicMs(),
    onRoom: () => {},
  })
  return new LeaderScheduler({
    holds,
    limits,
    clocks: new ClockQuorum(soloNode, clock),
    slotTurns: new LaneTurns(),
    scheduleSteps: { reserve: (wanted) => wanted, release: () => {} },
    currentSession: () => own.session.sessionId,
    schedules: new ScheduleCache(plainSources),
    allowsOwedRuns: () => true,
    work: own.work ?? new WorkerMatcher({ ...context, holds, limits, random: () => 0 }),
    stealing: new WorkStealingSource({ ...context, isFull: () => false }),
    hosts: new ResourceQueues(createQueueOptions()),
    keys: new ResourceQueues({ ...createQueueOptions(), of: concurrencyKeys }),
    archive: { isOn: () => false, demand: () => true },
    agingMsOf: () => 60_000,
    clusterLevel: () => 0,
    stepGapMsMax: Infinity,
    warn: () => {},
    onMismatch: (message) => assert.fail(message),
    wakeAt: () => {},
    ...own,
  })
}
