// A simple reference model of an interval schedule and its runs, written from
// docs/guides/schedules.md. Tests compare the real state machine and leader with it. It decides one
// occurrence after the other, in memory, and has no commands or stored records. Occurrences are
// identified by their nominal time. A run is the schedule's "own" unless a user triggered,
// backfilled or redrove it. A backfilled or redriven run is a "repair".

import type { OverlapPolicy, SchedulePolicy, SkipReason } from '#machine'

export interface ModelRun {
  readonly nominalMs: number
  isLeased: boolean
  isReplaced: boolean
  wasAttempted?: boolean
  isRedriven?: boolean
  isRepair?: boolean
  isBackfilled?: boolean
  /** The id of the child that the run waits for. A worker holds that child's lease. */
  member?: string
}

interface Waiting {
  readonly nominalMs: number
  readonly isOwn: boolean
  /** Whether a redriven run was backfilled at first. */
  readonly wasBackfilled?: boolean | undefined
  readonly kind?: 'OWED' | 'BACKFILL' | 'REDRIVEN' | 'AFTER_REPAIRS' | undefined
}

export class ScheduleModel {
  policy: SchedulePolicy
  everyMs: number
  settledMs: number
  pausedAtMs: number | undefined
  resumesAtMs = 0
  private pauseReason = ''
  pauses: { readonly fromMs: number; readonly untilMs: number }[] = []
  runs: ModelRun[] = []
  buffer: Waiting[] = []
  /** The outcome of each occurrence, keyed by nominal time. */
  readonly outcomes = new Map<number, string>()
  /** The runs that have ended and are still retained, by nominal time. */
  readonly ends = new Map<number, { readonly run: ModelRun; readonly atMs: number }>()
  /** The nominal times of the runs, in the order in which their tasks were created. */
  readonly created = new Set<number>()
  /** The times that have run, and whose records are gone. A backfill leaves them out. */
  private readonly removedRuns = new Set<number>()
  /** Cancelled runs that keep their slots until their handlers have stopped. */
  stopping: ModelRun[] = []
  /** Whether workers run the tasks. A node, in contrast, stops a cancelled attempt at once. */
  hasWorkers = false
  /** Whether the schedule's queue is paused. */
  isHeld = false
  private heldUntilMs = 0
  /** The occurrences that a repair has delayed. Their runs count as repairs. */
  private delayed: number[] = []
  ownRuns = 0
  missed = 0
  failuresInRow = 0
  failuresForgiven = 0
  isExhausted = false

  constructor(policy: SchedulePolicy, everyMs: number, createdMs: number) {
    this.policy = policy
    this.everyMs = everyMs
    this.settledMs = createdMs
  }

  /**
   * Decides every occurrence that is due by `nowMs`: it runs, waits in the buffer or is skipped.
   */
  settle(nowMs: number): void {
    if (this.pausedAtMs !== undefined && this.resumesAtMs > 0 && this.resumesAtMs <= nowMs) {
      this.resume(this.resumesAtMs, { catchUp: false, isManual: false })
    }
    if (this.pausedAtMs !== undefined || this.isExhausted) return
    const due = this.timesUntil(nowMs)
    const missedUntilMs = nowMs - this.policy.graceMs
    const catchUp = this.selectCatchUpRuns(due, nowMs)
    const standInMs = this.findReplacingOccurrence(due, missedUntilMs)
    const firstMs = due.find((timeMs) => !this.isInPause(timeMs)) ?? nowMs
    const havePiledUp = firstMs < missedUntilMs || firstMs !== due.at(-1)
    const offer = (timeMs: number): void => {
      const unfinished = [timeMs, ...[...this.runs, ...this.buffer].map((run) => run.nominalMs)]
      const catchesUp = this.policy.catchup === 'ALL'
      if (!catchesUp || unfinished.every((ms) => ms > this.heldUntilMs)) this.heldUntilMs = 0
      if (catchesUp && (havePiledUp || this.heldUntilMs > 0)) this.queueOwedRun(timeMs)
      else this.offer(timeMs, this.policy.overlap, true)
    }
    for (const timeMs of due) {
      if (this.isExhausted || this.pausedAtMs !== undefined) return
      this.settledMs = timeMs
      if (this.isHeld && this.policy.catchup === 'ALL') this.heldUntilMs = timeMs
      // A backfill has run this time during a pause, however that ended (OUTCOME-5).
      if (this.removedRuns.has(timeMs)) continue
      if (this.isInPause(timeMs)) this.skip(timeMs, 'PAUSED')
      else if (timeMs >= Math.max(missedUntilMs, standInMs)) offer(timeMs)
      else {
        this.missed += 1
        if (catchUp.has(timeMs)) offer(timeMs)
        else this.skip(timeMs, this.missedReason(timeMs, nowMs))
      }
    }
  }

