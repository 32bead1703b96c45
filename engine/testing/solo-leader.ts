// Builds a leader scheduler for a single-replica shard. A test passes the parts that it examines.
// The others are real too, but limit nothing. No timers are set, so the test calls `runPass`.

import assert from 'node:assert/strict'
import { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import { ClockQuorum } from '#engine/leader/clock-quorum'
import type { LeaderSchedulerOptions } from '#engine/leader/leader-options'
import { LeaderScheduler } from '#engine/leader/leader-scheduler'
import { LaneTurns } from '#engine/dispatch/slots/lane-turns'
import { concurrencyKeys, BreakerQueues } from '#engine/dispatch/admissions/breaker-queues'
import { plainSources, ScheduleCache } from '#engine/leader/schedules/schedule-times'
import { WorkStealingSource } from '#engine/dispatch/executors/work-stealing'
import { WorkerMatcher } from '#engine/dispatch/workers/worker-matcher'
import { createSoloLimits } from './solo-limits.ts'
import { soloNode } from './solo-raft-group.ts'

type OwnParts = Partial<LeaderSchedulerOptions> &
  Pick<LeaderSchedulerOptions, 'handle' | 'replica' | 'proposer' | 'clock' | 'session' | 'slots'>

export const noPauses: LeaderSchedulerOptions['pauses'] = {
  stopsSchedules: false,
  pausedScopeOf: () => undefined,
  isPaused: () => false,
  isPausedOnPurpose: () => false,
  nextEndMs: Number.POSITIVE_INFINITY,
}

export function buildSoloLeader(own: OwnParts): LeaderScheduler {
  const { handle, replica, clock, pauses = noPauses, limits = createSoloLimits(own) } = own
  const context = {
    handle,
    clock,
    machine: () => replica.machine,
    due: () => replica.due,
    requestPass: () => {},
    wakeAt: () => {},
  }
  const createQueueOptions = () => ({
    breakers: new CircuitBreakers({ concurrency: Infinity, perHostMax: Infinity }),
    monotonicMs: () => clock.monotonicMs(),
    onRoom: () => {},
  })
  const { waiting, overflow } = limits
  return new LeaderScheduler({
    waiting,
    overflow,
    pauses,
    limits,
    clocks: new ClockQuorum(soloNode, clock),
    slotTurns: new LaneTurns(),
    scheduleSteps: { reserve: (wanted) => wanted, release: () => {} },
    currentSession: () => own.session.sessionId,
    schedules: new ScheduleCache(plainSources),
    work: own.work ?? new WorkerMatcher({ ...context, pauses, waiting, limits, random: () => 0 }),
    stealing: new WorkStealingSource({ ...context, isFull: () => false }),
    hosts: new BreakerQueues(createQueueOptions()),
    keys: new BreakerQueues({ ...createQueueOptions(), of: concurrencyKeys }),
    archive: { isOn: () => false, requestUpTo: () => true },
    agingMsOf: () => 60_000,
    clusterLevel: () => 0,
    minimumLevel: 0,
    passGapMsMax: Infinity,
    warn: () => {},
    onMismatch: (message) => assert.fail(message),
    requestPass: () => {},
    wakeAt: () => {},
    ...own,
  })
}
