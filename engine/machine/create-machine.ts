// Assembles the state machine from its parts. machine.ts documents each member.

import { applyEntry, loadNeeded } from './apply.ts'
import { checkInvariants } from './check-invariants.ts'
import type { CommandBatch, Outcome } from './command.ts'
import type { MachineEvent } from './effects/events.ts'
import { type LeaseListener, noSession } from './attempts/leases.ts'
import { limits } from './limits.ts'
import type {
  ChangeSet,
  DueRow,
  EntryPosition,
  LeasedTask,
  Machine,
  MachineObserver,
  Paging,
  QueueListener,
  ReadAhead,
  RecordLoader,
  RecordReader,
  RevokedLease,
} from './machine.ts'
import type { Measurement } from './effects/measurements.ts'
import { restoreHolder } from './ordering/ordering-rules.ts'
import { createPaging } from './store/paging.ts'
import { createReadAhead } from './store/read-ahead.ts'
import type { DueCounts } from './records/due-counts.ts'
import type {
  QueueCounts,
  ReservationRecord,
  SessionRecord,
  ShardMeta,
  TaskRecord,
} from './records/records.ts'
import type { OutcomeList, RememberedOutcomes } from './records/outcome-records.ts'
import { readRememberedOutcomes } from './schedules/remembered-outcomes.ts'
import type { ScheduleRecord } from './records/schedule-records.ts'
import { type Bounds, createState, type State, type StateView } from './state.ts'
import type { VisibleTaskState } from './records/states.ts'
import { stateAt } from './tasks/task-rules.ts'
import type { TaskTransition } from './effects/transitions.ts'
import * as behind from './store/write-behind.ts'

export interface MachineOptions {
  readonly records: RecordReader
  readonly loader?: RecordLoader
  readonly meta: ShardMeta
  /** Replaces some limits. Only the sizes of caches may differ between a shard's replicas. */
  readonly bounds?: Partial<Bounds>
}

/** A machine as its queues of due tasks see it. */
export interface OwnedMachine extends Machine {
  attach(queues: QueueListener, leases: LeaseListener): StateView
  /** Compares the derived indexes with the records, and throws if they differ. Tests call this. */
  checkInvariants(isQueued: (row: DueRow) => boolean): void
}

export function createMachine({ records, loader, meta, bounds }: MachineOptions): OwnedMachine {
  const state = createState(records, meta, { ...limits, ...bounds })
  state.loader = loader
  return new ShardMachine(state)
}

/**
 * This is a class so that all shards share one V8 hidden class. V8 would store an object literal
 * with getters as a slower hash table.
 */
class ShardMachine implements OwnedMachine {
  readonly #state: State
  readonly ahead: ReadAhead
  readonly paging: Paging

  constructor(state: State) {
    this.#state = state
    this.paging = createPaging(state)
    this.ahead = createReadAhead(state)
  }

  get appliedIndex(): number {
    return this.#state.appliedIndex
  }

  get clockMs(): number {
    return this.#state.clockMs
  }

  get taskCount(): number {
    return this.#state.taskCount
  }

  get isLostPeriodOpen(): boolean {
    return this.#state.lostPeriod?.untilMs === 0
  }

  get stateHash(): { readonly high: number; readonly low: number } {
    return this.#state.stateHash
  }

  get sessions(): ReadonlyMap<number, SessionRecord> {
    return this.#state.sessions.byId
  }

  get restoredAtMs(): number | undefined {
    return this.#state.lostPeriod?.untilMs
  }

  get stampedFrom(): number | undefined {
    return this.#state.stampedFrom
  }

  get level(): number {
    return this.#state.level
  }

  get leaseCount(): number {
    return this.#state.leases.size
  }

  get sessionLeaseCount(): number {
    return this.#state.leases.size - this.#state.leases.countOf(noSession)
  }

  get dirtyCount(): number {
    const { tasks, schedules, reservations, outcomeLists } = this.#state
    return (
      tasks.dirtyCount + schedules.dirtyCount + reservations.dirtyCount + outcomeLists.dirtyCount
    )
  }

  get dirtyBytes(): number {
    const { tasks, schedules, reservations, outcomeLists } = this.#state
    return (
      tasks.dirtyBytes + schedules.dirtyBytes + reservations.dirtyBytes + outcomeLists.dirtyBytes
    )
  }

