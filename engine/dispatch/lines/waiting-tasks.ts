// Keeps a shard's due tasks in order while they wait for a worker or a limit. The lanes
// keep them on their wait lists, and say when one leaves. This index divides them into lines
// (line-set.ts), so that the leader can describe and choose them without reading their records.
// Only a line is an object. Its tasks are rows of columns, under their ids in the lanes.

import { assert } from '#base/assert'
import { noId, NumberColumn, setElement } from '#base/compact/columns'
import { SortedSets } from '#base/compact/sorted-sets'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { hostOfTask } from '#engine/shard/task-host'
import {
  buildDueExtra,
  contentBytes,
  isTooLateToStart,
  laneOf,
  type MemoryAccount,
  MemoryAccounts,
  namespaceOf,
  qualifyQueue,
  type TaskRecord,
} from '#machine'
import { type Line, LineSet } from './line-set.ts'

/** Describes a task. While the task is reserved, it is always described by the same object. */
export interface WaitingTask {
  readonly id: number
  readonly key: string
  readonly number: number
  readonly dueMs: number
  readonly bytes: number
  readonly line: TaskLine
}

export interface WaitingTasksOptions {
  readonly due: () => DueTasks
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** Returns the weight that an operator gave to a key of `namespace/queue`, or 0. */
  readonly weightOf: (queue: string, key: string) => number
}

interface LineOptions extends WaitingTasksOptions {
  readonly accounts: MemoryAccounts
}

/** The fields of all tasks in a shard's lines. */
class TaskColumns {
  readonly sets: SortedSets = new SortedSets()
  readonly bytes: NumberColumn = new NumberColumn()
  readonly lines: (TaskLine | undefined)[] = []
  ids: DueTasks['lanes']['ids'] | undefined

  describe(id: number): WaitingTask | undefined {
    const { sets, ids } = this
    const line = this.lines[id]
    if (line === undefined || ids === undefined) return undefined
    const [number, dueMs] = [sets.numbers.get(id), sets.times.get(id)]
    return { id, key: ids.keyOf(id), number, dueMs, bytes: this.bytes.get(id), line }
  }
}

/** The tasks of a line that are not reserved, by due time and then in order of creation. */
class SortedTasks {
  size = 0
  firstId: number = noId
  #root = noId
  readonly #columns: TaskColumns

  constructor(columns: TaskColumns) {
    this.#columns = columns
  }

  first(): WaitingTask | undefined {
    return this.#columns.describe(this.firstId)
  }

  add(id: number): void {
    this.#setRoot(this.#columns.sets.insert(this.#root, id))
    this.size += 1
  }

  remove(id: number): void {
    this.#setRoot(this.#columns.sets.remove(this.#root, id))
    this.size -= 1
  }

  #setRoot(root: number): void {
    this.#root = root
    this.firstId = this.#columns.sets.first(root)
  }
}

/** The waiting tasks that have the same queue, target, priority, fairness and concurrency key. */
export class TaskLine implements Line {
  readonly name: string
  readonly namespace: string
  readonly queueId: string
  readonly queue: string
  /** The handler of tasks for workers. It is undefined if nodes deliver the tasks. */
  readonly handler: string | undefined
  /** The `namespace/host` to which nodes deliver the tasks, or ''. */
  readonly host: string
  readonly priority: number
  readonly key: string
  readonly concurrencyKey: string | undefined
  readonly tasks: SortedTasks
  readonly account: MemoryAccount
  /** The number of its tasks, including those that are reserved for a worker. */
  memberCount = 0
  /** How many tasks the line's limits let it offer to workers. */
  offeredMax: number = Number.POSITIVE_INFINITY
  /** The fairness weight that the newest task asked for. */
  ownWeight = 1
  dueMs = 0
  countInSet = 0
  servedMs = 0
  heapIndex = -1
  readonly #options: LineOptions