  private timesUntil(nowMs: number): number[] {
    return this.timesBetween(this.settledMs, nowMs)
  }

  private timesBetween(afterMs: number, lastMs: number): number[] {
    const times: number[] = []
    let timeMs = Math.floor(afterMs / this.everyMs + 1) * this.everyMs
    for (; timeMs <= lastMs; timeMs += this.everyMs) times.push(timeMs)
    return times
  }

  private selectCatchUpRuns(due: readonly number[], nowMs: number): ReadonlySet<number> {
    const { catchup, catchupWindowMs, catchupRunsMax, graceMs } = this.policy
    const open = due.filter((timeMs) => !this.isInPause(timeMs))
    const missed = open.filter((timeMs) => timeMs < nowMs - graceMs)
    const inWindow = missed.filter((timeMs) => timeMs >= nowMs - catchupWindowMs)
    if (catchup === 'SKIP' || missed.length === 0) return new Set()
    if (catchup === 'ALL') return new Set(inWindow.slice(-catchupRunsMax))
    return new Set(open.length > missed.length ? [] : inWindow.slice(-1))
  }

  /**
   * With catch-up ONCE, returns the newest on-time occurrence if it runs in place of missed ones.
   * Otherwise returns 0.
   */
  private findReplacingOccurrence(due: readonly number[], missedUntilMs: number): number {
    const open = due.filter((timeMs) => !this.isInPause(timeMs))
    const newestMs = open.at(-1) ?? 0
    const isMissed = (open[0] ?? missedUntilMs) < missedUntilMs
    return this.policy.catchup === 'ONCE' && isMissed && newestMs >= missedUntilMs ? newestMs : 0
  }

  private missedReason(timeMs: number, nowMs: number): SkipReason {
    const { catchup, catchupWindowMs } = this.policy
    if (timeMs < nowMs - catchupWindowMs) return 'CATCHUP_WINDOW'
    return catchup === 'ALL' ? 'CATCHUP_LIMIT' : 'CATCHUP_POLICY'
  }

  private isInPause(timeMs: number): boolean {
    return this.pauses.some(({ fromMs, untilMs }) => timeMs >= fromMs && timeMs < untilMs)
  }

  /** Marks an occurrence as skipped, unless a user has already run it. */
  private skip(timeMs: number, reason: SkipReason): void {
    if (!this.hasRun(timeMs)) this.outcomes.set(timeMs, `SKIPPED ${reason}`)
  }

  private hasRun(timeMs: number): boolean {
    const fate = this.outcomes.get(timeMs)
    return fate !== undefined && !fate.startsWith('SKIPPED')
  }

  /** Whether a backfill with `force` would run this time. */
  private isMissed(nominalMs: number): boolean {
    if (this.removedRuns.has(nominalMs)) return false
    if (this.buffer.some((run) => run.nominalMs === nominalMs)) return false
    const run = this.ends.get(nominalMs)?.run
    const wasGivenUp = this.outcomes.get(nominalMs) === 'EXPIRED' || run?.isReplaced === true
    return !this.hasRun(nominalMs) || (wasGivenUp && run?.wasAttempted !== true)
  }