  loadNeeded(batch: CommandBatch): number | undefined {
    return loadNeeded(this.#state, batch)
  }

  apply(entry: EntryPosition, batch: CommandBatch, transitions?: TaskTransition[]): Outcome[] {
    this.#state.transitions = transitions
    return applyEntry(this.#state, entry, batch)
  }

  observe(observer: MachineObserver): void {
    this.#state.observer = observer
  }

  takeEvents(): readonly MachineEvent[] {
    const { events } = this.#state
    if (events.length > 0) this.#state.events = []
    return events
  }

  takeMeasurements(): readonly Measurement[] {
    const { measurements } = this.#state
    if (measurements.length > 0) this.#state.measurements = []
    return measurements
  }

  readTask(key: string): TaskRecord | undefined {
    return this.#state.tasks.read(key)
  }

  peekTask(key: string): TaskRecord | undefined {
    return this.#state.tasks.peek(key)
  }

  readSchedule(key: string): ScheduleRecord | undefined {
    return this.#state.schedules.read(key)
  }

  readReservation(key: string): ReservationRecord | undefined {
    return this.#state.reservations.read(key)
  }

  readOutcomeList(key: string): OutcomeList | undefined {
    return this.#state.outcomeLists.peek(key)
  }

  readRememberedOutcomes(scheduleKey: string): RememberedOutcomes | undefined {
    const schedule = this.#state.schedules.read(scheduleKey)
    return schedule && readRememberedOutcomes(this.#state, schedule)
  }

  stateOf(task: TaskRecord): VisibleTaskState {
    return stateAt(task, this.#state.clockMs)
  }

  leasesOf(sessionId: number): LeasedTask[] {
    return this.#state.leases.listBySession(sessionId)
  }

  sessionsWithLeases(): number[] {
    return this.#state.leases.listSessions()
  }

  leases(): Iterable<LeasedTask> {
    return this.#state.leases.unordered()
  }

  leaseTokenOf(task: number): number | undefined {
    return this.#state.leases.get(task)?.token
  }

  isTakenOver(task: number): boolean {
    return this.#state.leases.get(task)?.sessionId === noSession
  }

  revoked(): readonly RevokedLease[] {
    return this.#state.revoked
  }

  counts(): readonly QueueCounts[] {
    return this.#state.counts.snapshot()
  }

  countSnoozed(namespace: string, queue: string): number {
    return this.#state.counts.countSnoozed(namespace, queue)
  }

  countParked(namespace: string, queue: string): number {
    return this.#state.counts.countParked(namespace, queue)
  }

  countsOf(namespace: string, queue: string): readonly number[] | undefined {
    return this.#state.counts.of(namespace, queue)
  }

  get dueCounts(): DueCounts {
    return this.#state.dueCounts
  }

  watch(key: string): void {
    this.#state.watched.add(key)
  }

  unwatch(key: string): void {
    this.#state.watched.delete(key)
  }

  takeTouched(): readonly string[] {
    const { touched } = this.#state
    if (touched.length > 0) this.#state.touched = []
    return touched
  }

  takeChanges(): ChangeSet {
    return behind.takeChanges(this.#state)
  }

  changesWritten(): void {
    behind.changesWritten(this.#state)
  }

  dirtyTasks(): ReadonlyMap<string, TaskRecord | undefined> {
    return this.#state.tasks.changed()
  }

  listDirtyTasks(): ReturnType<Machine['listDirtyTasks']> {
    return this.#state.tasks.listChanged()
  }

  get loadedUntilMs(): number {
    return this.#state.timers.loadedUntilMs
  }

  beginLoad(untilMs: number): void {
    behind.beginLoad(this.#state, untilMs)
  }

  addLoaded(rows: readonly DueRow[], queueIds?: ReadonlyMap<number, string>): void {
    behind.addLoaded(this.#state, rows, queueIds)
  }

  endLoad(): void {
    behind.endLoad(this.#state)
  }

  restoreHolder(task: TaskRecord): void {
    restoreHolder(this.#state, task)
  }

  meta(): ShardMeta {
    return behind.buildMeta(this.#state)
  }

  attach(queues: QueueListener, leases: LeaseListener): StateView {
    this.#state.listener = queues
    this.#state.leases.listener = leases
    return this.#state
  }

  checkInvariants(isQueued: (row: DueRow) => boolean): void {
    checkInvariants(this.#state, isQueued)
  }
}
