// Assembles the state machine from its parts. machine.ts documents each member.

import { applyEntry, loadNeeded } from './apply.ts'
import { checkInvariants } from './check.ts'
import type { MachineEvent } from './events.ts'
import * as leader from './leader-view.ts'
import { noSession } from './leases.ts'
import { limits } from './limits.ts'
import type { Machine, RecordReader } from './machine.ts'
import { restoreHolder, taskAhead } from './order-view.ts'
import type { ShardMeta } from './records.ts'
import { type Bounds, createState, type State } from './state.ts'
import { stateAt } from './tasks.ts'
import * as behind from './write-behind.ts'

export interface MachineOptions {
  readonly records: RecordReader
  readonly meta: ShardMeta
  /** For tests only: narrower bounds. All replicas of a shard must have the same. */
  readonly bounds?: Partial<Bounds>
}

export function createMachine(options: MachineOptions): Machine {
  const state = createState(options.records, options.meta, { ...limits, ...options.bounds })
  return {
    get appliedIndex() {
      return state.appliedIndex
    },
    get clockMs() {
      return state.clockMs
    },
    get taskCount() {
      return state.taskCount
    },
    get sessions() {
      return state.sessions.byId
    },
    get leaseCount() {
      return state.leases.size
    },
    get sessionLeaseCount() {
      return state.leases.size - state.leases.countOf(noSession)
    },
    get dirtyCount() {
      return state.tasks.dirtyCount + state.schedules.dirtyCount + state.reservations.dirtyCount
    },
    get dirtyBytes() {
      return state.tasks.dirtyBytes + state.schedules.dirtyBytes + state.reservations.dirtyBytes
    },
    loadNeeded: (batch) => loadNeeded(state, batch),
    ...entryEffectMembers(state),
    readTask: (key) => state.tasks.read(key),
    readSchedule: (key) => state.schedules.read(key),
    readReservation: (key) => state.reservations.read(key),
    stateOf: (task) => stateAt(task, state.clockMs),
    leasesOf: (sessionId) => state.leases.of(sessionId),
    leasesAt: (scope) => state.leases.countAt(scope),
    counts: () => state.counts.snapshot(),
    countsOf: (namespace, queue) => state.counts.of(namespace, queue),
    dueSample: (limit) => leader.dueSample(state, limit),
    longestWaiting: (isWanted, limit) => leader.longestWaiting(state, isWanted, limit),
    digest: state.digest,
    watch: (key) => void state.watched.add(key),
    unwatch: (key) => void state.watched.delete(key),
    nextDueMs: () => leader.nextDueMs(state),
    collectDue: (limit, asOfMs) => leader.collectDue(state, limit, asOfMs),
    get readyCount() {
      return state.ready.size
    },
    uncollectedCount: () => state.timers.fire.dueCount,
    takeReady: (limit, asOfMs, agingMsOf) => leader.takeReady(state, limit, asOfMs, agingMsOf),
    takeWork: (limit, asOfMs) => leader.takeWork(state, limit, asOfMs),
    putBackReady: (key) => leader.putBackReady(state, key),
    ...leaseAndWaitListMembers(state),
    takeDueSchedules: (limit, asOfMs) => leader.takeDueSchedules(state, limit, asOfMs),
    putBackSchedule: (key) => leader.putBackSchedule(state, key),
    takeChanges: () => behind.takeChanges(state),
    changesWritten: () => behind.changesWritten(state),
    dirtyTasks: () => state.tasks.changed(),
    get loadedUntilMs() {
      return state.timers.loadedUntilMs
    },
    beginLoad: (untilMs) => behind.beginLoad(state, untilMs),
    addLoaded: (rows) => behind.addLoaded(state, rows),
    endLoad: () => state.timers.endLoad(),
    restoreHolder: (task) => restoreHolder(state, task),
    meta: () => behind.metaOf(state),
    checkInvariants: () => checkInvariants(state),
  }
}

function entryEffectMembers(state: State) {
  return {
    apply: (entry, batch, transitions) => {
      state.transitions = transitions
      return applyEntry(state, entry, batch)
    },
    takeEvents: () => takeEvents(state),
    measurements: () => state.measurements,
    revoked: () => state.revoked,
    takeTouched: () => takeTouched(state),
  } satisfies Partial<Machine>
}

function leaseAndWaitListMembers(state: State) {
  return {
    leaseTokenOf: (task) => state.leases.get(task)?.token,
    setLeaseScope: (scopeOf) => state.leases.setExtraScope(scopeOf, (key) => state.tasks.read(key)),
    isTakenOver: (task) => state.leases.get(task)?.sessionId === noSession,
    holdReady: (key, waitList) => leader.holdReady(state, key, waitList),
    heldAt: (key) => state.ready.waitListOf(key),
    waitLists: () => state.ready.waitLists(),
    aheadOf: (task) => taskAhead(state, task),
    heldCount: (waitList, queue) => state.ready.heldCount(waitList, queue),
    releasedCount: (waitList) => state.ready.releasedCount(waitList),
    wasReleased: (key) => state.ready.wasReleased(key),
    weighBy: (weightOf) => {
      state.ready.weightOf = weightOf
    },
    takeHeld: (waitList, limit, asOfMs) => leader.takeHeld(state, waitList, limit, asOfMs),
    releaseHeld: (waitList, limit, agingMsOf) =>
      leader.releaseHeld(state, waitList, limit, agingMsOf),
  } satisfies Partial<Machine>
}

function takeEvents(state: State): readonly MachineEvent[] {
  const { events } = state
  if (events.length > 0) state.events = []
  return events
}

function takeTouched(state: State): readonly string[] {
  const { touched } = state
  if (touched.length > 0) state.touched = []
  return touched
}
