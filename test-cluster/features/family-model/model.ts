// A naive model of families and digests, written from docs/guides/groups.md. A family is a task
// with all its descendants, and a digest is a task that collects many events.
//
// The model shares no code with the state machine, and has no counters or timers. Instead, `settle`
// re-examines every task after each step. Methods that model an API call return whether the call is
// accepted.

const dayMs = 86_400_000
const digestBytesMax = 256 * 1024

export interface Policy {
  readonly toleratedFailures: number
  readonly timeoutMs: number
}

export interface Wait {
  policy: Policy
  isSealed: boolean
  readonly tasks: Task[]
}

/** The settings that a client gives a task. Every task has three attempts, one second apart. */
export interface Options {
  readonly key: string
  readonly timeMs: number
  readonly retentionMs: number
  readonly startDeadlineMs: number
  readonly jitterMs?: number
  readonly orderingKey?: string | undefined
}

export interface Child extends Options {
  readonly after: readonly string[]
  readonly runsIfFailed: boolean
  readonly group: Policy | undefined
}

export interface DigestEvent extends Options {
  readonly digestKey: string
  readonly size: number
  readonly countMax: number
}

export type Report = 'SUCCEEDED' | 'FAILED_PERMANENT' | 'TIMED_OUT' | 'SNOOZED'
export const backoffMs = 1_000

export class Task {
  readonly key: string
  readonly options: Options
  state: 'PENDING' | 'RUNNING' | 'RETRYING' | 'COMPLETED' | 'FAILED' | 'CANCELLED' | 'EXPIRED'
  failure: 'ATTEMPT' | 'DEPENDENCY_FAILED' | 'WAIT_TIMEOUT' | undefined
  timeMs: number
  jitterMs: number
  retryAtMs = 0
  removeAtMs = 0
  /**
   * The total number of attempts. `failures` counts those that timed out since the last redrive.
   */
  attempts = 0
  failures = 0
  /** Whether a handler is running. This stays true after a cancel until the handler reports. */
  isHeld = false
  hasSucceeded = false
  /** Whether a late success has arrived during the attempt in flight. */
  hasEarlierSuccess = false
  /** Whether the last attempt timed out, so that a late success can still arrive. */
  hasTimedOut = false
  /** Whether "run now" has overridden the task's wait. */
  isForced = false
  /** When the task began to wait for other tasks, or undefined if it is not waiting. */
  waitsSinceMs: number | undefined
  parent: Task | undefined
  isGroup = false
  /** The children or siblings that must end before this task runs. */
  awaited: Wait | undefined
  /** The children that this task's handler started, which must end before the task completes. */
  started: Wait | undefined
  /** The last attempt that created this group or added to it. */
  writer: { readonly task: Task; readonly attempt: number } | undefined
  readonly events: DigestEvent[] = []

  constructor(options: Options) {
    this.key = options.key
    this.options = options
    this.state = 'PENDING'
    this.timeMs = options.timeMs
    this.jitterMs = options.jitterMs ?? 0
  }

  get isIdle(): boolean {
    return this.state === 'PENDING' || this.state === 'RETRYING'
  }

  get isUnfinished(): boolean {
    return this.isIdle || this.state === 'RUNNING'
  }

  get hasFailedWaiting(): boolean {
    return this.state === 'FAILED' && this.failure !== 'ATTEMPT'
  }

  /**
   * The wait that blocks the task's next attempt or, once an attempt has succeeded, its completion.
   */
  get wait(): Wait | undefined {
    if (this.hasSucceeded) return this.started
    return this.isForced ? undefined : this.awaited
  }

  /** When the next attempt may begin, or Infinity if the task is running, waiting or finished. */
  get dueMs(): number {
    if (!this.isIdle || this.waitsSinceMs !== undefined) return Infinity
    return Math.max(this.timeMs + this.jitterMs, this.retryAtMs)
  }

  /** When the task's wait times out or, if the task has finished, when its retention ends. */
  get deadlineMs(): number {
    if (!this.isUnfinished) return this.isHeld ? Infinity : this.removeAtMs
    const fromMs = Math.max(this.waitsSinceMs ?? Infinity, this.timeMs + this.jitterMs)
    return fromMs + (this.wait?.policy.timeoutMs ?? 0)
  }

