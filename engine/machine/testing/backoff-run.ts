// Plays the worker, the operator and the clock of one job with three endless branches, and compares
// the machine with backoff-model.ts. Everything happens at whole minutes, so that the seconds for
// which the machine collects the ends of calls, or allows for a dispatch, decide nothing.

import assert from 'node:assert/strict'
import { createPrng, type Prng } from '#base/prng'
import type { AttemptResult, Command } from '../command.ts'
import type { RetryPolicy, TaskRecord } from '../records/records.ts'
import { noSteps, type StepReport } from '../records/step-records.ts'
import { findStep } from '../steps/step-list.ts'
import { listGrantedSteps } from '../steps/step-order.ts'
import { ageBeginsMs, countedAttempts, hasEnded, isSuspended } from '../tasks/task-rules.ts'
import { BackoffModel, type Usage } from './backoff-model.ts'
import { buildWriteTarget, child, plain, Shard } from './family-shard.ts'

const minuteMs = 60_000
const timeoutMs = 60 * minuteMs
const passesMax = 12
const target = buildWriteTarget('job')
const mishaps = ['timeout', 'loss', 'shutdown', 'error', 'throttle', 'snooze', 'unsent'] as const
const disturbances = ['call', 'call', 'late result', 'policy', 'successor', 'move', 'move'] as const

type Mishap = (typeof mishaps)[number]

export class BackoffRun {
  /** What has happened so far, for the report of a failure. */
  readonly history: string[] = []
  readonly #shard = new Shard()
  readonly #prng: Prng
  readonly #model: BackoffModel
  /** The name of each branch's current step. */
  readonly #branches = ['a', 'b', 'c']
  /** The lease tokens under which steps were still running when their attempts were given up. */
  readonly #stalled = new Map<string, number>()
  /** A run has only some kinds, so that the ones which end a job do not crowd out the others. */
  readonly #disturbances: (typeof disturbances)[number][]
  #hasSuccessor = false
  #hasNewPolicy = false

  constructor(seed: number) {
    this.#prng = createPrng(seed)
    this.#disturbances = [this.#prng.pick(disturbances), this.#prng.pick(disturbances)]
    this.#model = new BackoffModel(this.#drawPolicy())
    this.#shard.advance(minuteMs)
    this.#model.dueMs = minuteMs
    this.#model.setNextPass(minuteMs)
    this.#enqueue('job')
  }

