// The schedule commands of the scenario language in testdata/. This file parses them and describes
// a schedule's state as text. scenario-player.ts runs them.

import { assert, defined } from '#base/assert'
import type { Command, StepItem } from '../command.ts'
import type { Machine } from '../machine.ts'
import {
  type RunSource,
  type SkipReason,
  skipReasons,
  type TaskDefinition,
} from '../records/records.ts'
import {
  lifeOf,
  type OverlapPolicy,
  type ScheduleCallback,
  type SchedulePolicy,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import { scheduleDueMs } from '../tasks/task-rules.ts'

/** A parsed line: its verb, its positional words, and its `name=value` options. */
export interface Line {
  readonly verb: string
  readonly words: readonly string[]
  readonly options: ReadonlyMap<string, string>
}

export function wordAt(line: Line, at: number): string {
  return defined(line.words[at], `word ${at} of ${line.verb}`)
}

export function parseNumberOption(
  options: ReadonlyMap<string, string>,
  name: string,
  otherwise: number,
): number {
  const text = options.get(name)
  return text === undefined ? otherwise : Number(text)
}

function parseExpectedNumber({ options }: Line): { readonly expectedNumber?: number } {
  return options.has('number') ? { expectedNumber: parseNumberOption(options, 'number', 0) } : {}
}

type Verb = (line: Line, machine: Machine, template: TaskDefinition) => Command

export const scheduleVerbs: Readonly<Record<string, Verb>> = {
  define: (line, machine, template) => {
    const schedule = machine.readSchedule(wordAt(line, 0))
    const reason = line.options.get('pause')
    const before = schedule === undefined ? undefined : lifeOf(schedule).policy
    return {
      type: 'DefineSchedule',
      key: wordAt(line, 0),
      expectedVersion: parseNumberOption(line.options, 'version', 0),
      spec: new Uint8Array(0),
      template: schedule !== undefined && line.options.size < 3 ? schedule.template : template,
      skippedSpec: new Uint8Array(0),
      policy: parsePolicy(line, template, before),
      settledMs: parseNumberOption(line.options, 'settled', 0),
      nextNominalMs: parseNumberOption(line.options, 'next', 0),
      awaitsEnd: line.words.includes('awaits-end'),
      ...(reason === undefined ? {} : { pause: { reason, by: 'somebody' } }),
      ...(line.words.some(isItem) ? { step: parseStep(line, machine) } : {}),
      updatesRuns: line.words.includes('runs-too'),
      ...parseExpectedNumber(line),
      requestHash: parseNumberOption(line.options, 'request', 0),
    }
  },
  step: (line, machine) => ({
    type: 'StepSchedule',
    key: wordAt(line, 0),
    step: parseStep(line, machine),
  }),
  pause: (line) => ({
    type: 'PauseSchedule',
    key: wordAt(line, 0),
    expectedVersion: parseNumberOption(line.options, 'version', 0),
    reason: line.options.get('reason') ?? '',
    by: 'somebody',
    untilMs: parseNumberOption(line.options, 'until', 0),
    requestHash: parseNumberOption(line.options, 'request', 0),
  }),
  resume: (line) => ({
    type: 'ResumeSchedule',
    key: wordAt(line, 0),
    expectedVersion: parseNumberOption(line.options, 'version', 0),
    atMs: parseNumberOption(line.options, 'at', 0),
    catchUp: line.words.includes('catch-up'),
    isManual: !line.words.includes('by-itself'),
    requestHash: parseNumberOption(line.options, 'request', 0),
  }),
  /** Requests manual runs at the listed times, for example `trigger nightly 2000 3000 exact`. */
  trigger: (line, _, template) => ({
    type: 'TriggerSchedule',
    key: wordAt(line, 0),
    expectedVersion: parseNumberOption(line.options, 'version', 0),
    source: line.words.includes('backfill') ? 'BACKFILL' : 'MANUAL',
    runs: line.words
      .filter((one) => /^\d+$/.test(one))
      .map((one) => ({ nominalMs: Number(one), fireAtMs: Number(one) })),
    isExact: line.words.includes('exact'),
    ...(line.options.has('overlap') ? { overlap: parseOverlap(line) } : {}),
    ...(line.options.has('priority') ? { definition: template } : {}),
    requestHash: parseNumberOption(line.options, 'request', 0),
  }),
  remove: (line) => ({
    type: 'RemoveSchedule',
    key: wordAt(line, 0),
    expectedVersion: parseNumberOption(line.options, 'version', 0),
    cancelsRuns: line.words.includes('cancel'),
    ...parseExpectedNumber(line),
    requestHash: parseNumberOption(line.options, 'request', 0),
    memoryMs: parseNumberOption(line.options, 'memory', 60_000),
    ...(line.options.has('creation')
      ? { creationMemoryMs: parseNumberOption(line.options, 'creation', 0) }
      : {}),
  }),
}

function parsePolicy(
  line: Line,
  template: TaskDefinition,
  before: SchedulePolicy | undefined,
): SchedulePolicy {
  const number = (name: string, otherwise: number): number =>
    parseNumberOption(line.options, name, otherwise)
  const deleteAfter = number('delete-after', before?.deleteAfterMs ?? -1)
  const tells = number('tells', 0)
  const callback: ScheduleCallback = {
    events: ['CONSECUTIVE_FAILURES', 'RECOVERY'],
    definition: template,
    includesPayload: false,
    failures: tells,
  }
  return {
    overlap: line.options.has('overlap') ? parseOverlap(line) : (before?.overlap ?? 'SKIP'),
    concurrentRunsMax: number('max', before?.concurrentRunsMax ?? 1),
    bufferMax: number('buffer', before?.bufferMax ?? 1_000),
    catchup: (line.options.get('catchup') ?? before?.catchup ?? 'ONCE') as 'ONCE',
    catchupWindowMs: 86_400_000,
    catchupRunsMax: 100,
    graceMs: 60_000,
    runsMax: number('runs-max', before?.runsMax ?? 0),
    pauseAfterFailures: number('pause-after', before?.pauseAfterFailures ?? 0),
    resumeAfterMs: number('resume-after', before?.resumeAfterMs ?? 0),
    deleteAfterMs: deleteAfter === -1 ? undefined : deleteAfter,
    followsRuns: line.words.includes('follows') || before?.followsRuns === true,
    callbacks: tells === 0 ? (before?.callbacks ?? []) : [callback],
  }
}

function parseOverlap(line: Line): OverlapPolicy {
  return line.options.get('overlap') as OverlapPolicy
}

function isItem(text: string): boolean {
  return text.startsWith('run:') || text.startsWith('skip:') || text.startsWith('missed:')
}

/**
 * Parses an item such as `run:2000:CATCHUP` or `skip:1000-3000:3:PAUSED`. `missed:` has the same
 * form as `skip:`, and also counts the occurrences as missed.
 */
function parseStepItem(text: string): StepItem {
  const [kind, when = '', more = '', reason = ''] = text.split(':')
  if (kind === 'run') {
    const [nominal, fireAt = nominal] = when.split('+')
    const source = (more === '' ? 'SCHEDULE' : more) as RunSource
    return { type: 'run', nominalMs: Number(nominal), fireAtMs: Number(fireAt), source }
  }
  const [first = '', last = first] = when.split('-')
  const count = Number(more)
  const span = { firstMs: Number(first), lastMs: Number(last), count }
  assert(
    skipReasons.some((known) => known === reason),
    'a known reason',
    () => reason,
  )
  return { type: 'skip', ...span, reason: reason as SkipReason, isMissed: kind === 'missed' }
}

/**
 * Parses a step. Its preconditions default to the schedule's current state, as if an up-to-date
 * leader had proposed it.
 */
function parseStep(
  line: Line,
  machine: Machine,
): Extract<Command, { type: 'StepSchedule' }>['step'] {
  const schedule = machine.readSchedule(wordAt(line, 0))
  const life = schedule === undefined ? undefined : lifeOf(schedule)
  const items = line.words.filter(isItem).map(parseStepItem)
  const last = items.at(-1)
  const lastMs = last?.type === 'run' ? last.nominalMs : (last?.lastMs ?? life?.settledMs ?? 0)
  return {
    expectedVersion: parseNumberOption(line.options, 'of', schedule?.version ?? 1),
    expectedNextMs: parseNumberOption(line.options, 'due', schedule?.nextNominalMs ?? 0),
    expectedEndMs: parseNumberOption(line.options, 'end', life?.lastEndMs ?? 0),
    items,
    settledMs: parseNumberOption(line.options, 'settled', lastMs),
    nextNominalMs: parseNumberOption(line.options, 'next', 0),
    awaitsEnd: line.words.includes('awaits-end'),
    lookAtMs: parseNumberOption(line.options, 'look-at', 0),
    backlog: undefined,
  }
}

export function describeSchedule(schedule: ScheduleRecord): string[] {
  const { paused, nextNominalMs, version } = schedule
  const life = lifeOf(schedule)
  const { counts, pause, buffer } = life
  const state = life.isExhausted ? 'COMPLETED' : paused ? 'PAUSED' : 'ACTIVE'
  const skipped = skipReasons
    .map((reason, at) => `${reason}=${counts.skipped[at] ?? 0}`)
    .filter((told) => !told.endsWith('=0'))
  const parts = [
    `${state} version=${version} next=${nextNominalMs} due=${scheduleDueMs(schedule)}`,
    `runs=${counts.runs} running=${life.runningCount} [${life.runs.join(' ')}]`,
    `completed=${counts.completed} failed=${counts.failed} cancelled=${counts.cancelled}`,
    `missed=${counts.missed} failures=${life.failuresInRow}`,
  ]
  const told = [parts.join(' ')]
  if (skipped.length > 0) told.push(`  skipped ${skipped.join(' ')}`)
  for (const run of buffer) told.push(`  waits ${run.nominalMs} ${run.source}`)
  if (pause !== undefined) {
    const { reason, by, atMs, untilMs } = pause
    told.push(`  paused by ${by} at=${atMs} until=${untilMs}: ${reason}`)
  }
  for (const { fromMs, untilMs } of life.pauses) told.push(`  was paused ${fromMs}-${untilMs}`)
  if (life.endedAtMs > 0) told.push(`  ended at=${life.endedAtMs}`)
  return told
}
