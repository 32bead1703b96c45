// Interprets the scenario language of the files in testdata/. It runs a block of lines on a state
// machine, and describes the result as text, which scenarios.test.ts compares with the file. A
// block is either one query, or commands that form one log entry.

import { assert, defined } from '#base/assert'
import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { AttemptResult, Command, Outcome } from '../command.ts'
import { createMachine } from '../create-machine.ts'
import type { Machine } from '../machine.ts'
import type {
  AttemptOutput,
  AttemptRecord,
  Callback,
  CallbackEvent,
  Reservation,
  TaskDefinition,
  TaskExtra,
  TaskRecord,
} from '../records/records.ts'
import type { Bounds } from '../state.ts'
import { countedStates } from '../records/states.ts'
import { holdsLeaseOrOrderingKey, timerOfTask } from '../tasks/task-rules.ts'
import { MemoryRecords } from './memory-records.ts'
import { createPlainSchedule, fireOccurrence } from './plain-schedule.ts'
import {
  describeSchedule,
  type Line,
  parseNumberOption,
  scheduleVerbs,
  wordAt,
} from './scenario-schedules.ts'

/** A time after every scenario's end. Loading timers up to this time loads them all. */
const foreverMs = 10_000_000_000_000

type Verb = (line: Line) => Command

export class ScenarioPlayer {
  #records = new MemoryRecords()
  #bounds: Partial<Bounds> = {}
  #due: DueTasks
  #atMs = 0
  readonly #seen = new Map<string, string>()

  constructor() {
    this.#due = this.#open()
  }