  get ancestors(): Task[] {
    return this.parent === undefined ? [] : [this.parent, ...this.parent.ancestors]
  }
}

export class Model {
  nowMs = 1_000_000
  /** All tasks, in order of creation. */
  tasks: Task[] = []
  private readonly newestDigests = new Map<string, Task>()
  private readonly digestsByEvent = new Map<string, string>()

  find(key: string): Task | undefined {
    return this.tasks.find((task) => task.key === key)
  }

  create(options: Options): boolean {
    if (this.find(options.key) !== undefined) return false
    this.tasks.push(new Task(options))
    return true
  }

  createGroup(options: Options, policy: Policy, children: Child[], seals: boolean): boolean {
    if (!this.create(options)) return false
    const parent = this.tasks.at(-1) as Task
    this.openGroup(parent, policy)
    if (this.addChildren(parent, children, seals)) return true
    this.remove(parent)
    return false
  }

  addChildren(parent: Task, children: Child[], seals: boolean): boolean {
    const wait = parent.isGroup ? parent.awaited : undefined
    if (wait === undefined) return false
    const isRepetition = children.every(({ key }) => this.find(key)?.parent === parent)
    const isTaken = wait.isSealed ? isRepetition : this.attachChildren(parent, wait, children)
    if (!isTaken) return false
    wait.isSealed ||= seals
    const line = [parent, ...parent.ancestors]
    const starter = line.find((task) => task.parent?.started?.tasks.includes(task))?.parent
    if (starter?.isHeld) this.noteWriter(starter, [parent, ...children.filter((one) => one.group)])
    return true
  }

  startChildren(parent: Task, policy: Policy, children: Child[]): boolean {
    if (parent.state !== 'RUNNING' || parent.options.orderingKey !== undefined) return false
    const wait = { policy, isSealed: false, tasks: parent.started?.tasks ?? [] }
    if (!this.attachChildren(parent, wait, children)) return false
    parent.started = wait
    this.noteWriter(
      parent,
      children.filter((one) => one.group),
    )
    return true
  }

  /** Adds the event to an open or new digest, and returns that digest's key. */
  collect(event: DigestEvent): string {
    const known = this.digestsByEvent.get(event.key)
    if (known !== undefined) return known
    let digest = this.newestDigests.get(event.digestKey)
    const isOpen = digest?.attempts === 0 && !hasMaxCount(digest)
    const bytes = [...(digest?.events ?? []), event].reduce((sum, { size }) => sum + size + 1, 1)
    if (digest === undefined || !isOpen || bytes > digestBytesMax) {
      if (isOpen && digest?.options.orderingKey !== undefined) this.makeDue(digest)
      digest = new Task(event)
      this.tasks.push(digest)
      this.newestDigests.set(event.digestKey, digest)
    }
    digest.events.push(event)
    if (hasMaxCount(digest)) this.makeDue(digest)
    this.digestsByEvent.set(event.key, digest.key)
    return digest.key
  }

  lease(task: Task): boolean {
    if (task.dueMs > this.nowMs) return false
    const latestMs = task.dueMs + (task.options.startDeadlineMs || Infinity)
    if (task.state === 'PENDING' && this.nowMs > latestMs) this.end(task, 'EXPIRED')
    if (!task.isIdle || this.isBlockedByOrder(task)) return false
    task.state = 'RUNNING'
    task.isHeld = true
    task.hasEarlierSuccess = false
    task.attempts += 1
    return true
  }

  report(task: Task, report: Report): void {
    task.isHeld = false
    if (task.state !== 'RUNNING') return
    if (report === 'TIMED_OUT') task.failures += 1
    task.hasTimedOut = report === 'TIMED_OUT' && !task.hasEarlierSuccess
    if (report === 'SUCCEEDED' || task.hasEarlierSuccess) this.succeed(task)
    else if (report === 'FAILED_PERMANENT' || task.failures === 3)
      this.end(task, 'FAILED', 'ATTEMPT')
    else {
      task.state = 'RETRYING'
      task.retryAtMs = Math.max(this.nowMs + backoffMs, task.timeMs + task.jitterMs)
    }
  }

  /** Reports that the attempt that timed out has succeeded after all. */
  reportLate(task: Task): void {
    task.hasTimedOut = false
    if (task.isIdle) this.succeed(task)
    else task.hasEarlierSuccess = true
  }