  private isKnown(nominalMs: number): boolean {
    return this.outcomes.has(nominalMs) || this.buffer.some((one) => one.nominalMs === nominalMs)
  }

  private get hasRoom(): boolean {
    return this.runs.length + this.stopping.length < this.policy.concurrentRunsMax
  }

  /** Whether there are repairs, and the other runs alone would leave room. */
  private get areRepairsInTheWay(): boolean {
    const others = this.runs.filter(
      ({ isRepair, nominalMs }) => isRepair !== true && !this.delayed.includes(nominalMs),
    )
    const kinds = ['REDRIVEN', 'BACKFILL', 'AFTER_REPAIRS'] as const
    const hasRepairs =
      others.length < this.runs.length || kinds.some((kind) => this.waiting(kind).length > 0)
    return hasRepairs && others.length < this.policy.concurrentRunsMax
  }

  /** Starts a piled-up occurrence, or queues it until the earlier ones have run. */
  private queueOwedRun(nominalMs: number): void {
    const { overlap, catchupRunsMax, graceMs, bufferMax } = this.policy
    if (this.isKnown(nominalMs)) return
    const min = overlap === 'BUFFER_ALL' && this.heldUntilMs > 0 ? bufferMax : 0
    const max = Math.max(min, catchupRunsMax + graceMs / 1_000 + 1)
    const run = { nominalMs, isOwn: true, kind: 'OWED' } as const
    if (this.hasRoom || overlap === 'ALLOW_ALL') this.start(run)
    else this.addToBuffer(run, { max, reason: 'CATCHUP_LIMIT' })
  }

  offer(nominalMs: number, overlap: OverlapPolicy, isOwn: boolean): void {
    if (!this.isKnown(nominalMs)) this.applyOverlap({ nominalMs, isOwn }, overlap)
  }

  private applyOverlap(run: Waiting, overlap: OverlapPolicy): void {
    const replaceable = this.runs.filter(({ isReplaced }) => !isReplaced)
    // An occurrence waits for backfilled runs instead of replacing one (SCHEDULE-40).
    const oldest = replaceable.find(({ isBackfilled }) => !(run.isOwn && isBackfilled))
    const waits = overlap === 'TERMINATE_OTHER' && oldest === undefined && replaceable.length > 0
    switch (this.hasRoom ? 'ALLOW_ALL' : waits ? 'CANCEL_OTHER' : overlap) {
      case 'ALLOW_ALL':
        this.start(run)
        return
      case 'SKIP':
        if (run.isOwn && this.areRepairsInTheWay) {
          const running = this.delayed.filter((ms) => this.runs.some((one) => one.nominalMs === ms))
          const areTooLong = running.length > 0 && this.waiting('AFTER_REPAIRS').length > 0
          this.delayed = areTooLong ? [] : [...running, run.nominalMs]
          this.waitAlone({ ...run, kind: 'AFTER_REPAIRS' }, 'OVERLAP')
        } else this.skip(run.nominalMs, 'OVERLAP')
        return
      case 'BUFFER_ONE':
        this.waitAlone(run, 'BUFFER_FULL')
        return
      case 'BUFFER_ALL': {
        const count = this.waiting(undefined).length + this.waiting('AFTER_REPAIRS').length
        const isBackfilling =
          run.kind === 'BACKFILL' ||
          this.waiting('BACKFILL').length > 0 ||
          this.runs.some(({ isBackfilled }) => isBackfilled)
        if (count >= this.policy.bufferMax && !isBackfilling)
          this.skip(run.nominalMs, 'BUFFER_FULL')
        else this.buffer.push(run)
        return
      }
      case 'TERMINATE_OTHER':
        this.start(run)
        if (oldest === undefined) return
        oldest.isReplaced = true
        this.end(oldest, 'CANCELLED')
        return
      case 'CANCEL_OTHER':
        this.addToBuffer(run, { max: this.policy.concurrentRunsMax, reason: 'OVERLAP' })
        this.moveAheadInBuffer(run)
        if (oldest === undefined) return
        oldest.isReplaced = true
        if (!oldest.isLeased) this.end(oldest, 'CANCELLED')
    }
  }