  play(lines: readonly string[]): string[] {
    const parsed = lines.map(parseLine)
    const asked = parsed[0] as Line
    const question = this.#queries[asked.verb]
    if (question !== undefined) return question(asked)
    const commands = parsed.map((line) => {
      const ofSchedule = scheduleVerbs[line.verb]
      if (ofSchedule !== undefined) return ofSchedule(line, this.#machine, parseDefinition(line))
      const verb = this.#verbs[line.verb]
      assert(verb !== undefined, 'a scenario uses known words', () => line.verb)
      return verb(line)
    })
    const index = this.#machine.appliedIndex + 1
    const outcomes = this.#machine.apply({ index, term: 1 }, { atMs: this.#atMs, commands })
    const told = outcomes.map(
      (outcome, at) =>
        `#${index} ${describeOutcome(this.#machine, commands[at] as Command, outcome)}`,
    )
    return [...told, ...this.#describeChangedTasks()]
  }

  get #machine(): Machine {
    return this.#due.machine
  }

  #open(): DueTasks {
    const machine = createMachine({
      records: this.#records,
      meta: this.#records.meta,
      bounds: this.#bounds,
    })
    for (const task of this.#records.tasks())
      if (holdsLeaseOrOrderingKey(timerOfTask(task))) machine.restoreHolder(task)
    machine.beginLoad(foreverMs)
    machine.addLoaded(this.#records.dueRows(0, foreverMs))
    machine.endLoad()
    return new DueTasks(machine)
  }

  /** Describes the tasks whose description has changed since the last call, sorted by key. */
  #describeChangedTasks(): string[] {
    const keys = new Set([...this.#seen.keys(), ...this.#machine.dirtyTasks().keys()])
    const told: string[] = []
    for (const key of [...keys].sort()) {
      const task = this.#machine.readTask(key)
      const now = task === undefined ? 'gone' : describe(this.#machine, task)
      if (now === (this.#seen.get(key) ?? 'gone')) continue
      told.push(`${key} ${now}`)
      if (task === undefined) this.#seen.delete(key)
      else this.#seen.set(key, now)
    }
    return told
  }

  #task(key: string): TaskRecord {
    return defined(this.#machine.readTask(key), `the scenario's task ${key}`)
  }

  readonly #queries: Readonly<Record<string, (line: Line) => string[]>> = {
    /** Lowers the work limits of an entry. This must be the first line of a scenario. */
    limits: ({ options }) => {
      this.#bounds = {
        expiriesPerEntryMax: parseNumberOption(options, 'expiry', 1_000),
        leasesLostPerEntryMax: parseNumberOption(options, 'leases', 1_000),
      }
      this.#due = this.#open()
      return ['ok']
    },
    flush: () => {
      const set = this.#machine.takeChanges()
      this.#records.write(set)
      this.#machine.changesWritten()
      return [`${set.changes.length} written`]
    },
    /**
     * Restarts the machine from its flushed state. A scenario has no log to replay, so unflushed
     * changes are lost.
     */
    restart: () => {
      this.#due = this.#open()
      this.#due.checkInvariants()
      return [`at #${this.#machine.appliedIndex} clock=${this.#machine.clockMs}`]
    },
    ready: ({ options }) => {
      this.#due.collectDue(1_000)
      const taken = this.#due.takeReady(parseNumberOption(options, 'max', 1_000))
      for (const { key } of taken.toReversed()) this.#due.putBackReady(key)
      return [taken.length === 0 ? 'nothing' : taken.map((task) => task.key).join(' ')]
    },
    /** Moves only the proposer's clock. The shard clock does not advance while nothing is due. */
    time: ({ words }) => {
      this.#atMs = Number(words[0])
      return [`it is ${this.#atMs}`]
    },
    next: () => [`due ${this.#due.nextDueMs() ?? 'never'}`],
    show: ({ words }) => {
      const key = words[0] as string
      const task = this.#machine.readTask(key)
      if (task === undefined) return [`${key} is not there`]
      return [
        `${key} ${describe(this.#machine, task)} version=${task.version}`,
        ...task.attempts.map(describeAttempt),
        ...(task.extra === undefined ? [] : [`  ${describeExtra(task.extra)}`]),
        ...describeOrigin(task),
      ]
    },
    /** Describes the state of a schedule. */
    plan: (line) => {
      const schedule = this.#machine.readSchedule(wordAt(line, 0))
      return schedule === undefined ? ['not there'] : describeSchedule(schedule)
    },
    /** Lists the schedules that are due. */
    due: () => {
      this.#due.collectDue(1_000)
      const taken = this.#due.schedules.take(1_000).map(({ key }) => key)
      for (const key of taken) this.#due.schedules.putBack(key)
      return [taken.length === 0 ? 'nothing' : taken.join(' ')]
    },
    counts: () => {
      const all = this.#machine.counts().map(({ queue, counts }) => {
        const told = countedStates.map((state, at) => `${state}=${counts[at]}`)
        return `${queue} ${told.filter((one) => !one.endsWith('=0')).join(' ')}`
      })
      return all.length === 0 ? ['nothing'] : all
    },
    /** Shows which task holds a dedupe key. */
    reservation: (line) => {
      const reservation = this.#machine.readReservation(wordAt(line, 0))
      if (reservation === undefined) return ['free']
      return [`${reservation.task} until=${reservation.untilMs || 'its end'}`]
    },
    /** Lists the leases that the last entry revoked. */
    revoked: () => {
      const told = this.#machine.revoked().map(({ sessionId, token, isAsked }) => {
        return `s${sessionId} token=${token}${isAsked === true ? ' asked to end' : ''}`
      })
      return told.length === 0 ? ['nothing'] : told
    },
    sessions: () => {
      const sessions = this.#machine.meta().sessions
      const told = sessions.map(({ id, expiresAtMs }) => {
        const leases = this.#machine.leasesOf(id).map((lease) => lease.key)
        return `s${id} expires=${expiresAtMs} leases=${leases.join(',') || 'none'}`
      })
      return told.length === 0 ? ['none'] : told
    },
  }