  constructor(name: string, task: TaskRecord, columns: TaskColumns, options: LineOptions) {
    const { queue, priority, extra } = task.definition
    this.name = name
    this.tasks = new SortedTasks(columns)
    this.namespace = namespaceOf(task.key)
    this.queueId = queue
    this.queue = qualifyQueue(task.key, queue)
    this.handler = extra?.handler
    this.host = this.handler === undefined ? hostOfTask(task) : ''
    this.priority = priority
    this.key = buildDueExtra(task)?.fairnessKey ?? ''
    this.concurrencyKey = extra?.concurrencyKey
    this.account = options.accounts.choose(
      this.queue,
      laneOf(task.definition),
      this.key,
      this.handler,
    )
    this.#options = options
  }

  get isEmpty(): boolean {
    return this.memberCount === 0
  }

  get weight(): number {
    return this.#options.weightOf(this.queue, this.key) || this.ownWeight
  }

  get agingMs(): number {
    return this.#options.agingMsOf(this.namespace, this.queueId)
  }
}

/** `offeredChange` is the number of tasks that the line offers to workers, less that before. */
type LineListener = (line: TaskLine, offeredChange: number) => void

function nameLine(task: TaskRecord): string {
  const { queue, priority, extra } = task.definition
  const target = extra?.handler ?? [hostOfTask(task)]
  const keys = [buildDueExtra(task)?.fairnessKey, extra?.concurrencyKey]
  return JSON.stringify([namespaceOf(task.key), queue, target, priority, ...keys])
}

const withdrawnKeptMax = 64

export class WaitingTasks {
  /** How often a line was updated or listed. Tests detect polling by this count. */
  visitCount = 0
  readonly accounts: MemoryAccounts = new MemoryAccounts()
  /** The lines that all leaders of the node may still open. The node renews it at each tick. */
  nodeRoom: { count: number } = { count: Infinity }
  readonly #options: LineOptions
  #columns = new TaskColumns()
  readonly #reserved = new Map<number, WaitingTask>()
  readonly #lines = new Map<string, TaskLine>()
  /** The lines that workers can take from, by `namespace/queue` and handler. */
  readonly #lineSets = new Map<string, Map<string, LineSet<TaskLine>>>()
  readonly #listeners: LineListener[] = []
  /** The due times of the latest tasks that left the front of a line without being reserved. */
  readonly #withdrawnMs: number[] = []
  #due: DueTasks | undefined

  constructor(options: WaitingTasksOptions) {
    this.#options = { ...options, accounts: this.accounts }
  }

  listen(listener: LineListener): void {
    this.#listeners.push(listener)
  }

