// A test fixture: a shard's real state machine and ready lanes, without Raft or a disk. Commands
// apply at once and no timer runs, so a test of one part of dispatch takes milliseconds.

import assert from 'node:assert/strict'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { StartCondition } from '#engine/dispatch/pass/start-conditions'
import type { WorkPlan } from '#engine/dispatch/pass/work-plan'
import type { LeadingShard } from '#engine/dispatch/slots/lane-turns'
import { commandFromFields } from '#engine/shard/codec/command-codec'
import { encodeSpec } from '#engine/shard/codec/task-spec'
import {
  type AttemptResult,
  type Command,
  createMachine,
  emptyShardMeta,
  type FailureKind,
  idOf,
  latestLevel,
  type Outcome,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'

export const hourMs = 3_600_000
const sessionId = 1
const noBytes = new Uint8Array(0)

/** The time that the shards of a test share. It serves as the wall time and the monotonic time. */
export class TestTime {
  nowMs = 1_800_000_000_000
}

export interface WebhookFields extends Partial<TaskDefinition> {
  /** The default is `https://NAME/`, after the name of the tasks. */
  readonly url?: string
  readonly payload?: Uint8Array
}

/** A failed task is retried so much later that it stays out of a test's way. */
export const lateRetry: TaskDefinition['retry'] = {
  maxAttempts: 3,
  minBackoffMs: hourMs,
  maxBackoffMs: hourMs,
  multiplierPercent: 100,
  jitterPercent: 0,
  maxAgeMs: 0,
}

export class MemoryShard implements LeadingShard {
  /** A stuck shard cannot grant leases, as if its last entry did not commit. */
  isStuck = false
  readonly #time: TestTime
  readonly #due: DueTasks
  readonly #counts = new Map<string, number>()

  constructor(time: TestTime) {
    const none = (): undefined => undefined
    const records = {
      readTask: none,
      readSchedule: none,
      readReservation: none,
      readOutcomeList: none,
    }
    this.#time = time
    this.#due = new DueTasks(createMachine({ records, meta: emptyShardMeta }))
    this.#due.machine.beginLoad(time.nowMs + 24 * hourMs)
    this.#due.machine.endLoad()
    this.apply([{ type: 'RaiseLevel', level: latestLevel }])
  }

  readonly due = (): DueTasks => this.#due
  readonly agingMsOf = (): number => 60_000
  readonly canGrant = (): boolean => !this.isStuck

  /** Applies an entry that first advances the shard's clock, and collects the due tasks. */
  apply(commands: readonly Command[]): Outcome[] {
    const { machine } = this.#due
    const atMs = this.#time.nowMs
    const advance: Command = { type: 'AdvanceClock', clockMs: atMs, sparesSessions: false }
    const entry = { index: machine.appliedIndex + 1, term: 1 }
    const outcomes = machine.apply(entry, { atMs, commands: [advance, ...commands] }).slice(1)
    for (const outcome of outcomes) assert.ok(outcome.ok, JSON.stringify(outcome))
    this.#due.collectDue(Infinity)
    return outcomes
  }

  commit(plan: WorkPlan | undefined): void {
    plan?.settle(undefined, this.apply(plan.commands.map(commandFromFields)))
  }

  /** Creates the due webhooks `name-0`, `name-1` and so on. A later call goes on counting. */
  create(name: string, count: number, fields: WebhookFields = {}): void {
    const { url = `https://${name}/`, payload = noBytes, ...own } = fields
    const target = { webhook: { url, method: 1, headers: {} } }
    const definition: TaskDefinition = {
      fireAtMs: this.#time.nowMs,
      queue: 'default',
      priority: 0,
      retry: lateRetry,
      attemptTimeoutMs: hourMs,
      startDeadlineMs: 0,
      guarantee: 'AT_LEAST_ONCE',
      retentionMs: hourMs,
      spec: encodeSpec({ target, payload, contentType: '', labels: {}, metadata: {} }),
      ...own,
    }
    const from = this.#counts.get(name) ?? 0
    this.#counts.set(name, from + count)
    const keys = Array.from({ length: count }, (_, at) => `default/${name}-${from + at}`)
    this.apply(keys.map((key) => ({ type: 'CreateTask', key, definition, requestHash: 0 })))
  }

  read(id: string): TaskRecord {
    return this.#due.machine.readTask(`default/${id}`) ?? assert.fail(`there is no task ${id}`)
  }

  /** Takes ready tasks while `hasRoom` holds. Returns those that pass, and parks the others. */
  sort(
    condition: StartCondition,
    hasRoom: (passedCount: number) => boolean = () => true,
  ): { passed: TaskRecord[]; parkedCount: number } {
    const { nowMs } = this.#time
    const passed: TaskRecord[] = []
    let parkedCount = 0
    while (hasRoom(passed.length)) {
      const [task] = this.#due.takeReady(1, nowMs)
      if (task === undefined) break
      const waitList = condition.waitListFor(task, nowMs)
      if (waitList === undefined) {
        condition.acquire?.(task, nowMs)
        passed.push(task)
      } else {
        this.#due.park(task.key, waitList)
        parkedCount += 1
      }
    }
    return { passed, parkedCount }
  }

  /** Leases taken tasks, and returns their ids. */
  lease(tasks: readonly TaskRecord[]): string[] {
    if (tasks.length === 0) return []
    this.apply([
      { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: hourMs },
      { type: 'GrantLeases', sessionId, start: true, keys: tasks.map(({ key }) => key) },
    ])
    return listIds(tasks)
  }

  /** Lists the ids of the leased tasks, the oldest first. */
  listRunning(): string[] {
    const leases = [...this.#due.machine.leases()]
    return listIds(leases.sort((a, b) => a.token - b.token || a.number - b.number))
  }

  /** Records the results of running attempts. */
  end(
    ids: readonly string[],
    outcome: AttemptResult['outcome'] = 'SUCCEEDED',
    { kind = 'NONE', retryAfterMs = 0 }: { kind?: FailureKind; retryAfterMs?: number } = {},
  ): void {
    const details = { kind, errorType: '', contentType: '', truncated: false }
    const result = { outcome, status: 0, error: '', response: noBytes, jitter: 0 }
    const results = ids.map((id): AttemptResult => {
      const { number: task, lease: { token, grantedAtMs } = assert.fail(id) } = this.read(id)
      const times = { startedAtMs: grantedAtMs, endedAtMs: this.#time.nowMs, retryAfterMs }
      return { task, token, ...result, ...times, details }
    })
    this.apply([{ type: 'CompleteAttempts', sessionId, results }])
  }
}

export function listIds(tasks: readonly { readonly key: string }[]): string[] {
  return tasks.map(({ key }) => idOf(key))
}