  /**
   * Submits the range's occurrences that have not run to the overlap policy, and returns them. It
   * stops where the backfill has to wait for room.
   */
  backfill(
    fromMs: number,
    untilMs: number,
    overlap: OverlapPolicy,
  ): { readonly times: number[]; readonly waits: boolean } {
    const times: number[] = []
    // The backfill chooses its times first, so it does not repeat a run that it replaces itself.
    const missed = this.timesBetween(fromMs - 1, untilMs - 1).filter((ms) => this.isMissed(ms))
    for (const nominalMs of missed) {
      const isFull = !this.hasRoom && this.waiting('BACKFILL').length >= this.policy.bufferMax
      if (overlap === 'BUFFER_ALL' && isFull) return { times, waits: true }
      this.applyOverlap({ nominalMs, isOwn: false, kind: 'BACKFILL' }, overlap)
      times.push(nominalMs)
    }
    return { times, waits: false }
  }

  /** Records that the run's own attempt has succeeded. The run lasts until its child has ended. */
  awaitMember(run: ModelRun, member: string): void {
    run.member = member
    run.isLeased = false
    if (run.isReplaced) this.end(run, 'CANCELLED')
  }

  cancel(nominalMs: number): void {
    const run = this.runs.find((one) => one.nominalMs === nominalMs)
    if (run !== undefined) this.end(run, 'CANCELLED')
    else if (this.takeFromBuffer(nominalMs) !== undefined) {
      this.end({ nominalMs, isLeased: false, isReplaced: false }, 'CANCELLED')
    }
  }

  /** A cancel by id also ends a dead letter, which the schedule does not count again. */
  cancelById(nominalMs: number): void {
    if (this.outcomes.get(nominalMs) === 'FAILED') this.outcomes.set(nominalMs, 'CANCELLED')
    else this.cancel(nominalMs)
  }

  noteStopped(run: ModelRun): void {
    this.stopping = this.stopping.filter((other) => other !== run)
    this.drain()
  }

  /** Deletes the record of an ended run, and with it any lease that the run itself still holds. */
  forget(nominalMs: number): void {
    const run = this.ends.get(nominalMs)?.run
    if (!this.isMissed(nominalMs)) this.removedRuns.add(nominalMs)
    this.ends.delete(nominalMs)
    this.outcomes.delete(nominalMs)
    if (run?.isLeased === true) this.noteStopped(run)
  }

  listDeadLetters(): ModelRun[] {
    return [...this.ends.values()]
      .map(({ run }) => run)
      .filter(({ nominalMs }) => this.outcomes.get(nominalMs) === 'FAILED')
      .sort((a, b) => a.nominalMs - b.nominalMs)
  }

  /** Returns the times of the runs that wait for an attempt, including buffered redriven ones. */
  listUnleased(): number[] {
    const idle = this.runs.filter(({ isLeased, member }) => !isLeased && member === undefined)
    return [...idle, ...this.waiting('REDRIVEN')].map(({ nominalMs }) => nominalMs)
  }

  redrive(failed: ModelRun): void {
    const { nominalMs, member, isBackfilled: wasBackfilled } = failed
    const run = { nominalMs, isOwn: false, kind: 'REDRIVEN', wasBackfilled } as const
    this.ends.delete(nominalMs)
    this.outcomes.set(nominalMs, 'RUNS')
    if (member !== undefined) this.runs.push({ ...failed, isRedriven: true, isRepair: true })
    else if (this.hasRoom || this.policy.overlap === 'ALLOW_ALL') this.start(run)
    else this.buffer.push(run)
  }