  readonly #verbs: Readonly<Record<string, Verb>> = {
    submit: (line) => ({
      type: 'CreateTask',
      key: wordAt(line, 0),
      definition: parseDefinition(line),
      requestHash: parseNumberOption(line.options, 'request', 0),
      ...parseReservation(line),
    }),
    update: (line) => ({
      type: 'UpdateTask',
      key: wordAt(line, 0),
      expectedVersion: parseNumberOption(line.options, 'version', 0),
      definition: parseDefinition(line, this.#machine.readTask(wordAt(line, 0))?.definition),
      requestHash: parseNumberOption(line.options, 'request', 0),
    }),
    cancel: (line) => ({
      type: 'CancelTask',
      key: wordAt(line, 0),
      expectedVersion: parseNumberOption(line.options, 'version', 0),
      requestHash: parseNumberOption(line.options, 'request', 0),
      ...(line.options.has('reason') ? { reason: line.options.get('reason') } : {}),
    }),
    run: (line) => ({
      type: 'RunTask',
      key: wordAt(line, 0),
      expectedVersion: parseNumberOption(line.options, 'version', 0),
      atMs: parseNumberOption(line.options, 'at', this.#atMs),
      requestHash: parseNumberOption(line.options, 'request', 0),
    }),
    reschedule: (line) => ({
      type: 'RescheduleTask',
      key: wordAt(line, 0),
      expectedVersion: parseNumberOption(line.options, 'version', 0),
      fireAtMs: parseNumberOption(line.options, 'fire-at', 0),
      requestHash: parseNumberOption(line.options, 'request', 0),
    }),
    /** Redrives a task. The options `attempts`, `priority` and `queue` also edit its definition. */
    retry: (line) => {
      const key = wordAt(line, 0)
      const edits = ['attempts', 'priority', 'queue'].some((name) => line.options.has(name))
      const definition = edits
        ? parseDefinition(line, this.#machine.readTask(key)?.definition)
        : undefined
      return {
        type: 'RetryTask',
        key,
        expectedVersion: parseNumberOption(line.options, 'version', 0),
        fireAtMs: parseNumberOption(line.options, 'fire-at', this.#atMs),
        ...(definition === undefined ? {} : { definition }),
        requestHash: parseNumberOption(line.options, 'request', 0),
      }
    },
    delete: (line) => ({
      type: 'DeleteTask',
      key: wordAt(line, 0),
      expectedVersion: parseNumberOption(line.options, 'version', 0),
      force: line.words.includes('force'),
      requestHash: parseNumberOption(line.options, 'request', 0),
      memoryMs: parseNumberOption(line.options, 'memory', 60_000),
      ...(line.options.has('creation')
        ? { creationMemoryMs: parseNumberOption(line.options, 'creation', 0) }
        : {}),
    }),
    advance: (line) => {
      const clockMs = Number(wordAt(line, 0))
      this.#atMs = Math.max(this.#atMs, clockMs)
      const sparesSessions = line.options.has('spares-sessions')
      const removals = line.options.get('removals')
      const limit = removals === undefined ? {} : { removalsMax: Number(removals) }
      const token = parseNumberOption(line.options, 'spares-tokens', 0)
      const sparedLeases = { token, untilMs: parseNumberOption(line.options, 'until', 0) }
      return { type: 'AdvanceClock', clockMs, sparesSessions, sparedLeases, ...limit }
    },
    open: (line) => ({
      type: 'OpenSession',
      sessionId: parseSessionId(line),
      nodeId: 1,
      ttlMs: parseNumberOption(line.options, 'ttl', 10_000),
    }),
    renew: (line) => ({ type: 'RenewSession', sessionId: parseSessionId(line) }),
    close: (line) => ({ type: 'CloseSession', sessionId: parseSessionId(line) }),
    lease: (line) => ({
      type: 'GrantLeases',
      sessionId: parseSessionId(line),
      start: false,
      keys: line.words.slice(1),
      worker: line.options.get('worker'),
      mayOverrun: line.options.has('overrun'),
      isShared: line.options.has('shared'),
    }),
    start: (line) => ({
      type: 'GrantLeases',
      sessionId: parseSessionId(line),
      start: true,
      keys: line.words.slice(1),
    }),
    /** Reports progress, for example `touch s1 t1 started progress=half token=4`. */
    touch: (line) => {
      const task = this.#task(wordAt(line, 1))
      const token = parseNumberOption(line.options, 'token', task.lease?.token ?? 0)
      const hasTimedOut = line.words.includes('timed-out')
      const item = {
        task: task.number,
        token,
        hasTimedOut,
        overrunPeriod: parseNumberOption(line.options, 'period', 0) || undefined,
        isStopping: line.words.includes('stopping'),
        isShared: line.words.includes('shared'),
        output: parseLog(line),
        started: line.words.includes('started'),
      }
      const progress = line.options.get('progress')
      const items = [progress === undefined ? item : { ...item, progress }]
      return { type: 'TouchLeases', sessionId: parseSessionId(line), items }
    },
    level: (line) => ({ type: 'RaiseLevel', level: Number(wordAt(line, 0)) }),
    expire: (line) => ({ type: 'ExpireTasks', keys: line.words }),
    /**
     * Ends tasks that waited too long. In `end-wait t1 for=host`, `for` says what they waited for.
     */
    'end-wait': (line) => {
      const note = line.options.get('for') ?? ''
      return { type: 'EndWaits', keys: line.words, notes: line.words.map(() => note) }
    },
    complete: (line) => this.#report(line, 'SUCCEEDED'),
    fail: (line) => this.#report(line, 'FAILED_RETRYABLE'),
    reject: (line) => this.#report(line, 'FAILED_PERMANENT'),
    timeout: (line) => this.#report(line, 'TIMED_OUT'),
    unsent: (line) => this.#report(line, 'NOT_SENT'),
    broken: (line) => this.#report(line, 'BROKEN_OFF'),
    throttle: (line) => this.#report(line, 'THROTTLED'),
    disable: (line) => this.#report(line, 'TARGET_DISABLED'),
    snooze: (line) => this.#report(line, 'SNOOZED'),
    /**
     * `accept s1 t1 wait=500` hands the lease to the receiver, which then reports as session s0.
     */
    accept: (line) => this.#report(line, 'ACCEPTED'),
    schedule: (line) =>
      createPlainSchedule({
        key: wordAt(line, 0),
        spec: new Uint8Array(0),
        template: parseDefinition(line),
        nextNominalMs: parseNumberOption(line.options, 'next', 0),
        requestHash: parseNumberOption(line.options, 'request', 0),
      }),
    unschedule: (line) => ({
      type: 'RemoveSchedule',
      expectedVersion: 0,
      cancelsRuns: false,
      memoryMs: 0,
      key: wordAt(line, 0),
      requestHash: 0,
    }),
    fire: (line) =>
      fireOccurrence({
        key: wordAt(line, 0),
        expectedVersion: parseNumberOption(line.options, 'version', 1),
        nominalMs: parseNumberOption(line.options, 'nominal', 0),
        fireAtMs: parseNumberOption(
          line.options,
          'fire-at',
          parseNumberOption(line.options, 'nominal', 0),
        ),
        nextNominalMs: parseNumberOption(line.options, 'next', 0),
      }),
  }

  /**
   * Builds the result for a line such as `fail s1 t1 token=4`. The token defaults to the current
   * one.
   */
  #report(line: Line, outcome: AttemptResult['outcome']): Command {
    const task = this.#task(wordAt(line, 1))
    const result: AttemptResult = {
      task: task.number,
      token: parseNumberOption(line.options, 'token', task.lease?.token ?? 0),
      outcome,
      status: 0,
      error: '',
      response: new Uint8Array(0),
      startedAtMs: 0,
      endedAtMs: 0,
      retryAfterMs: parseNumberOption(line.options, 'retry-after', 0),
      jitter: parseNumberOption(line.options, 'jitter', 0),
      ...(line.options.has('wait')
        ? { backoffMs: parseNumberOption(line.options, 'wait', 0) }
        : {}),
      ...(line.options.get('ages') === 'anew' ? { agesAnew: true } : {}),
      ...(line.options.get('by') === 'stop' ? { isInterrupted: true } : {}),
      ...(line.options.get('by') === 'outage' ? { isLeaseLost: true } : {}),
      ...(line.words.includes('late') ? { key: task.key } : {}),
    }
    return { type: 'CompleteAttempts', sessionId: parseSessionId(line), results: [result] }
  }
}

function parseLine(text: string): Line {
  const [verb, ...rest] = text.split(' ')
  const options = new Map<string, string>()
  for (const part of rest.filter((one) => one.includes('='))) {
    const [name, value] = part.split('=') as [string, string]
    options.set(name, value)
  }
  return { verb: verb as string, words: rest.filter((one) => !one.includes('=')), options }
}

/** Parses the option `log=<message>`. */
function parseLog({ options }: Line): AttemptOutput | undefined {
  const message = options.get('log')
  if (message === undefined) return undefined
  return { done: 0, total: 0, log: [{ number: 0, atMs: 0, level: 'INFO', message }] }
}

/** Parses a session name such as `s3` into its id. */
function parseSessionId(line: Line): number {
  return Number(wordAt(line, 0).slice(1))
}

function parseDefinition({ options }: Line, base?: TaskDefinition): TaskDefinition {
  const number = (name: string, otherwise: number): number =>
    parseNumberOption(options, name, otherwise)
  const isOnce = options.get('guarantee') === 'AT_MOST_ONCE' || base?.guarantee === 'AT_MOST_ONCE'
  return {
    fireAtMs: number('fire-at', base?.fireAtMs ?? 0),
    queue: options.get('queue') ?? base?.queue ?? 'default',
    priority: number('priority', base?.priority ?? 5),
    retry: {
      maxAttempts: number('attempts', base?.retry.maxAttempts ?? 3),
      minBackoffMs: number('backoff', base?.retry.minBackoffMs ?? 1_000),
      maxBackoffMs: number('backoff-max', base?.retry.maxBackoffMs ?? 60_000),
      multiplierPercent: number('multiplier', base?.retry.multiplierPercent ?? 200),
      jitterPercent: number('jitter-percent', base?.retry.jitterPercent ?? 0),
      maxAgeMs: number('max-age', base?.retry.maxAgeMs ?? 0),
    },
    attemptTimeoutMs: number('timeout', base?.attemptTimeoutMs ?? 30_000),
    startDeadlineMs: number('start-deadline', base?.startDeadlineMs ?? 0),
    guarantee: isOnce ? 'AT_MOST_ONCE' : 'AT_LEAST_ONCE',
    retentionMs: number('retention', base?.retentionMs ?? 60_000),
    spec: new Uint8Array(0),
    ...parseDefinitionExtra(options, base),
  }
}

/**
 * Parses the options `jitter=<ms>`, `order=<key>` and `tells=SUCCESS,DEAD_LETTER`. The last one
 * adds a single callback for all the listed events.
 */
function parseDefinitionExtra(
  options: ReadonlyMap<string, string>,
  base?: TaskDefinition,
): Pick<TaskDefinition, 'extra'> {
  const tells = options.get('tells')
  const orderingKey = options.get('order')
  if (!options.has('jitter') && (tells ?? orderingKey) === undefined) {
    return base?.extra === undefined ? {} : { extra: base.extra }
  }
  const plain = { verb: '', words: [], options: new Map() }
  const callback = (events: string): Callback => ({
    events: events.split(',') as CallbackEvent[],
    definition: parseDefinition(plain),
    includesPayload: false,
  })
  const callbacks = tells === undefined ? [] : [callback(tells)]
  const jitterMs = parseNumberOption(options, 'jitter', 0)
  return { extra: { jitterMs, callbacks, basicSpec: new Uint8Array(0), orderingKey } }
}

/** Parses the options `key=<dedupe key> window=<ms> conflict=REJECT max-wait=<ms>`. */
function parseReservation({ options }: Line): { readonly reservation?: Reservation } {
  const key = options.get('key')
  if (key === undefined) return {}
  const onConflict = (options.get('conflict') ?? 'REJECT') as Reservation['onConflict']
  const reservation = { key, windowMs: parseNumberOption(options, 'window', 0), onConflict }
  const hasWait = options.has('max-wait')
  return {
    reservation: hasWait
      ? { ...reservation, maxWaitMs: parseNumberOption(options, 'max-wait', 0) }
      : reservation,
  }
}

function describeExtra(extra: TaskExtra): string {
  const { endNote, redriveCount, attemptsBefore, snoozeCount, reservation, cause } = extra
  const told: string[] = []
  if (endNote !== '') told.push(`because: ${endNote}`)
  if (redriveCount > 0) told.push(`redriven ${redriveCount}, after ${attemptsBefore} attempts`)
  else if (attemptsBefore > 0) told.push(`${attemptsBefore} attempts not counted`)
  if (snoozeCount > 0) told.push(`snoozed ${snoozeCount}`)
  for (const { message } of extra.snoozed?.output.log ?? []) told.push(`logged ${message}`)
  if (reservation !== undefined) told.push(`holds ${reservation.key}`)
  if (cause !== undefined) {
    const { task, event } = cause
    told.push(`tells ${event} of ${task.key} as ${task.state} ${task.endReason}`)
  }
  return told.join('; ')
}

function describeOutcome(machine: Machine, command: Command, outcome: Outcome): string {
  if (!outcome.ok) {
    const by = outcome.heldBy === undefined ? '' : ` by ${outcome.heldBy}`
    return `refused ${outcome.code}${by} version=${outcome.version}`
  }
  if (command.type === 'AdvanceClock') return `clock=${machine.clockMs}`
  const parts = [outcome.repeated ? 'ok, as before' : 'ok']
  if (outcome.version > 0) parts.push(`version=${outcome.version}`)
  for (const { nominalMs, answer } of outcome.runs ?? []) parts.push(`${nominalMs} ${answer}`)
  if ((outcome.changedCount ?? 0) > 0) parts.push(`changed ${outcome.changedCount}`)
  if (outcome.existingTask !== undefined) parts.push(`as ${outcome.existingTask}`)
  if (outcome.inFlightAttempt !== undefined) parts.push(`in-flight=${outcome.inFlightAttempt}`)
  if (command.type === 'GrantLeases' && (outcome.granted ?? []).length < command.keys.length) {
    parts.push(`granted ${outcome.granted?.length ?? 0} of ${command.keys.length}`)
  }
  if ((outcome.stale ?? []).length > 0) {
    const isLate = command.type === 'CompleteAttempts' && command.results[0]?.key !== undefined
    return isLate ? 'after its lease' : 'refused, stale lease'
  }
  return parts.join(' ')
}

function describeAttempt({ attempt, token, outcome, lateSuccessAtMs }: AttemptRecord): string {
  const late = lateSuccessAtMs === undefined ? '' : `, late success at ${lateSuccessAtMs}`
  return `  attempt ${attempt} token=${token} ${outcome}${late}`
}

function describeOrigin({ origin }: TaskRecord): string[] {
  if (origin?.run === undefined) return []
  const { source, missedCount, firstMissedMs } = origin.run
  const missed = missedCount === 0 ? '' : `, stands for ${missedCount} since ${firstMissedMs}`
  return [`  ${source} of ${origin.scheduleKey} at ${origin.nominalMs}${missed}`]
}

function describeRun(origin: TaskRecord['origin']): string {
  const run = defined(origin?.run, 'what was skipped has its reason')
  const more = run.missedCount === 0 ? '' : ` and ${run.missedCount} since ${run.firstMissedMs}`
  return `${run.skipReason}${more}`
}

function describe(machine: Machine, task: TaskRecord): string {
  const state = machine.stateOf(task)
  const { lease, attemptCount } = task
  if (lease !== undefined) {
    const { sessionId, attempt, token, deadlineMs } = lease
    return `${state} by s${sessionId} attempt=${attempt} token=${token} until=${deadlineMs}`
  }
  if (task.endReason === 'SUCCEEDED') return `${state} attempts=${attemptCount}`
  if (task.state === 'SKIPPED') return `SKIPPED ${describeRun(task.origin)}`
  if (task.endReason !== 'NONE') return `${state} ${task.endReason} attempts=${attemptCount}`
  if (state === 'READY') return `READY attempts=${attemptCount}`
  return `${state} next=${task.nextAttemptAtMs} attempts=${attemptCount}`
}
