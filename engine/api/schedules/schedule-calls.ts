// Helpers that read and write a schedule on its shard, and convert the results to API responses and
// errors.

import { assert } from '#base/assert'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import {
  ScheduleCache,
  type ScheduleTimes,
  type TimeSources,
} from '#engine/leader/schedules/schedule-times'
import type { ScheduleMessage } from '#engine/shard/codec/schedule-spec'
import { formatEtag } from '#engine/shard/task-output'
import {
  areRepairsInTheWay,
  isBeingBackfilled,
  limits,
  type Command,
  buildInitialTask,
  lifeOf,
  needsOutcomesToCatchUp,
  occurrenceKey,
  type Outcome,
  type RunOrigin,
  type ScheduleRecord,
  type TaskDefinition,
  type TaskRecord,
} from '#machine'
import { namePatterns } from '#proto'
import type { CallContext, ServiceContext, ShardContext } from '../request/context.ts'
import { estimateDefinitionBytes } from '../request/entry-size.ts'
import type { Methods } from '../request/methods.ts'
import {
  type Accepted,
  commandBytes,
  deadlineOf,
  isStale,
  locate,
  type Located,
  readShard,
  buildWriteRequest,
} from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import { scheduleToWire } from './schedule-output.ts'

export interface TimesContext extends ShardContext {
  readonly cache: ScheduleCache
}

export interface ScheduleContext extends ServiceContext, TimesContext {
  readonly sources: TimeSources
  /**
   * If true, a schedule submitted as COMPLETED stays completed even if it has future times.
   * ApplyResources sets this when it applies a configuration file.
   */
  readonly keepsCompleted: boolean
}

export type ScheduleMethods = Methods<'ScheduleService', ScheduleContext>

type Name = Pick<ScheduleMessage, 'namespace' | 'scheduleId'>

export interface ReadSchedule extends Located {
  readonly schedule: ScheduleRecord
  readonly clockMs: number
}

export interface WrittenSchedule extends Omit<ReadSchedule, 'schedule'> {
  readonly outcome: Outcome | undefined
  readonly schedule: ScheduleRecord | undefined
}

/** Validates a schedule's name and finds its shard. The caller must call `v.check()`. */
export function locateSchedule(context: ShardContext, v: Violations, name: Name, at = ''): Located {
  const namespace = checkNamespace(v, `${at}namespace`, name.namespace)
  if (!namePatterns.scheduleId.test(name.scheduleId)) {
    v.add(`${at}schedule_id`, 'must be 1 to 160 of [A-Za-z0-9_.:~-]')
  }
  return locate(context, namespace, name.scheduleId)
}

export async function readSchedule(
  context: ShardContext,
  request: Name & { readonly consistency?: string },
  call: CallContext,
): Promise<ReadSchedule> {
  const v = new Violations()
  const name = locateSchedule(context, v, request)
  v.check()
  const found = await tryReadSchedule(context, name, call, isStale(request))
  if (found === undefined) throw notFound(name.key)
  return found
}

export async function tryReadSchedule(
  context: ShardContext,
  name: Located,
  call: CallContext,
  stale = false,
): Promise<ReadSchedule | undefined> {
  const read = { schedules: [name.key], stale }
  const { schedules, clockMs } = await readShard(context, name.shard, read, call)
  return schedules[0] && { ...name, schedule: schedules[0], clockMs }
}

/** Reads the task of the occurrence that was scheduled for `nominalMs`. */
export async function readRun(
  context: ShardContext,
  { shard, key }: Located,
  nominalMs: number,
  call: CallContext,
): Promise<TaskRecord | undefined> {
  const tasks = [occurrenceKey(key, nominalMs)]
  const [task] = (await readShard(context, shard, { tasks }, call)).tasks
  // A caller's task can have the key of an occurrence (ID-1).
  return task?.origin === undefined ? undefined : task
}

/** Returns whether the next occurrence would wait for repaired runs (SCHEDULE-20). */
export async function wouldWaitForRepairs(
  context: ShardContext,
  { shard, key, schedule }: ReadSchedule,
  call: CallContext,
): Promise<boolean> {
  const life = lifeOf(schedule)
  if (life.policy.overlap !== 'SKIP' || life.runningCount < life.policy.concurrentRunsMax)
    return false
  const keys = life.runs.map((nominalMs) => occurrenceKey(key, nominalMs))
  const { tasks } = await readShard(context, shard, { tasks: keys }, call)
  return areRepairsInTheWay(life, (nominalMs) => tasks[life.runs.indexOf(nominalMs)])
}

/** Returns how many runs BUFFER_ALL would keep now, apart from backfilled ones (SCHEDULE-24). */
export async function readBufferMax(
  context: ShardContext,
  { shard, key, schedule }: ReadSchedule,
  call: CallContext,
): Promise<number> {
  const life = lifeOf(schedule)
  const { overlap, bufferMax } = life.policy
  if (overlap !== 'BUFFER_ALL') return bufferMax
  const keys = life.runs.map((nominalMs) => occurrenceKey(key, nominalMs))
  const { tasks } = await readShard(context, shard, { tasks: keys }, call)
  const readRun = (nominalMs: number) => tasks[life.runs.indexOf(nominalMs)]
  return isBeingBackfilled(life, readRun) ? limits.bufferedRunsMax : bufferMax
}

