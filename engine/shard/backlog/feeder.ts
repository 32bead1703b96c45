// Feeds a leader's ready lanes from the backlog index. It refills the front of each open line when
// half of it has gone, and fetches the tasks that have missed their deadlines so that they end.
// An instance serves one leadership.
//   BACKLOG-5. A task does not overtake those of its line that are on disk. It is "parked" on a
//       wait list until they have been read, or until it is sorted into the index behind them.

import {
  type BacklogGate,
  backlogWaitList,
  buildDueExtra,
  comparePositions,
  type DuePosition,
  type HiddenTasks,
  isTooLateToStart,
  type Machine,
  mayWaitOnDisk,
  orderWaitList,
  siblingKey,
  type TaskRecord,
  timerOfTask,
  type UnreadJobs,
} from '#machine'
import { type ListedTask, tables } from './backlog-index.ts'
import { computeFairShare } from './budget-pool.ts'
import { Front, type FrontRead, type FrontReader } from './front.ts'
import type { IndexEntry, IndexUpdate } from './index-update.ts'
import { type ParkedTask, ParkedTasks } from './parked-tasks.ts'
import { computePlace, type Place } from './placement.ts'
import { Scout, waitsForRoute, waitsForUrl } from './scout.ts'
import { type OpenLine, Section } from './section.ts'
import { describeUnreadJobs, isSupplying } from './unread.ts'

/** One step reads about this many tasks, from at most `linesPerStepMax` lines. */
const tasksPerStepMax = 256
const linesPerStepMax = 128
/** A section with at most this many tasks takes too little memory to reduce the others' shares. */
const smallSectionMax = 4

/** What the scheduler knows about the tasks that it holds back. */
export interface WaitSource {
  /** Says whether a task waits for its own key or route, for its host, or for neither. */
  classify(key: string): 'LINE' | 'HOST' | undefined
  /** Returns how long a task will wait for its key at least, or 0 if that is unknown. */
  findWaitMs(key: string): number
  /** This number changes whenever a limit does. */
  readonly limitsVersion: number
}

export interface FeederOptions extends FrontReader {
  readonly machine: Machine
  readonly frontTasksMax: number
  /** Returns `frontTasksMax` plus what the leader can borrow from the node's other replicas. */
  readonly computeFrontLimit: () => number
  readonly frontLengthMax: number
  /** Called when `step` has something to do. */
  readonly wake: () => void
  readonly onVisited: (lineCount: number) => void
}

export class Feeder implements BacklogGate {
  /** The places in fronts that keep lines open, and that other replicas therefore cannot borrow. */
  reservedCount = 0
  readonly #options: FeederOptions
  readonly #sections = new Map<number, Section>()
  /** The line of each task that is in a front. */
  readonly #lineOf = new Map<string, OpenLine>()
  readonly #positionOf = new Map<string, DuePosition>()
  /** The lines that may need to be refilled or closed. */
  readonly #pending = new Set<OpenLine>()
  readonly #parked = new ParkedTasks()
  /** The tasks that were read into fronts, but that the scheduler has not taken yet. */
  readonly #untaken = new Map<string, OpenLine>()
  readonly #expired = new Front([tables.deadlines])
  readonly #scouts = new Map<OpenLine, Scout>()
  /** The scout of each task that one has queued. */
  readonly #scoutOf = new Map<string, Scout>()
  /** The sections of webhooks and messages, most urgent first. */
  #delivered: Section[] = []
  #byQueue = new Map<string, Section[]>()
  #limitsVersion: number | undefined
  #mayUnpark = false
  #isStopped = false

  constructor(options: FeederOptions) {
    this.#options = options
    this.#followSections()
  }

  get frontCount(): number {
    return this.#lineOf.size + this.#scoutOf.size
  }

  get hasParked(): boolean {
    return this.#parked.all.size > 0
  }

  get nextDeadlineMs(): number {
    return this.#expired.unreadFrom?.dueMs ?? Infinity
  }