  cancel(task: Task, endsDeadLetter: boolean = false): void {
    // Parents are older than their children, so each is decided before them.
    for (const one of this.tasks) {
      const isReached = one === task || one.ancestors.includes(task)
      const isDropped = one === task ? endsDeadLetter : isBelowCancelled(one)
      if (isReached && (one.isUnfinished || (one.state === 'FAILED' && isDropped)))
        this.end(one, 'CANCELLED')
    }
  }

  redrive(task: Task, chosenMs?: number): boolean {
    if (task.state !== 'FAILED' || isBelowCancelled(task)) return false
    if (task.wait !== undefined && isOver(task.wait) && !isTolerated(task.wait)) return false
    task.timeMs = chosenMs ?? Math.max(this.nowMs, task.hasFailedWaiting ? task.timeMs : 0)
    this.revive(task)
    return true
  }

  runNow(task: Task): boolean {
    if (task.hasFailedWaiting && !isBelowCancelled(task)) {
      this.revive(task)
      this.reviveDependents()
    }
    if (!task.isIdle) return false
    const wasDueMs = task.dueMs
    task.timeMs = task.waitsSinceMs === undefined ? Math.min(task.timeMs, this.nowMs) : this.nowMs
    task.jitterMs = 0
    task.retryAtMs = Math.min(wasDueMs, this.nowMs)
    if (task.wait === undefined || task.waitsSinceMs === undefined) return true
    task.wait.isSealed = true
    task.isForced = true
    task.waitsSinceMs = undefined
    if (task.hasSucceeded) this.end(task, 'COMPLETED')
    return true
  }

  reschedule(task: Task, timeMs: number): boolean {
    if (!task.isUnfinished) return false
    task.timeMs = timeMs
    task.retryAtMs = 0
    return true
  }

  delete(task: Task, force: boolean): boolean {
    if (this.isNeeded(task) || (task.isUnfinished && !force)) return false
    if (task.isUnfinished) this.cancel(task)
    this.remove(task)
    return true
  }

  /** Ends the waits that are over, and then processes the expired deadlines in order. */
  settle(): void {
    for (;;) {
      this.reviveDependents()
      while (this.tasks.some((task) => this.endWait(task))) continue
      const [late] = this.tasks
        .filter((task) => task.deadlineMs <= this.nowMs)
        .sort((a, b) => a.deadlineMs - b.deadlineMs)
      if (late === undefined) return
      if (late.isUnfinished) this.end(late, 'FAILED', 'WAIT_TIMEOUT')
      else if (this.isNeeded(late)) late.removeAtMs = this.nowMs + dayMs
      else this.remove(late)
    }
  }

  private reviveDependents(): void {
    const canBeRevived = ({ failure, wait }: Task): boolean =>
      failure === 'DEPENDENCY_FAILED' && wait !== undefined && isTolerated(wait)
    for (let task = this.tasks.find(canBeRevived); task; task = this.tasks.find(canBeRevived))
      this.revive(task)
    for (const task of this.tasks) {
      if (task.isIdle && task.wait && !isOver(task.wait)) task.waitsSinceMs ??= this.nowMs
    }
  }

  private endWait(task: Task): boolean {
    if (task.waitsSinceMs === undefined || !task.wait || !isOver(task.wait)) return false
    task.waitsSinceMs = undefined
    if (!isTolerated(task.wait)) this.end(task, 'FAILED', 'DEPENDENCY_FAILED')
    else if (task.hasSucceeded) this.end(task, 'COMPLETED')
    else task.timeMs = Math.max(task.timeMs, this.nowMs)
    return true
  }