  runNow(nominalMs: number): void {
    const run = this.takeFromBuffer(nominalMs)
    if (run !== undefined) this.start(run)
  }

  /** Deletes the schedule. */
  remove(cancelsRuns: boolean): void {
    for (const run of this.buffer.splice(0)) {
      if (run.kind === 'REDRIVEN') this.start(run)
      else this.skip(run.nominalMs, 'SCHEDULE_ENDED')
    }
    for (const run of cancelsRuns ? this.runs : []) this.end(run, 'CANCELLED')
  }

  /** Returns the state that the API should report for each occurrence so far, the oldest first. */
  occurrences(nowMs: number): [number, string][] {
    const reported = new Map(this.outcomes)
    for (const { nominalMs } of this.buffer) reported.set(nominalMs, 'RUNS')
    const { pausedAtMs } = this
    if (pausedAtMs !== undefined && !this.isExhausted) {
      for (const timeMs of this.timesUntil(nowMs)) {
        if (!reported.has(timeMs)) reported.set(timeMs, 'SKIPPED PAUSED')
      }
    }
    return [...reported].sort(([a], [b]) => a - b)
  }

  private addToBuffer(
    waiting: Waiting,
    of: { readonly max: number; readonly reason: SkipReason },
  ): void {
    this.buffer.push(waiting)
    for (const dropped of this.waiting(waiting.kind).slice(0, -of.max)) {
      this.buffer.splice(this.buffer.indexOf(dropped), 1)
      this.skip(dropped.nominalMs, of.reason)
    }
  }

  /** Buffers a run in place of the last of its kind. An occurrence goes before backfilled runs. */
  private waitAlone(run: Waiting, reason: SkipReason): void {
    const isTooSlow =
      this.waiting(run.kind).length > 0 && !this.runs.some(({ isBackfilled }) => isBackfilled)
    this.addToBuffer(run, { max: 1, reason })
    if (run.isOwn && !isTooSlow) this.moveBackfilledRunsBack()
  }

  private moveBackfilledRunsBack(): void {
    const backfilled = this.waiting('BACKFILL')
    this.buffer = [...this.buffer.filter((one) => !backfilled.includes(one)), ...backfilled]
  }

  private waiting(kind: Waiting['kind']): Waiting[] {
    return this.buffer.filter((one) => one.kind === kind)
  }

  private takeFromBuffer(nominalMs: number): Waiting | undefined {
    const run = this.buffer.find((one) => one.nominalMs === nominalMs)
    this.buffer = this.buffer.filter((one) => one !== run)
    return run
  }

  private moveAheadInBuffer(newest: Waiting): void {
    const at = this.buffer.findIndex(({ kind }) => kind !== newest.kind)
    if (at >= 0) this.buffer.splice(at, 0, ...this.buffer.splice(-1))
  }

  private start({ nominalMs, isOwn, kind, wasBackfilled = false }: Waiting): void {
    const isRedriven = kind === 'REDRIVEN'
    if (!isRedriven) this.created.delete(nominalMs)
    this.created.add(nominalMs)
    this.outcomes.set(nominalMs, 'RUNS')
    this.ends.delete(nominalMs)
    this.runs.push({
      nominalMs,
      isLeased: false,
      isReplaced: false,
      isRedriven,
      isRepair: isRedriven || kind === 'BACKFILL',
      isBackfilled: wasBackfilled || kind === 'BACKFILL',
      wasAttempted: isRedriven,
    })
    if (isOwn) this.ownRuns += 1
    this.endIfUsedUp()
  }

  private endIfUsedUp(): void {
    if (this.policy.runsMax === 0 || this.ownRuns < this.policy.runsMax) return
    this.isExhausted = true
    for (const waiting of this.buffer) {
      if (waiting.isOwn) this.skip(waiting.nominalMs, 'SCHEDULE_ENDED')
    }
    this.buffer = this.buffer.filter((waiting) => !waiting.isOwn)
  }