  play(): void {
    for (let pass = 0; pass < passesMax && !hasEnded(this.#job); pass += 1) {
      // A job that only waits for calls would otherwise outlast the executor's session.
      while (this.#model.computeNextPassMs() > this.#nowMs + 10 * timeoutMs) this.#endCall()
      this.#checkTimer()
      this.#advanceTo(this.#model.computeNextPassMs() + (this.#oneIn(5) ? this.#drawWaitMs() : 0))
      if (pass === passesMax - 1) return this.#grantAfterClockCorrection()
      if (this.#grant()) this.#runPass()
      while (!hasEnded(this.#job) && !this.#oneIn(3)) {
        this.#checkTimer()
        this.#advanceTo(Math.min(this.#nowMs + this.#drawWaitMs(), this.#model.computeNextPassMs()))
        this.#disturb()
      }
    }
  }

  #checkTimer(): void {
    const minute = Math.floor(this.#job.nextAttemptAtMs / minuteMs)
    const expected = this.#model.computeNextPassMs() / minuteMs
    assert.equal(minute, expected, `the job wakes at minute ${minute} instead of ${expected}`)
  }

  /** Returns whether a pass has begun. */
  #grant(): boolean {
    const model = this.#model
    this.#advanceTo(this.#job.nextAttemptAtMs)
    const nowMs = this.#nowMs
    const state = this.#shard.grant('job', 'worker')
    this.#log(`grant: ${state}`)
    if (state !== 'RUNNING') {
      // A lowered maximum age may also take back a retry that was owed.
      const usages = [model.jobUsage, ...(this.#hasNewPolicy ? model.retries.values() : [])]
      const hasCause = model.forbidsPass(nowMs) || usages.some((one) => model.isUsedUp(one, nowMs))
      assert.ok(hasCause, 'the job fails within its limits')
      return false
    }
    assert.ok(!model.forbidsPass(nowMs), 'the job goes on beyond the limits of a failing step')
    const usage = model.beginPass(nowMs)
    if (usage !== undefined) {
      const expected = { ...usage, attemptCount: usage.attemptCount + 1 }
      assert.deepEqual(this.#usage, expected, 'the pass has the limits of another branch')
    }
    const waiting = [...model.sleeps.keys(), ...model.calls, ...model.retries.keys()]
    assert.deepEqual(this.#listGranted('WAITING'), waiting.sort(), 'the wrong steps wait')
    if (this.#hasSuccessor)
      assert.deepEqual(this.#listGranted('RETRYING'), [], 'a retry follows the debounced successor')
    return true
  }

  /** The whole run turns out to have had a fast clock. What it has measured stands (PRESENT-2). */
  #grantAfterClockCorrection(): void {
    this.#advanceTo(this.#job.nextAttemptAtMs)
    this.#applyAt(2_000, { type: 'GrantLeases', sessionId: 1, start: true, keys: [target.key] })
    if (this.#shard.stateOf('job') === 'MAX_ATTEMPTS') return
    for (const [name, { untilMs }] of this.#model.retries) {
      const isRetried = this.#listGranted('RETRYING').includes(name)
      assert.equal(isRetried, untilMs <= this.#nowMs, 'a corrected clock changes a backoff')
    }
  }

  #runPass(): void {
    const model = this.#model
    const waiting = this.#listGranted('WAITING')
    const mishap = this.#drawMishap()
    const failed: string[] = []
    for (const [at, name] of this.#branches.entries()) {
      if (waiting.includes(name) || mishap === 'unsent') continue
      const isStalled = (mishap === 'timeout' || mishap === 'loss') && this.#oneIn(2)
      if (isStalled) this.#stalled.set(this.#nameNextStep(at), this.#token)
      else failed.push(...this.#runBranch(at, mishap === undefined))
    }
    if (this.#oneIn(4)) this.#advanceTo(this.#nowMs + this.#drawWaitMs())
    if (this.#oneIn(2)) this.#deliverLateResult()
    while (this.#oneIn(4)) this.#disturb()
    model.jobUsage = this.#usage
    model.passEndedAtMs = this.#nowMs
    if (mishap !== undefined) this.#endPassBy(mishap)
    else if (failed.length > 0) this.#failSteps(failed)
    else {
      this.#report('SNOOZED', { awaitsSteps: true, agesAnew: true, resetsAttempts: true })
      model.jobUsage = { attemptCount: 0, agesFromMs: this.#nowMs }
      this.#checkShownRetry()
    }
  }

  /** Takes steps until one halts the branch. Returns that step's name if it has failed. */
  #runBranch(at: number, mayFail: boolean): string[] {
    for (;;) {
      const name = this.#nameNextStep(at)
      if (mayFail && this.#oneIn(2)) {
        this.#save(name, { state: 'RETRYING' })
        return [name]
      }
      if (findStep(this.#job, name) !== undefined || this.#stalled.has(name)) {
        this.#save(name, {})
        continue
      }
      if (this.#oneIn(2)) {
        this.#save(name, { kind: 'CALL', state: 'WAITING', task: child(name).key })
        this.#model.calls.add(name)
      } else {
        const endedAtMs = this.#nowMs + this.#drawWaitMs()
        this.#save(name, { kind: 'SLEEP', state: 'WAITING', endedAtMs })
        this.#model.sleeps.set(name, endedAtMs)
      }
      return []
    }
  }

  #nameNextStep(at: number): string {
    const name = this.#branches[at] ?? ''
    if ((findStep(this.#job, name)?.state ?? 'RETRYING') === 'RETRYING') return name
    this.#branches[at] = `${name[0]}${this.history.length}`
    return this.#branches[at]
  }

  #failSteps(names: readonly string[]): void {
    const model = this.#model
    const backoffMs = this.#drawWaitMs()
    const untilMs = this.#nowMs + backoffMs
    this.#report(this.#oneIn(4) ? 'THROTTLED' : 'FAILED_RETRYABLE', { backoffMs })
    if (this.#hasSuccessor) return
    const isExhausted = names.some((name) => findStep(this.#job, name)?.state === 'FAILED')
    assert.equal(isExhausted, model.isUsedUp(model.jobUsage, untilMs), 'STEP-3')
    if (isExhausted) {
      model.jobWaitsUntilMs = this.#nowMs
      model.jobUsage = { attemptCount: 0, agesFromMs: this.#nowMs }
      // Only now is a job suspended beside a failing step, which a random edit would rarely meet.
      if (this.#oneIn(2)) this.#debounceInBacklog()
    } else if (model.hasWaits()) {
      for (const name of names) model.retries.set(name, { ...model.jobUsage, untilMs })
      this.#checkShownRetry()
    } else model.jobWaitsUntilMs = untilMs
  }

  /** Operators see a job with failing steps as one that is retried, and with their limits. */
  #checkShownRetry(): void {
    const model = this.#model
    if (model.retries.size === 0 || hasEnded(this.#job)) return
    assert.equal(this.#job.extra?.snoozeKind, undefined, 'a failing job is shown as snoozed')
    const retries = [...model.retries.values()]
    const usage = model.combine(retries)
    assert.equal(this.#usage.attemptCount, usage.attemptCount, 'the job shows other attempts')
    if (retries.every(({ agesFromMs }) => this.#nowMs < agesFromMs + model.policy.maxAgeMs))
      assert.equal(this.#usage.agesFromMs, usage.agesFromMs, 'the job shows another age')
  }

  #endPassBy(mishap: Mishap): void {
    const model = this.#model
    const backoffMs = this.#drawWaitMs()
    const untilMs = this.#nowMs + backoffMs
    switch (mishap) {
      case 'timeout':
      case 'error':
        this.#report(mishap === 'error' ? 'FAILED_RETRYABLE' : 'TIMED_OUT', { backoffMs })
        return model.backOffJob(untilMs)
      case 'throttle':
        this.#report('FAILED_RETRYABLE', { retryAfterMs: backoffMs })
        return model.backOffJob(untilMs)
      case 'snooze': {
        const agesAnew = this.#oneIn(2)
        this.#report('SNOOZED', { backoffMs, agesAnew })
        if (agesAnew) model.jobUsage = { ...model.jobUsage, agesFromMs: untilMs }
        model.jobWaitsUntilMs = untilMs
        return
      }
      case 'loss':
        this.#advanceTo(this.#job.lease?.deadlineMs ?? 0)
        this.#log('the lease expires')
        break
      case 'shutdown':
        this.#report('BROKEN_OFF', { isInterrupted: true })
        break
      case 'unsent':
        this.#report('NOT_SENT', {})
    }
    model.jobWaitsUntilMs = this.#nowMs
  }

  /** Lets something reach the job from outside, during a pass or between two. */
  #disturb(): void {
    const kind = this.#prng.pick(this.#disturbances)
    if (kind === 'call') this.#endCall()
    else if (kind === 'late result') this.#deliverLateResult()
    else if (kind === 'policy') this.#changePolicy()
    else if (kind === 'successor') this.#debounce()
    else this.#moveJob()
  }

  /** Edits a failing job while it runs or is suspended. At other times an edit just cancels it. */
  #debounce(): void {
    const hasBackoffs = this.#model.retries.size > 0
    const isAtRisk = isSuspended(this.#job)
      ? hasBackoffs || this.#listGranted('RETRYING').length > 0
      : hasBackoffs && this.#job.lease !== undefined
    if (this.#hasSuccessor || !isAtRisk) return
    this.#enqueue('successor')
    this.#hasSuccessor = true
  }

  /** Edits the job, and then holds it up until its next pass would retry the failing steps. */
  #debounceInBacklog(): void {
    this.#debounce()
    for (const { untilMs } of this.#model.retries.values()) this.#advanceTo(untilMs)
  }

  #endCall(): void {
    const model = this.#model
    if (model.calls.size === 0) return
    const name = this.#prng.pick([...model.calls])
    this.#log(`the call ${name} ends`)
    this.#shard.run(name)
    model.calls.delete(name)
    model.unseenSinceMs = Math.min(model.unseenSinceMs, this.#nowMs)
  }

  #deliverLateResult(): void {
    const model = this.#model
    for (const [name, token] of this.#stalled) {
      const retry = model.retries.get(name)
      if (retry === undefined) continue
      this.#save(name, {}, token)
      model.retries.delete(name)
      model.unseenSinceMs = Math.min(model.unseenSinceMs, this.#nowMs)
      // As after any late result, the pass that picks it up is still that step's retry.
      model.jobUsage = model.combine([model.jobUsage, retry])
    }
  }

  #changePolicy(): void {
    this.#model.policy = this.#drawPolicy()
    this.#hasNewPolicy = true
    const definition = { ...this.#job.definition, retry: this.#model.policy }
    assert.equal(this.#shard.apply({ type: 'UpdateTask', ...target, definition }), 'ok')
  }

  #moveJob(): void {
    const model = this.#model
    if (this.#job.lease !== undefined || model.retries.size === 0) return
    const nowMs = this.#nowMs
    const fireAtMs = this.#prng.pick([undefined, minuteMs, nowMs + this.#drawWaitMs()])
    // An earlier time makes no task older than it was.
    const agesFromMs = Math.max(model.jobUsage.agesFromMs, Math.min(model.dueMs, nowMs))
    model.jobUsage = { ...model.jobUsage, agesFromMs }
    if (fireAtMs === undefined) {
      this.#log('run now')
      this.#shard.apply({ type: 'RunTask', ...target, atMs: nowMs })
      model.setNextPass(Math.min(nowMs, model.computeNextPassMs()))
    } else {
      this.#log(`reschedule to ${fireAtMs / minuteMs}`)
      this.#shard.apply({ type: 'RescheduleTask', ...target, fireAtMs })
      model.setNextPass(fireAtMs)
    }
    model.dueMs = fireAtMs ?? Math.min(model.dueMs, nowMs)
  }

  #enqueue(id: string): void {
    this.#log(`enqueue ${id}`)
    const extra = { jitterMs: 0, callbacks: [], basicSpec: new Uint8Array(0), handler: 'job' }
    const retry = this.#model.policy
    this.#shard.apply({
      type: 'CreateTask',
      ...buildWriteTarget(id),
      definition: { ...plain, fireAtMs: this.#nowMs, attemptTimeoutMs: timeoutMs, retry, extra },
      reservation: { key: 'n/q\nk', windowMs: 0, onConflict: 'DEBOUNCE', maxWaitMs: 1 },
    })
  }

  #save(name: string, given: Partial<StepReport>, token = this.#token): void {
    const blank = { result: new Uint8Array(0), error: '', errorType: '', task: '', log: [] }
    const times = { startedAtMs: this.#nowMs, endedAtMs: this.#nowMs }
    const step: StepReport = { ...blank, ...times, name, kind: 'RUN', state: 'COMPLETED', ...given }
    const called = step.kind === 'CALL' ? child(name) : undefined
    const code = this.#shard.apply({
      type: 'SaveStep',
      key: target.key,
      token,
      step,
      child: called,
    })
    this.#log(`${name}: ${step.kind} ${step.state}, ends at ${step.endedAtMs / minuteMs}: ${code}`)
    assert.equal(findStep(this.#job, name)?.state, step.state, 'the step is not stored')
  }

  #report(outcome: AttemptResult['outcome'], more: Partial<AttemptResult>): void {
    this.#log(`${outcome} ${JSON.stringify(more)}`)
    const details = { kind: 'WORKER', errorType: '', truncated: false, contentType: '' } as const
    this.#shard.run('job', outcome, { ...more, details })
  }

  #listGranted(state: StepReport['state']): string[] {
    const steps = listGrantedSteps(this.#job.extra?.steps ?? noSteps)
    return steps.flatMap((step) => (step.state === state ? [step.name] : [])).sort()
  }

  #drawMishap(): Mishap | undefined {
    if (this.#model.retries.size > 0) return this.#oneIn(2) ? this.#prng.pick(mishaps) : undefined
    // Without a failing step, a timeout matters most, because it can leave late results.
    return this.#oneIn(6) ? this.#prng.pick(['timeout', this.#prng.pick(mishaps)]) : undefined
  }

  #drawPolicy(): RetryPolicy {
    const maxAttempts = this.#prng.pick([0, 0, 2, 3, 5])
    const minutes = this.#prng.pick([0, 30, 60, 60, 120])
    this.#log(`policy: ${maxAttempts} attempts, ${minutes} minutes`)
    return { ...plain.retry, minBackoffMs: 0, maxAttempts, maxAgeMs: minutes * minuteMs }
  }

  #drawWaitMs(): number {
    return this.#prng.range(1, this.#prng.pick([15, 60])) * minuteMs
  }

  #oneIn(denominator: number): boolean {
    return this.#prng.chance({ numerator: 1, denominator })
  }

  #advanceTo(atMs: number): void {
    if (atMs <= this.#nowMs) return
    const clockMs = Math.ceil(atMs / minuteMs) * minuteMs
    this.#applyAt(clockMs, { type: 'AdvanceClock', clockMs, sparesSessions: false })
  }

  #applyAt(atMs: number, command: Command): void {
    const { shell } = this.#shard
    shell.apply(shell.machine.appliedIndex + 1, { atMs, commands: [command] })
  }

  #log(event: string): void {
    this.history.push(`minute ${Math.floor(this.#nowMs / minuteMs)}: ${event}`)
  }

  get #job(): TaskRecord {
    return this.#shard.task('job')
  }

  get #usage(): Usage {
    return { attemptCount: countedAttempts(this.#job), agesFromMs: ageBeginsMs(this.#job) }
  }

  get #token(): number {
    return this.#job.lease?.token ?? 0
  }

  get #nowMs(): number {
    return this.#shard.shell.machine.clockMs
  }
}