/** Returns whether the leader narrows the schedule's catch-up for lack of outcomes (OUTCOME-8). */
export async function readLacksOutcomes(
  context: ShardContext,
  { shard, key, schedule }: ReadSchedule,
  call: CallContext,
): Promise<boolean> {
  if (!needsOutcomesToCatchUp(lifeOf(schedule))) return false
  return (await readShard(context, shard, { outcomesOf: key }, call)).remembered === undefined
}

export async function writeSchedule(
  context: ShardContext,
  name: Located,
  command: Command,
  call: CallContext,
): Promise<WrittenSchedule> {
  const write = {
    ...buildWriteRequest([command], estimateCommandBytes(command)),
    returnSchedules: [name.key],
  }
  const answer = await context.router.call(name.shard, 'write', write, deadlineOf(context, call))
  const { outcomes, schedules, clockMs } = answer
  return { ...name, outcome: outcomes[0], schedule: schedules[0], clockMs }
}

/** Estimates the size of a command in the Raft log. */
export function estimateCommandBytes(command: Command): number {
  const runBytes = 24
  if (command.type === 'StepSchedule') return commandBytes + command.step.items.length * runBytes
  if (command.type === 'TriggerSchedule') {
    return commandBytes + (command.definition?.spec.length ?? 0) + command.runs.length * runBytes
  }
  if (command.type !== 'DefineSchedule') return commandBytes
  const specBytes =
    command.spec.length + estimateDefinitionBytes(command.template) + command.skippedSpec.length
  return 512 + specBytes + (command.step?.items.length ?? 0) * runBytes
}

/**
 * Returns the schedule's compiled times, or undefined if this node cannot evaluate them.
 * ExplainSchedule reports the reason to users.
 */
export function tryCompileTimes(
  { cache }: TimesContext,
  of: ScheduleRecord,
): ScheduleTimes | undefined {
  try {
    return cache.timesOf(of)
  } catch {
    return undefined
  }
}

/** Builds the Schedule message, which requires reading the state of the schedule's newest task. */
export async function buildScheduleReply(
  context: ScheduleContext,
  read: ReadSchedule,
  full: boolean,
  call: CallContext,
): Promise<Output<'Schedule'>> {
  const { schedule } = read
  const { lastTaskMs } = lifeOf(schedule)
  const lastTask = lastTaskMs === 0 ? undefined : await readRun(context, read, lastTaskMs, call)
  return scheduleToWire(schedule, {
    ...read,
    full,
    times: tryCompileTimes(context, schedule),
    lastTask,
    isPortable: call.isApplied,
  })
}

/** Returns the schedule after a write. Throws if the write was refused or the schedule is gone. */
export function requireWrittenSchedule(
  written: WrittenSchedule,
): ReadSchedule & { readonly outcome: Accepted } {
  const outcome = requireAccepted(written)
  if (written.schedule === undefined) throw notFound(written.key)
  return { ...written, schedule: written.schedule, outcome }
}

/** Returns the outcome of a successful write, or throws the API error for a refused write. */
export function requireAccepted({ outcome, key }: WrittenSchedule): Accepted {
  if (outcome === undefined) throw new SchedulerError('INTERNAL', 'the shard gave no outcome')
  if (outcome.ok) return outcome
  const { code, version } = outcome
  if (code === 'SCHEDULE_NOT_FOUND') throw notFound(key)
  assert(code !== 'ID_RESERVED', 'only the creation of a task is refused for its id')
  const etag = formatEtag(version)
  const messages: Readonly<Partial<Record<ErrorCode, string>>> = {
    SCHEDULE_EXISTS: 'exists already; update it, or choose another schedule_id',
    VERSION_MISMATCH: `was changed meanwhile: its etag is ${etag} now; read it and try again`,
    STALE_OCCURRENCE: 'had an occurrence at this very moment; try again',
  }
  const metadata = { schedule: key, ...(version === 0 ? {} : { etag }) }
  throw new SchedulerError(code, `schedule ${key} ${messages[code] ?? code}`, { metadata })
}

export function notFound(key: string): SchedulerError {
  return new SchedulerError('SCHEDULE_NOT_FOUND', `there is no schedule ${key}`, {
    metadata: { schedule: key },
  })
}

/** Builds an unsaved, pending task record for an occurrence that has no stored task. */
export function buildOccurrenceTask(
  { key, number, updatedAtMs }: ScheduleRecord,
  nominalMs: number,
  definition: TaskDefinition,
  source: Omit<RunOrigin, 'scheduleNumber' | 'times'>,
): TaskRecord {
  const origin = { scheduleKey: key, nominalMs, run: { ...source, scheduleNumber: number } }
  const task = { key: occurrenceKey(key, nominalMs), definition, requests: [], origin }
  return buildInitialTask(task, { number: 0, atMs: updatedAtMs })
}