  stop(): void {
    this.#isStopped = true
    for (const { lines } of this.#sections.values()) lines.forEach((line) => this.#close(line))
    this.#options.machine.releaseHeld(backlogWaitList, Infinity)
  }

  // ---- called by the machine

  holdsBack(task: TaskRecord): boolean {
    const { key, number, nextAttemptAtMs: dueMs, definition } = task
    this.#noteTaken(key)
    if (this.#sections.size === 0 && !this.hasParked) return false
    if (definition.extra?.orderingKey !== undefined && task.state === 'RETRYING') return false
    // By the next turn, the task has started or is held, and its scout can go on.
    if (this.#scoutOf.has(key)) this.#options.wake()
    if (this.#lineOf.has(key) || this.#scoutOf.has(key) || this.#expired.keys.has(key)) return false
    const parked = { dueMs, number, place: computePlace(key, definition) }
    const isOrdered = definition.extra?.orderingKey !== undefined
    if (!this.#mustWait(parked) || (isOrdered && this.#isAloneInLine(parked))) {
      if (!this.#isQueuedTooEarly(parked)) {
        this.#parked.delete(key)
        return false
      }
      this.#mayUnpark = true
      this.#options.wake()
    }
    this.#parked.add(key, parked)
    return true
  }

  noteLeft(key: string): void {
    this.#parked.delete(key)
    this.#noteTaken(key)
    this.#expired.keys.delete(key)
    const line = this.#removeFromFront(key)
    if (line === undefined) return
    line.goneCount += 1
    line.idleChecks = 0
  }

  turnMsOf(key: string): number {
    return this.#lineOf.get(key)?.turnMs ?? 0
  }

  findHostWaitStartMs({ key, nextAttemptAtMs, updatedAtMs }: TaskRecord): number {
    const sinceMs = this.#lineOf.get(key)?.hostWaitSinceMs ?? Infinity
    return Math.max(sinceMs, nextAttemptAtMs, updatedAtMs)
  }

  findProxy({ key, definition }: TaskRecord): string {
    if (this.#options.machine.paging.isQueued(key)) return key
    return this.#findProxyAt(computePlace(key, definition)) ?? key
  }

  countComing(key: string): number {
    const line = this.#lineOf.get(key)
    return line?.section.countComing(line) ?? 0
  }

  countBehindHeads(): number {
    return this.#options.index.behindHeadsCount
  }

  listHidden(): HiddenTasks[] {
    const counts = new Map<string, number>()
    const add = (place: Pick<Place, 'section' | 'line'>, count: number): void => {
      const proxy = count > 0 ? this.#findProxyAt(place) : undefined
      if (proxy !== undefined) counts.set(proxy, (counts.get(proxy) ?? 0) + count)
    }
    for (const [section, { lines, row }] of this.#sections) {
      let closedCount = row.count
      for (const [line, { count, goneCount, front }] of lines) {
        closedCount -= count
        if (front.unreadFrom) add({ section, line }, count - goneCount - front.keys.size)
      }
      add({ section, line: 0 }, closedCount)
    }
    for (const [key, { place }] of this.#parked.all) {
      if (!this.#options.machine.paging.isQueued(key)) add(place, 1)
    }
    return Array.from(counts, ([proxy, count]) => ({ proxy, count }))
  }

  listUnreadJobs(queue: string): UnreadJobs[] {
    const sections = this.#byQueue.get(queue) ?? []
    return sections.flatMap((section) => describeUnreadJobs(this.#options.machine, section))
  }

  findUnreadPriority(waitList: string, lowest: number): number {
    for (const section of this.#delivered) {
      const { priority } = section.row.kind
      if (priority <= lowest) break
      if (isSupplying(this.#options.machine, waitList, section)) return priority
    }
    return lowest
  }

  // ---- called by the replica

  /** Must be called in the turn in which the update is committed. */
  noteFlushed(update: IndexUpdate): void {
    this.#followSections()
    for (const [id, row] of update.lines) {
      const section = this.#sections.get(row.section)
      const line = section?.lines.get(id)
      section?.noteChanged(id, row)
      if (line === undefined) {
        if (row.isNew) section?.noteNew(id, row)
      } else if (row.count === 0) this.#forget(line)
      else [line.count, line.goneCount] = [row.count, 0]
    }
    for (const entry of update.listAdded()) this.#keepOrEvict(entry)
    this.#mayUnpark = true
  }

  /** Rotates the blocked lines of crowded sections (BACKLOG-4). Call it about once a second. */
  check(waits: WaitSource, nowMs: number): void {
    const hasNewLimits = waits.limitsVersion !== (this.#limitsVersion ?? waits.limitsVersion)
    this.#limitsVersion = waits.limitsVersion
    for (const section of this.#sections.values()) {
      this.#options.onVisited(section.lines.size)
      section.checkHostWaits(this.#options.machine, nowMs)
      if (hasNewLimits) section.searchAgain()
      const findWaitMs = ({ front }: OpenLine): number | undefined => {
        const [first = ''] = front.keys
        const wait = waits.classify(first)
        if (wait === 'LINE') return waits.findWaitMs(first)
        return wait === 'HOST' && section.row.target === 0 ? 0 : undefined
      }
      const closing = section.checkBlocked(findWaitMs, nowMs)
      for (const line of closing) if (this.#scouts.get(line)?.isDone !== false) this.#close(line)
      for (const line of section.lines.values()) {
        this.#review(line)
        if (section.row.kind.handler === undefined) this.#checkRoutes(line)
      }
    }
  }

  /** Does a bounded amount of reading. Returns false if there was nothing to do. */
  async step(): Promise<boolean> {
    const { clockMs } = this.#options.machine
    const reads = this.#startRefills()
    for (const section of this.#sections.values()) {
      if (!section.wantsLines || reads.length >= 2 * linesPerStepMax) continue
      reads.push(this.#openNext(section))
    }
    if (this.nextDeadlineMs <= clockMs && this.#expired.keys.size < tasksPerStepMax) {
      const wanted = { count: tasksPerStepMax, untilMs: clockMs + 1 }
      reads.push(this.#expired.read(this.#options, wanted, (task) => this.#admitExpired(task)))
    }
    for (const [line, scout] of this.#scouts) {
      const read = scout.step(this.#options, (task) => this.#admitScouted(line, scout, task))
      if (read !== undefined) reads.push(read)
    }
    // Reads end in any order, but the lines must be queued in the order of their turns.
    const results = await Promise.all(reads)
    await this.#options.loadTasks(results.flatMap((result) => result?.keys ?? []))
    for (const result of results) result?.finish()
    return (this.#mayUnpark && (await this.#unpark())) || reads.length > 0
  }

  // ---- fronts

  #followSections(): void {
    const { index, frontLengthMax } = this.#options
    for (const [id, { lines }] of this.#sections) {
      if (index.sections.has(id)) continue
      lines.forEach((line) => this.#forget(line))
      this.#sections.delete(id)
    }
    for (const id of index.sections.keys()) {
      if (!this.#sections.has(id)) this.#sections.set(id, new Section(id, index, frontLengthMax))
    }
    this.#divideFronts()
    this.#byQueue = Map.groupBy(this.#sections.values(), ({ row }) => row.kind.queue)
    this.#delivered = [...this.#sections.values()]
      .filter(({ row }) => row.kind.handler === undefined)
      .sort((a, b) => b.row.kind.priority - a.row.kind.priority)
  }

  /** Shares the fronts by need. The leader borrows to keep lines open, but not to lengthen them. */
  #divideFronts(): void {
    const { frontTasksMax, computeFrontLimit } = this.#options
    const large = [...this.#sections.values()].filter(({ row }) => row.count > smallSectionMax)
    const needs = large.map(({ usableShare }) => usableShare)
    const wantedShare = large.reduce((most, one) => Math.max(most, one.uncrowdedShare), 0)
    const wanted = needs.reduce((sum, need) => sum + Math.min(need, wantedShare), 0)
    this.reservedCount = wanted > frontTasksMax ? Math.min(wanted, computeFrontLimit()) : wanted
    const share = computeFairShare(Math.max(frontTasksMax, this.reservedCount), needs)
    for (const section of this.#sections.values()) section.share = share
  }

  /** A task that has entered the index stays queued only if it belongs to its line's front. */
  #keepOrEvict({ timer, place, expiryMs }: IndexEntry): void {
    const { paging } = this.#options.machine
    const { key, number } = timer
    const line = this.#sections.get(place.section)?.lines.get(place.line)
    if (expiryMs !== undefined) this.#expired.noteLeftOnDisk({ dueMs: expiryMs, number })
    if (line !== undefined && timer.extra?.turn !== undefined) {
      line.isOrdered = true
      this.#review(line)
    }
    // If the task has changed again since, it may be queued under a timer that the index lacks.
    if (!paging.isStale(timer)) {
      if (line?.front.keys.has(key) === true || this.#waitsForOrder(key)) return
      const fits = line && !line.front.isUnread(timer) && line.section.measureRoom(line) > 0
      if (fits && paging.isQueued(key)) return this.#addToFront(line, timer)
      paging.evict(key)
      if (line?.front.isUnread(timer) === false) this.#cutFront(line, timer)
    }
    if (line === undefined) return
    line.front.noteLeftOnDisk(timer)
    this.#scouts.get(line)?.front.noteLeftOnDisk(timer)
    this.#review(line)
  }

  /**
   * An update can bring an old task into a line whose front is full of later ones. Those go back
   * to the disk (BACKLOG-5), unless they are ready, since they may then hold permits.
   */
  #cutFront(line: OpenLine, from: DuePosition): void {
    const { machine } = this.#options
    for (const key of line.front.keys) {
      const isLater = comparePositions(this.#positionOf.get(key) ?? from, from) > 0
      if (!isLater || machine.heldAt(key) === undefined) continue
      line.admittedCount -= 1
      this.#removeFromFront(key)
      machine.paging.evict(key)
    }
  }

  /** Schedules a line for the next step, if its turn has ended or half of its front has gone. */
  #review(line: OpenLine): void {
    const { section, front } = line
    const isLow = front.unreadFrom && section.measureRoom(line) >= Math.max(1, front.keys.size)
    if (!isLow && !section.hasEndedTurn(line)) return
    this.#pending.add(line)
    if (this.#isOpen(line)) section.refilling.add(line)
    this.#options.wake()
  }

  async #openNext(section: Section): Promise<undefined> {
    for (const line of await section.openNext(this.#options.machine.clockMs)) this.#review(line)
  }

  #startRefills(): Promise<FrontRead | undefined>[] {
    const reads: Promise<FrontRead | undefined>[] = []
    let taskCount = 0
    for (const line of this.#pending) {
      if (taskCount >= tasksPerStepMax || reads.length >= linesPerStepMax) break
      this.#pending.delete(line)
      this.#options.onVisited(1)
      if (!this.#isOpen(line)) continue
      const count = Math.min(line.section.measureRoom(line), tasksPerStepMax)
      if (line.section.hasEndedTurn(line)) this.#endTurn(line)
      else if (count > 0) {
        taskCount += count
        reads.push(this.#refill(line, count))
      } else line.section.refilling.delete(line)
    }
    return reads
  }

  #endTurn(line: OpenLine): void {
    if (!line.section.tryKeepOpen(line)) return this.#close(line)
    line.section.refilling.delete(line)
    this.#mayUnpark = true
    this.#review(line)
  }

  async #refill(line: OpenLine, count: number): Promise<FrontRead> {
    const read = await line.front.read(this.#options, { count }, (task) => this.#admit(line, task))
    const finish = (): void => {
      read?.finish()
      line.section.refilling.delete(line)
      this.#mayUnpark ||= line.section.takesNewTasks(line) && line.front.unreadFrom === undefined
      this.#review(line)
    }
    return { keys: read?.keys ?? [], finish }
  }

  #admit(line: OpenLine, listed: ListedTask): boolean {
    const { machine } = this.#options
    const task = this.#readIfWanted(line, listed)
    if (task === undefined) return false
    const { fairnessKey = '', weight = 1 } = buildDueExtra(task) ?? {}
    const queue = siblingKey(task.key, task.definition.queue)
    line.fairnessKey = fairnessKey
    line.isOrdered ||= task.definition.extra?.orderingKey !== undefined
    line.weight = machine.paging.weightOf(queue, fairnessKey) || weight
    this.#addToFront(line, listed)
    if (!machine.paging.isQueued(task.key)) {
      this.#untaken.set(task.key, line)
      line.untakenCount += 1
    }
    machine.paging.admit(task)
    return true
  }

  #readIfWanted(line: OpenLine, listed: ListedTask): TaskRecord | undefined {
    if (!this.#isOpen(line) || line.front.keys.has(listed.key)) return undefined
    if (this.#waitsForOrder(listed.key)) {
      line.isOrdered = true
      return undefined
    }
    // The index does not know of the changes since the last flush.
    const task = this.#options.machine.readTask(listed.key)
    const timer = task && timerOfTask(task)
    return timer && mayWaitOnDisk(timer) && comparePositions(timer, listed) === 0 ? task : undefined
  }

  /** A head waits outside its front while its ordering key has an attempt or a retry under way. */
  #waitsForOrder(key: string): boolean {
    return this.#options.machine.heldAt(key) === orderWaitList
  }

  #checkRoutes(line: OpenLine): void {
    const { machine } = this.#options
    const { front, section } = line
    // A crowded section would read the lines of a dead route to their ends in every round.
    const isStuck = section.isCrowded ? waitsForUrl : waitsForRoute
    const keys = front.unreadFrom === undefined ? [] : [...front.keys]
    if (!keys.some((key) => isStuck(machine, key))) this.#scouts.delete(line)
    else if (!this.#scouts.has(line)) this.#scouts.set(line, new Scout(front))
  }

  #admitScouted(line: OpenLine, scout: Scout, listed: ListedTask): boolean {
    const task = this.#readIfWanted(line, listed)
    if (task === undefined || this.#lineOf.has(task.key)) return false
    this.#parked.delete(task.key)
    this.#removeFromFront(task.key)
    this.#scoutOf.set(task.key, scout)
    scout.front.keys.add(task.key)
    this.#options.machine.paging.admit(task)
    return true
  }

  #admitExpired({ key }: ListedTask): boolean {
    const { machine } = this.#options
    const task = this.#isStopped ? undefined : machine.readTask(key)
    if (task === undefined || !isTooLateToStart(task, machine.clockMs, machine.level)) return false
    if (this.#waitsForOrder(key)) return false
    this.#parked.delete(key)
    this.#expired.keys.add(key)
    machine.paging.admit(task)
    return true
  }

  #addToFront(line: OpenLine, task: ListedTask): void {
    const { key } = task
    this.#parked.delete(key)
    this.#removeFromFront(key)
    this.#lineOf.set(key, line)
    this.#positionOf.set(key, task)
    line.front.keys.add(key)
    line.section.noteAdmitted(line, key)
  }

  #removeFromFront(key: string): OpenLine | undefined {
    this.#scoutOf.get(key)?.front.keys.delete(key)
    if (this.#scoutOf.delete(key)) this.#options.wake()
    const line = this.#lineOf.get(key)
    if (line === undefined) return undefined
    this.#lineOf.delete(key)
    this.#positionOf.delete(key)
    line.front.keys.delete(key)
    this.#review(line)
    return line
  }

  #noteTaken(key: string): void {
    const line = this.#untaken.get(key)
    if (line !== undefined) line.untakenCount -= 1
    this.#untaken.delete(key)
  }

  #isOpen(line: OpenLine): boolean {
    return !this.#isStopped && line.section.lines.get(line.id) === line
  }

  /** Leaves the line's tasks to the disk. It is read from its beginning when it is opened again. */
  #close(line: OpenLine): void {
    this.#forget(line)
    for (const key of line.front.keys) this.#options.machine.paging.evict(key)
  }

  #forget(line: OpenLine): void {
    line.section.remove(line)
    this.#scouts.delete(line)
    for (const key of line.front.keys) {
      this.#lineOf.delete(key)
      this.#positionOf.delete(key)
    }
  }

  #findProxyAt(place: Pick<Place, 'section' | 'line'>): string | undefined {
    const lines = this.#sections.get(place.section)?.lines
    const own = lines?.get(place.line)
    for (const { front } of own === undefined ? (lines?.values() ?? []) : [own]) {
      const [first] = front.keys
      if (first !== undefined) return first
    }
    return undefined
  }

  // ---- parked tasks

  #mustWait(task: ParkedTask): boolean {
    const section = this.#sections.get(task.place.section)
    if (section === undefined) return false
    const line = section.lines.get(task.place.line)
    if (line === undefined) return section.hasClosedLines
    // More tasks of the line may lie in a part of the due index that has not been sorted yet.
    const [unread] = this.#options.machine.paging.unreadTasks
    if (unread !== undefined && comparePositions(task, unread.from) >= 0) return true
    return !section.takesNewTasks(line) || (this.#scouts.get(line) ?? line).front.isUnread(task)
  }

  /**
   * Whether the disk has nothing of the task's line. The next task of an ordering key then need not
   * join a round, which would cost each task of the key a check, a flush and a turn.
   */
  #isAloneInLine(task: ParkedTask): boolean {
    const { index, machine } = this.#options
    const [unread] = machine.paging.unreadTasks
    if (unread !== undefined && comparePositions(task, unread.from) >= 0) return false
    return !index.hasLine(task.place.line)
  }

  /** Whether earlier tasks of the line were queued after this one, or are about to be. */
  #isQueuedTooEarly(task: ParkedTask): boolean {
    const line = this.#sections.get(task.place.section)?.lines.get(task.place.line)
    return this.#untaken.has(line?.lastKey ?? '') || this.#parked.hasEarlier(task)
  }

  /** Queues some of the parked tasks that need not wait any longer, and returns whether it did. */
  async #unpark(): Promise<boolean> {
    const { machine, loadTasks } = this.#options
    const keys: string[] = []
    for (const [key, task] of this.#parked.all) {
      if (keys.length === tasksPerStepMax) break
      if (!this.#mustWait(task) && !machine.paging.isQueued(key)) keys.push(key)
    }
    this.#mayUnpark = keys.length > 0
    await loadTasks(keys)
    for (const key of this.#isStopped ? [] : keys) {
      const task = this.#parked.all.has(key) ? machine.readTask(key) : undefined
      if (task === undefined) this.#parked.delete(key)
      else machine.paging.admit(task)
    }
    return keys.length > 0
  }
}