  /** Begins again if a snapshot has replaced the machine, whose wait lists are then empty. */
  followMachine(): void {
    const due = this.#options.due()
    if (due === this.#due) return
    this.#due = due
    for (const id of this.#columns.lines.keys()) this.remove(id)
    this.#columns.ids = due.lanes.ids
    due.lanes.onUnpark = (id) => this.remove(id)
  }

  countLines(): number {
    return this.#lines.size
  }

  hasLineFor(task: TaskRecord): boolean {
    return this.#lines.has(nameLine(task))
  }

  /** Returns whether the task's line holds a task that must start before it. */
  hasOlderTask(task: TaskRecord): boolean {
    const first =
      this.#lines.size === 0 ? undefined : this.#lines.get(nameLine(task))?.tasks.first()
    if (first === undefined) return false
    return (first.dueMs - task.nextAttemptAtMs || first.number - task.number) < 0
  }

  /** Returns the account that a new line for this task would be charged to. */
  findAccount(task: TaskRecord): MemoryAccount {
    const { definition } = task
    const queue = qualifyQueue(task.key, definition.queue)
    const key = buildDueExtra(task)?.fairnessKey ?? ''
    return this.accounts.find(queue, laneOf(definition), key, definition.extra?.handler)
  }

  /** Moves a line's tasks to the front of a wait list, in their order. None may be reserved. */
  dissolve(line: TaskLine, waitList: string): void {
    const keys: string[] = []
    for (let task = line.tasks.first(); task !== undefined; task = line.tasks.first()) {
      keys.push(task.key)
      this.remove(task.id)
    }
    const { lanes } = this.#options.due()
    const origin = { type: 'queue', queue: line.queue } as const
    const share = { origin, key: line.key, weight: line.ownWeight }
    const position = { lane: line.priority, share, readyLane: line.account.lane, isFirst: true }
    for (const key of keys.reverse()) if (lanes.takeKey(key)) lanes.park(key, waitList, position)
  }

  find(key: string): WaitingTask | undefined {
    const id = this.#columns.ids?.find(key) ?? noId
    return this.#reserved.get(id) ?? this.#columns.describe(id)
  }

  /** Returns whether an offered task with this due time has just been cancelled or changed. */
  wasWithdrawn(dueMs: number): boolean {
    return this.#withdrawnMs.includes(dueMs)
  }

  listLines(): Iterable<TaskLine> {
    this.visitCount += this.#lines.size
    return this.#lines.values()
  }

  /** Returns the lines that offer tasks of the same queue and handler. */
  listNeighbours({ queue, handler = '' }: TaskLine): TaskLine[] {
    return this.#lineSets.get(queue)?.get(handler)?.listLines() ?? []
  }

  /** Returns the sets of these handlers, or of all handlers if the list is empty. */
  findLineSets(queue: string, handlers: readonly string[]): LineSet<TaskLine>[] {
    const lineSets: LineSet<TaskLine>[] = []
    for (const [handler, lineSet] of this.#lineSets.get(queue) ?? []) {
      if (handler === '' || handlers.length === 0 || handlers.includes(handler))
        lineSets.push(lineSet)
    }
    return lineSets
  }

  /** Moves a task that the leader has taken to a wait list, and to its place in its line. */
  park(task: TaskRecord, waitList: string): void {
    const { key, number, nextAttemptAtMs: dueMs } = task
    const name = nameLine(task)
    this.followMachine()
    const line = this.#lines.get(name) ?? this.#addLine(name, task)
    line.memberCount += 1
    line.ownWeight = buildDueExtra(task)?.weight ?? 1
    const due = this.#options.due()
    due.park(key, waitList)
    const id = due.lanes.ids.find(key)
    const { sets, bytes, lines } = this.#columns
    sets.times.set(id, dueMs)
    sets.numbers.set(id, number)
    bytes.set(id, contentBytes(task))
    setElement(lines, id, line)
    line.tasks.add(id)
    this.update(line)
  }

  /**
   * Takes a task out of its line for one worker, and counts it as a start of the line whose turn it
   * was. The task stays on its wait list until it is leased.
   */
  reserve(task: WaitingTask, inTurn: TaskLine = task.line): void {
    const { line } = task
    const lineSet = this.#lineSets.get(inTurn.queue)?.get(inTurn.handler ?? '')
    lineSet?.charge(inTurn, this.#options.due().machine.clockMs)
    line.tasks.remove(task.id)
    this.#reserved.set(task.id, task)
    this.update(line)
    if (inTurn !== line) this.update(inTurn)
  }

  /** Returns a reserved task to its place, unless it has left its wait list meanwhile. */
  putBack(task: WaitingTask): void {
    if (this.#reserved.get(task.id) !== task) return
    this.#reserved.delete(task.id)
    task.line.tasks.add(task.id)
    this.update(task.line)
  }

  /** Moves the line's first task back to the ready lanes, and returns its key. */
  releaseFirst(line: TaskLine): string | undefined {
    const key = line.tasks.first()?.key
    if (key !== undefined) this.#options.due().lanes.releaseKey(key)
    return key
  }

  remove(id: number): void {
    const { lines, sets } = this.#columns
    const line = lines[id]
    if (line === undefined) return
    if (line.countInSet > 0 && line.tasks.firstId === id) this.#withdrawnMs.push(sets.times.get(id))
    if (this.#withdrawnMs.length > withdrawnKeptMax) this.#withdrawnMs.shift()
    lines[id] = undefined
    if (!this.#reserved.delete(id)) line.tasks.remove(id)
    line.memberCount -= 1
    if (line.isEmpty) this.#dropLine(line)
    this.update(line)
  }

  /** Forgets all lines, without relying on their contents. */
  reset(): void {
    for (const map of [this.#reserved, this.#lines, this.#lineSets]) map.clear()
    for (const account of this.accounts.list()) account.count = 0
    this.#columns = new TaskColumns()
    this.#due = undefined
  }

  /** `auditLine` checks that a line which needs permits has asked for them. */
  audit(isFull: boolean, auditLine: (line: TaskLine) => void): void {
    const due = this.#options.due()
    const listCount = due.lanes.countWaitLists('work') + due.lanes.countWaitLists('limit')
    assert(listCount > 0 || this.#lines.size === 0, 'DISPATCH-1: a line lies within a wait list')
    if (!isFull) return
    const keys = [...due.lanes.waitLists('work'), ...due.lanes.waitLists('limit')].flatMap((list) =>
      due.lanes.listParked(list),
    )
    const byLine = Map.groupBy(keys, (key) => this.find(key)?.line)
    for (const key of byLine.get(undefined) ?? []) {
      // A job that has missed its start leaves its line first, and its wait list when it expires.
      const task = due.machine.peekTask(key)
      const hasDeadline = task === undefined || isTooLateToStart(task, Infinity, due.machine.level)
      assert(
        hasDeadline,
        'DISPATCH-1: a task that needs a worker or a permit is in a line',
        () => key,
      )
    }
    let reservedCount = 0
    for (const line of this.#lines.values()) {
      const { name, memberCount, tasks, handler, offeredMax, countInSet } = line
      assert(
        byLine.get(line)?.length === memberCount,
        'DISPATCH-1: a line counts its tasks',
        () => name,
      )
      const offeredCount = handler === undefined ? 0 : Math.min(tasks.size, offeredMax)
      assert(countInSet === offeredCount, 'DISPATCH-3: a job is offered to workers', () => name)
      reservedCount += memberCount - tasks.size
      auditLine(line)
    }
    const chargedCount = this.accounts.list().reduce((sum, { count }) => sum + count, 0)
    assert(chargedCount === this.#lines.size, 'BACKLOG-5: each line is charged to one account')
    assert(reservedCount === this.#reserved.size, 'DISPATCH-1: a job is in its line or reserved')
  }

  #addLine(name: string, task: TaskRecord): TaskLine {
    const line = new TaskLine(name, task, this.#columns, this.#options)
    this.#lines.set(name, line)
    line.account.count += 1
    this.nodeRoom.count -= 1
    return line
  }

  #dropLine(line: TaskLine): void {
    this.#lines.delete(line.name)
    line.account.count -= 1
    this.nodeRoom.count += 1
  }

  /** Brings the line's set up to date, and tells the listeners that the line has changed. */
  update(line: TaskLine): void {
    const { queue, handler, tasks, countInSet } = line
    const count = Math.min(tasks.size, line.offeredMax)
    this.visitCount += 1
    if (tasks.size > 0) line.dueMs = this.#columns.sets.times.get(tasks.firstId)
    if (handler !== undefined && count + countInSet > 0) {
      const lineSets = this.#lineSets.get(queue) ?? new Map<string, LineSet<TaskLine>>()
      const lineSet = lineSets.get(handler) ?? new LineSet<TaskLine>()
      if (lineSet.isEmpty) this.#lineSets.set(queue, lineSets.set(handler, lineSet))
      lineSet.set(line, count)
      if (lineSet.isEmpty) lineSets.delete(handler)
      if (lineSets.size === 0) this.#lineSets.delete(queue)
    }
    for (const listener of this.#listeners) listener(line, line.countInSet - countInSet)
  }
}
