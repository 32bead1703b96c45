// A single state machine that a test drives step by step. It serves the tests of parent and child
// tasks, and of digests.

import assert from 'node:assert/strict'
import { defined } from '#base/assert'
import { createPrng } from '#base/prng'
import type { AttemptResult, CollectEvent, Command, NewChild } from '../command.ts'
import { isBlocked } from '../records/family-records.ts'
import { latestLevel } from '../level.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { ModelShell } from './model-shell.ts'
import { anyDefinition } from './plain-definition.ts'

export const plain: TaskDefinition = { ...anyDefinition, retentionMs: 1_000_000_000 }
export const once: TaskDefinition = { ...plain, guarantee: 'AT_MOST_ONCE' }
export const strict = { toleratedFailures: 0, timeoutMs: 1_000_000 }
export const tolerant = { ...strict, toleratedFailures: -1 }
export const buildWriteTarget = (id: string) => ({
  key: `n/${id}`,
  expectedVersion: 0,
  requestHash: 0,
})

export function child(name: string, more: Partial<NewChild> = {}): NewChild {
  const options = { keepsExisting: false, after: [], runsIfFailed: false, group: undefined }
  return { key: `n/${name}`, name, definition: plain, contentHash: 0, ...options, ...more }
}

/**
 * Each write returns its refusal code, or 'ok'. The work budget is so small that one log entry
 * cancels only two children.
 */
export class Shard {
  readonly shell: ModelShell = new ModelShell(createPrng(1), { expiriesPerEntryMax: 2 })

  constructor(level = latestLevel) {
    this.advance(1_000)
    this.apply({ type: 'RaiseLevel', level })
    this.apply({ type: 'OpenSession', sessionId: 1, nodeId: 1, ttlMs: 1_000_000_000 })
  }

  apply(command: Command): string {
    const { appliedIndex, clockMs: atMs } = this.shell.machine
    const [outcome] = this.shell.apply(appliedIndex + 1, { atMs, commands: [command] })
    this.shell.due.checkInvariants()
    return outcome?.ok === false ? (outcome.fault ?? outcome.code) : 'ok'
  }

  advance(clockMs: number): void {
    this.apply({ type: 'AdvanceClock', clockMs, sparesSessions: false })
  }

  /**
   * Simulates a restore from a backup. The old cluster ran until time 5,000, and it is now 9,000.
   */
  restore(): void {
    const { records } = this.shell
    this.shell.flushAll()
    const lostPeriod = { belowNumber: records.meta.nextNumber, untilMs: 5_000 }
    records.meta = { ...records.meta, lostPeriod }
    this.shell.restart()
    this.advance(9_000)
  }

  task(id: string): TaskRecord {
    return defined(this.shell.machine.readTask(`n/${id}`), id)
  }

  stateOf(id: string): string {
    const task = this.task(id)
    if (task.endReason !== 'NONE') return task.endReason
    return isBlocked(task) ? 'waits' : task.state
  }

  group(children: NewChild[], definition = plain, policy = strict): string {
    const root = { ...buildWriteTarget('root'), definition, policy }
    return this.apply({ type: 'CreateGroup', ...root, children, seals: true })
  }

  add(id: string, children: NewChild[], policy = strict): string {
    const { key, lease } = this.task(id)
    const token = lease?.token ?? 0
    return this.apply({ type: 'AddChildren', key, token, policy, children, seals: true })
  }

  grant(id: string, worker?: string): string {
    this.apply({ type: 'GrantLeases', sessionId: 1, start: true, keys: [`n/${id}`], worker })
    return this.stateOf(id)
  }

  run(
    id: string,
    outcome: AttemptResult['outcome'] = 'SUCCEEDED',
    more: Partial<AttemptResult> = {},
  ): void {
    assert.equal(this.grant(id), 'RUNNING')
    const { number: task, lease } = this.task(id)
    const answer = { outcome, status: 0, error: '', response: new Uint8Array(0) }
    const times = { startedAtMs: 0, endedAtMs: 0, retryAfterMs: 0, jitter: 0 }
    const results = [{ task, token: lease?.token ?? 0, ...answer, ...times, ...more }]
    this.apply({ type: 'CompleteAttempts', sessionId: 1, results })
  }

  /** Begins an attempt of the task that starts these children, and leaves the attempt running. */
  start(id: string, children: NewChild[], policy = strict): void {
    assert.equal(this.grant(id), 'RUNNING')
    assert.equal(this.add(id, children, policy), 'ok')
  }

  collect(number: number, more: Partial<CollectEvent> = {}): void {
    const reservation = { key: 'n/q\nk', windowMs: 0, onConflict: 'COLLECT' } as const
    const terms = { definition: plain, reservation, memoryMs: 1_000_000, countMax: 0 }
    const event = { key: `n/${number}`, requestHash: number, event: Uint8Array.of(number) }
    this.apply({ type: 'CollectEvent', ...terms, ...event, ...more })
  }

  redrive(id: string): string {
    return this.apply({
      type: 'RetryTask',
      ...buildWriteTarget(id),
      fireAtMs: this.shell.machine.clockMs,
    })
  }
}
