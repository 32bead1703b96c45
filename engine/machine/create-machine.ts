// Assembles the state machine from its parts. machine.ts documents each member.

import { applyEntry, loadNeeded } from './apply.ts'
import { checkInvariants } from './check-invariants.ts'
import type { CommandBatch, Outcome } from './command.ts'
import type { MachineEvent } from './effects/events.ts'
import * as leader from './dispatch/leader-view.ts'
import { noSession } from './attempts/leases.ts'
import { limits } from './limits.ts'
import type {
  ChangeSet,
  DueRow,
  EntryPosition,
  LeasedTask,
  Machine,
  MachineObserver,
  Paging,
  ReadAhead,
  RecordLoader,
  RecordReader,
  RevokedLease,
} from './machine.ts'
import type { Measurement } from './effects/measurements.ts'
import { restoreHolder, findTaskAhead } from './dispatch/ordering-waits.ts'
import type { WaitListType } from './dispatch/wait-list.ts'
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
import type { ScheduleRecord } from './records/schedule-records.ts'
import { type Bounds, createState, type State } from './state.ts'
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

export function createMachine({ records, loader, meta, bounds }: MachineOptions): Machine {
  const state = createState(records, meta, { ...limits, ...bounds })
  state.loader = loader
  return new ShardMachine(state)
}

/**
 * This is a class so that all shards share one V8 hidden class. V8 would store an object literal
 * with getters as a slower hash table.
 */
class ShardMachine implements Machine {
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
    const { tasks, schedules, reservations } = this.#state
    return tasks.dirtyCount + schedules.dirtyCount + reservations.dirtyCount
  }

  get dirtyBytes(): number {
    const { tasks, schedules, reservations } = this.#state
    return tasks.dirtyBytes + schedules.dirtyBytes + reservations.dirtyBytes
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

  measurements(): readonly Measurement[] {
    return this.#state.measurements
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

  leasesByScope(): ReadonlyMap<string, number> {
    return this.#state.leases.byScope
  }

  leasesAt(scope: string): number {
    return this.#state.leases.countAt(scope)
  }

  setLeaseListener(listener: ((scope: string) => void) | undefined): void {
    this.#state.leases.onChange = listener
  }

  addLeaseEndListener(listener: (key: string) => void): void {
    this.#state.leases.endListeners.push(listener)
  }

  setLeaseScope(scopeOf: (task: TaskRecord) => string | undefined): void {
    const { leases, tasks } = this.#state
    leases.setExtraScope(scopeOf, (key) => tasks.read(key))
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

  nextDueMs(withRemovals = true): number | undefined {
    return leader.nextDueMs(this.#state, withRemovals)
  }

  nextRemovalMs(): number {
    return leader.nextRemovalMs(this.#state)
  }

  collectDue(limit: number, asOfMs?: number): number {
    return leader.collectDue(this.#state, limit, asOfMs)
  }

  collectPutAside(limit: number, asOfMs: number): number | undefined {
    return leader.collectPutAside(this.#state, limit, asOfMs)
  }

  get readyCount(): number {
    return this.#state.ready.size
  }

  uncollectedCount(): number {
    return this.#state.timers.fire.dueCount
  }

  countUnreadJobs(): number {
    return leader.countUnreadJobs(this.#state)
  }

  lanesInUse(waitList: string): number[] {
    return leader.lanesInUse(this.#state, waitList)
  }

  laneSize(lane: number, waitList: string): number {
    return this.#state.ready.laneSize(lane, waitList)
  }

  peekLane(lane: number, waitList: string): TaskRecord | undefined {
    return leader.peekLane(this.#state, lane, waitList)
  }

  takeReady(limit: number, asOfMs?: number, onlyLane?: number): TaskRecord[] {
    return leader.takeReady(this.#state, limit, asOfMs, onlyLane)
  }

  takeWork(limit: number, asOfMs?: number): TaskRecord[] {
    return leader.takeWork(this.#state, limit, asOfMs)
  }

  moveReadyToFront(key: string): boolean {
    return leader.moveReadyToFront(this.#state, key)
  }

  promoteReady(key: string, lane: number): void {
    this.#state.ready.promote(key, lane)
  }

  setCollectListener(listener: ((key: string, dueMs: number) => void) | undefined): void {
    this.#state.ready.onCollect = listener
  }

  putBackReady(key: string, asOfMs?: number): void {
    leader.putBackReady(this.#state, key, asOfMs)
  }

  holdReady(key: string, waitList: string, place?: 'byAge' | 'apart'): void {
    leader.holdReady(this.#state, key, waitList, place)
  }

  takeTask(key: string, asOfMs: number): TaskRecord | undefined {
    return leader.takeTask(this.#state, key, asOfMs)
  }

  releaseHeldTask(key: string): void {
    this.#state.ready.releaseKey(key)
  }

  setUnholdListener(listener: (id: number) => void): void {
    this.#state.ready.onUnpark = listener
  }

  heldAt(key: string): string | undefined {
    return this.#state.ready.waitListOf(key)
  }

  findOrderBlocker(task: TaskRecord): string | undefined {
    return findTaskAhead(this.#state, task)
  }

  prioritizePermitHolder(waitList: string, priority: number, from: string): void {
    this.#state.ready.prioritizePermitHolder(waitList, priority, from)
  }

  waitLists(type?: WaitListType): string[] {
    return this.#state.ready.waitLists(type)
  }

  parkedCount(waitList: string, queue?: string): number {
    return this.#state.ready.parkedCount(waitList, queue)
  }

  releasedCount(waitList: string): number {
    return this.#state.ready.releasedCount(waitList)
  }

  wasReleased(key: string): boolean {
    return this.releasedFrom(key) !== ''
  }

  releasedFrom(key: string): string {
    return this.#state.ready.releasedFrom(key)
  }

  get heldIds(): Machine['heldIds'] {
    return this.#state.ready.ids
  }

  setWeightOverrides(weightOf: (queue: string, key: string) => number): void {
    this.#state.ready.storage.weightOf = weightOf
  }

  releaseHeld(waitList: string, limit: number, onlyLane?: number): number {
    return leader.releaseHeld(this.#state, waitList, limit, onlyLane)
  }

  takeDueSchedules(limit: number, asOfMs?: number): ScheduleRecord[] {
    return leader.takeDueSchedules(this.#state, limit, asOfMs)
  }

  putBackSchedule(key: string): void {
    leader.putBackSchedule(this.#state, key)
  }

  auditDue(isFull: boolean): void {
    leader.audit(this.#state, isFull)
  }

  rebuildDue(): void {
    leader.rebuild(this.#state)
  }

  countWaitLists(type: WaitListType): number {
    return this.#state.ready.countWaitLists(type)
  }

  listParked(waitList: string): string[] {
    return this.#state.ready.listParked(waitList)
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

  checkInvariants(): void {
    checkInvariants(this.#state)
  }
}