  private attachChildren(parent: Task, wait: Wait, children: Child[]): boolean {
    const fresh = children.filter(({ key }) => this.find(key)?.parent !== parent)
    const leftovers = fresh.flatMap(({ key }) => this.find(key) ?? [])
    if (leftovers.some((one) => one.isUnfinished || one.isHeld || this.isNeeded(one))) return false
    const fromMs = Math.max(parent.waitsSinceMs ?? this.nowMs, parent.timeMs + parent.jitterMs)
    const deadlineMs = fromMs + wait.policy.timeoutMs
    if (!parent.isUnfinished || fresh.some(({ timeMs }) => timeMs >= deadlineMs)) return false
    for (const leftover of leftovers) this.remove(leftover)
    for (const child of fresh) {
      const task = new Task(child)
      task.parent = parent
      if (child.group !== undefined) this.openGroup(task, child.group)
      if (child.after.length > 0) {
        const timeoutMs = Math.max(wait.policy.timeoutMs, deadlineMs - this.nowMs) + 30 * dayMs
        const policy = { toleratedFailures: child.runsIfFailed ? -1 : 0, timeoutMs }
        const tasks = child.after.flatMap((key) => this.find(key) ?? [])
        task.awaited = { policy, isSealed: true, tasks }
        task.waitsSinceMs = this.nowMs
      }
      wait.tasks.push(task)
      this.tasks.push(task)
    }
    return true
  }

  private openGroup(task: Task, policy: Policy): void {
    task.isGroup = true
    task.awaited = { policy, isSealed: false, tasks: [] }
    task.waitsSinceMs = this.nowMs
  }

  private noteWriter(task: Task, groups: readonly { readonly key: string }[]): void {
    for (const group of groups.flatMap(({ key }) => this.find(key) ?? [])) {
      group.writer = { task, attempt: task.attempts }
    }
  }

  private succeed(task: Task): void {
    task.hasSucceeded = true
    if (task.started === undefined) return this.end(task, 'COMPLETED')
    task.state = 'PENDING'
    task.started.isSealed = true
    task.waitsSinceMs = this.nowMs
    for (const group of this.tasks.filter((one) => one.isIdle && one.awaited?.isSealed === false)) {
      const isAbandoned = group.writer?.task === task && group.writer.attempt < task.attempts
      if (isAbandoned) this.end(group, 'FAILED', 'WAIT_TIMEOUT')
    }
  }

  private revive(task: Task): void {
    if (task.hasFailedWaiting) task.waitsSinceMs = this.nowMs
    task.state = 'PENDING'
    task.failure = undefined
    task.failures = 0
    task.retryAtMs = 0
  }

  private end(task: Task, state: Task['state'], failure?: Task['failure']): void {
    task.state = state
    task.failure = failure
    task.waitsSinceMs = undefined
    task.removeAtMs = Math.max(task.removeAtMs, this.nowMs + task.options.retentionMs)
    for (const [key, digest] of this.newestDigests)
      if (digest === task) this.newestDigests.delete(key)
  }

  private makeDue(digest: Task): void {
    digest.timeMs = Math.min(digest.timeMs + digest.jitterMs, this.nowMs)
    digest.jitterMs = 0
  }

  private isBlockedByOrder(task: Task): boolean {
    const { orderingKey } = task.options
    if (orderingKey === undefined) return false
    const all = this.tasks.filter(({ options }) => options.orderingKey === orderingKey)
    const [first] = all.filter((one) => one.isIdle).sort((a, b) => a.timeMs - b.timeMs)
    return first !== task || all.some((one) => one.isHeld)
  }

  /** Returns whether the task must be kept because a relative may still run. */
  private isNeeded(task: Task): boolean {
    const mayRun = (one: Task): boolean => one.isUnfinished || one.state === 'FAILED'
    const line = [task, ...task.ancestors]
    if (task.ancestors.some(mayRun)) return true
    return this.tasks.some(
      (other) =>
        (other.parent === task && task.isUnfinished) ||
        (other.isUnfinished && line.some((one) => one === other.parent)) ||
        (task.state === 'COMPLETED' && mayRun(other) && other.awaited?.tasks.includes(task)),
    )
  }

  private remove(task: Task): void {
    this.tasks = this.tasks.filter((one) => one !== task)
    for (const child of this.tasks) if (child.parent === task) child.parent = undefined
  }
}

function isOver({ isSealed, tasks }: Wait): boolean {
  return isSealed && !tasks.some((task) => task.isUnfinished)
}

function isTolerated({ tasks, policy: { toleratedFailures } }: Wait): boolean {
  const failures = tasks.filter((task) => !task.isUnfinished && task.state !== 'COMPLETED')
  return toleratedFailures === -1 || failures.length <= toleratedFailures
}

function isBelowCancelled(task: Task): boolean {
  return task.ancestors.some(({ state }) => state === 'CANCELLED')
}

function hasMaxCount({ events }: Task): boolean {
  return events.length === events[0]?.countMax
}
