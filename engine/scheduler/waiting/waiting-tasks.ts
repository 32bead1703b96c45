// Keeps a shard's due tasks in order while they wait for a worker or a limit. The state machine
// holds them on its wait lists, and says when one leaves. This index sorts them into lines
// (waiting-room.ts), so that the leader can describe and choose them without reading their records.

import { Heap, type HeapItem } from '#base/heap'
import { hostOfTask } from '#engine/shard/task-host'
import {
  buildDueExtra,
  contentBytes,
  type Machine,
  namespaceOf,
  siblingKey,
  type TaskRecord,
} from '#machine'
import { type Line, WaitingRoom } from './waiting-room.ts'

export interface WaitingTask extends HeapItem {
  readonly key: string
  readonly number: number
  readonly dueMs: number
  readonly bytes: number
  readonly line: TaskLine
}

export interface WaitingTasksOptions {
  readonly machine: () => Machine
  readonly agingMsOf: (namespace: string, queue: string) => number
  /** Returns the weight that an operator gave to a key of `namespace/queue`, or 0. */
  readonly weightOf: (queue: string, key: string) => number
}

const byDueTime = (a: WaitingTask, b: WaitingTask): number =>
  a.dueMs - b.dueMs || a.number - b.number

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
  readonly tasks: Heap<WaitingTask> = new Heap(byDueTime)
  /** The number of its tasks, including those that are reserved for a worker. */
  memberCount = 0
  /** The number of further tasks on disk, while the line queues for permits (LIMIT-23). */
  comingCount = 0
  /** How many tasks the line's limits let it offer to workers. */
  offeredMax: number = Number.POSITIVE_INFINITY
  /** The fairness weight that the newest task asked for. */
  ownWeight = 1
  /**
   * When the line came back from the disk for another turn, or 0. It waits from then on. By their
   * due times alone, the lines of an old backlog would always pass those of newer customers.
   */
  returnedMs = 0
  dueMs = 0
  countInRoom = 0
  servedMs = 0
  heapIndex = -1
  readonly #options: WaitingTasksOptions

  constructor(name: string, task: TaskRecord, options: WaitingTasksOptions) {
    const { queue, priority, extra } = task.definition
    this.name = name
    this.namespace = namespaceOf(task.key)
    this.queueId = queue
    this.queue = siblingKey(task.key, queue)
    this.handler = extra?.handler
    this.host = this.handler === undefined ? hostOfTask(task) : ''
    this.priority = priority
    this.key = buildDueExtra(task)?.fairnessKey ?? ''
    this.concurrencyKey = extra?.concurrencyKey
    this.#options = options
  }

  get isEmpty(): boolean {
    return this.memberCount + this.comingCount === 0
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

const withdrawnKeptMax = 64

export class WaitingTasks {
  readonly #options: WaitingTasksOptions
  readonly #tasks = new Map<string, WaitingTask>()
  readonly #lines = new Map<string, TaskLine>()
  /** The lines that workers can take from, by `namespace/queue` and handler. */
  readonly #rooms = new Map<string, Map<string, WaitingRoom<TaskLine>>>()
  readonly #listeners: LineListener[] = []
  /** The due times of the latest tasks that left the front of a line without being reserved. */
  readonly #withdrawnMs: number[] = []
  #machine: Machine | undefined

  constructor(options: WaitingTasksOptions) {
    this.#options = options
  }

  listen(listener: LineListener): void {
    this.#listeners.push(listener)
  }

  /** Begins again if a snapshot has replaced the machine, whose wait lists are then empty. */
  followMachine(): void {
    const machine = this.#options.machine()
    if (machine === this.#machine) return
    this.#machine = machine
    for (const key of this.#tasks.keys()) this.remove(key)
    machine.setUnholdListener((key) => this.remove(key))
  }

  agingMsOf(namespace: string, queue: string): number {
    return this.#options.agingMsOf(namespace, queue)
  }

  find(key: string): WaitingTask | undefined {
    return this.#tasks.get(key)
  }

  /** Returns whether an offered task with this due time has just been cancelled or changed. */
  wasWithdrawn(dueMs: number): boolean {
    return this.#withdrawnMs.includes(dueMs)
  }

  listLines(): Iterable<TaskLine> {
    return this.#lines.values()
  }

  /** Returns the lines that offer tasks of the same queue and handler. */
  listNeighbours({ queue, handler = '' }: TaskLine): TaskLine[] {
    return this.#rooms.get(queue)?.get(handler)?.listLines() ?? []
  }

  /** Returns the rooms of these handlers, or of all handlers if the list is empty. */
  findRooms(queue: string, handlers: readonly string[]): WaitingRoom<TaskLine>[] {
    const rooms: WaitingRoom<TaskLine>[] = []
    for (const [handler, room] of this.#rooms.get(queue) ?? []) {
      if (handler === '' || handlers.length === 0 || handlers.includes(handler)) rooms.push(room)
    }
    return rooms
  }

  /** Moves a task that the leader has taken to a wait list, and to its place in its line. */
  hold(task: TaskRecord, waitList: string): void {
    const { key, number, nextAttemptAtMs: dueMs, definition } = task
    const { queue, priority, extra } = definition
    const { fairnessKey, weight = 1 } = buildDueExtra(task) ?? {}
    const target = extra?.handler ?? [hostOfTask(task)]
    const parts = [namespaceOf(key), queue, target, priority, fairnessKey, extra?.concurrencyKey]
    const name = JSON.stringify(parts)
    const line = this.#lines.get(name) ?? new TaskLine(name, task, this.#options)
    if (line.memberCount === 0) this.#lines.set(name, line)
    line.memberCount += 1
    line.ownWeight = weight
    line.returnedMs = this.#options.machine().paging.turnMsOf(key)
    const waiting = { key, number, dueMs, bytes: contentBytes(task), line, heapIndex: -1 }
    this.#options.machine().holdReady(key, waitList)
    this.#tasks.set(key, waiting)
    this.putBack(waiting)
  }

  /**
   * Takes a task out of its line for one worker, and counts it as a start of the line whose turn it
   * was. The task stays on its wait list until it is leased.
   */
  reserve(task: WaitingTask, inTurn: TaskLine = task.line): void {
    const { line } = task
    const room = this.#rooms.get(inTurn.queue)?.get(inTurn.handler ?? '')
    room?.charge(inTurn, this.#options.machine().clockMs)
    line.tasks.remove(task)
    this.update(line)
    if (inTurn !== line) this.update(inTurn)
  }

  /** Returns a reserved task to its place, unless it has left its wait list meanwhile. */
  putBack(task: WaitingTask): void {
    if (this.#tasks.get(task.key) !== task) return
    task.line.tasks.put(task)
    this.update(task.line)
  }

  /** Moves the line's first task back to the ready lanes, and returns its key. */
  releaseFirst(line: TaskLine): string | undefined {
    const key = line.tasks.first()?.key
    if (key !== undefined) this.#options.machine().releaseHeldTask(key, line.priority)
    return key
  }

  remove(key: string): void {
    const task = this.#tasks.get(key)
    if (task === undefined) return
    const { line } = task
    if (line.countInRoom > 0 && line.tasks.first() === task) this.#withdrawnMs.push(task.dueMs)
    if (this.#withdrawnMs.length > withdrawnKeptMax) this.#withdrawnMs.shift()
    this.#tasks.delete(key)
    line.tasks.remove(task)
    line.memberCount -= 1
    this.update(line)
  }

  /** Brings the line's room up to date, and tells the listeners that the line has changed. */
  update(line: TaskLine): void {
    const { queue, handler, tasks, countInRoom } = line
    const count = Math.min(tasks.size, line.offeredMax)
    line.dueMs = Math.max(tasks.first()?.dueMs ?? line.dueMs, line.returnedMs)
    if (line.isEmpty && this.#lines.get(line.name) === line) this.#lines.delete(line.name)
    if (handler !== undefined && count + countInRoom > 0) {
      const rooms = this.#rooms.get(queue) ?? new Map<string, WaitingRoom<TaskLine>>()
      const room = rooms.get(handler) ?? new WaitingRoom<TaskLine>()
      if (room.isEmpty) this.#rooms.set(queue, rooms.set(handler, room))
      room.set(line, count)
      if (room.isEmpty) rooms.delete(handler)
      if (rooms.size === 0) this.#rooms.delete(queue)
    }
    for (const listener of this.#listeners) listener(line, line.countInRoom - countInRoom)
  }
}