  end(run: ModelRun, how: 'COMPLETED' | 'FAILED' | 'CANCELLED' | 'EXPIRED', nowMs = 0): void {
    this.runs = this.runs.filter((other) => other !== run)
    this.outcomes.set(run.nominalMs, how)
    this.ends.set(run.nominalMs, { run, atMs: nowMs })
    const isBusy = this.hasWorkers && (run.isLeased || run.member !== undefined)
    if (how === 'CANCELLED' && isBusy && this.buffer.length > 0) this.stopping.push(run)
    const waitingCount = this.buffer.length - this.waiting('REDRIVEN').length
    if (run.isBackfilled === true && waitingCount > this.policy.bufferMax) {
      this.moveBackfilledRunsBack()
    }
    if (how === 'COMPLETED' && run.isRedriven !== true) {
      this.failuresInRow = 0
      this.failuresForgiven = 0
    }
    if (how === 'FAILED' && run.isRedriven !== true) {
      this.failuresInRow += 1
      const { pauseAfterFailures: bound, resumeAfterMs } = this.policy
      const counted = this.failuresInRow - this.failuresForgiven
      const hasMore = !this.isExhausted || this.buffer.length > 0
      if (hasMore && bound > 0 && counted >= bound && this.pausedAtMs === undefined) {
        this.pause(nowMs, resumeAfterMs === 0 ? 0 : nowMs + resumeAfterMs)
      }
    }
    this.drain()
  }

  private drain(): void {
    while (this.hasRoom) {
      const at = this.buffer.findIndex(({ isOwn }) => this.pausedAtMs === undefined || !isOwn)
      const [next] = at === -1 ? [] : this.buffer.splice(at, 1)
      if (next === undefined) return
      this.start(next)
    }
  }

  pause(nowMs: number, untilMs: number, reason = ''): void {
    // Only a pause that repeats the current one's reason may shorten it.
    const isSame = reason !== '' && reason === this.pauseReason
    const isShorter = (untilMs || Infinity) < (this.resumesAtMs || Infinity)
    if (this.pausedAtMs !== undefined && isShorter && !isSame) return
    this.pauseReason = reason
    this.pausedAtMs ??= nowMs
    this.resumesAtMs = untilMs
  }

  resume(atMs: number, of: { readonly catchUp: boolean; readonly isManual: boolean }): void {
    if (this.pausedAtMs === undefined) return
    if (!of.catchUp && atMs > this.pausedAtMs) {
      this.pauses.push({ fromMs: this.pausedAtMs, untilMs: atMs })
    }
    this.pausedAtMs = undefined
    this.resumesAtMs = 0
    if (of.isManual) this.failuresForgiven = this.failuresInRow
    this.drain()
  }

  /**
   * Updates the definition. The caller must first settle what was due under the old one. The
   * occurrences of a current pause are recorded as skipped, unless the times stay the same and the
   * schedule has runs left.
   */
  redefine(policy: SchedulePolicy, everyMs: number, nowMs: number, sameTimes = false): void {
    const keepsPause = sameTimes && (policy.runsMax === 0 || this.ownRuns < policy.runsMax)
    if (this.pausedAtMs !== undefined && !this.isExhausted && !keepsPause) {
      for (const timeMs of this.timesUntil(nowMs)) {
        const isPaused = timeMs >= this.pausedAtMs || this.isInPause(timeMs)
        if (isPaused) this.skip(timeMs, 'PAUSED')
        else throw new Error('the leader settles what is due before a pause')
      }
    }
    const isOpen = keepsPause && this.pausedAtMs !== undefined && !this.isExhausted
    this.policy = policy
    this.everyMs = everyMs
    if (!isOpen) this.settledMs = Math.max(this.settledMs, nowMs)
    this.pauses = []
    this.isExhausted = false
    this.endIfUsedUp()
    this.drain()
  }
}
