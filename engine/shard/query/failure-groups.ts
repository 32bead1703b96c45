// Groups a shard's failed, retrying and expired tasks by receiver and error. It reads a bounded
// number of tasks, newest first. The tasks of a group share a symptom (target, kind of failure and
// status), and optionally a cause (URL path and error text without ids).
//   FAILURE-1. Tasks are grouped by values that a filter can ask for, so a filter selects exactly
//       one group, and retrying a group touches no other.

import { dueAtMs, idOf, keyPrefix, type TaskRecord } from '#machine'
import { decodeSpec } from '../codec/task-spec.ts'
import { indexTermOf } from '../index-terms.ts'
import { lastFailure, lastFailureKind } from '../task-view.ts'
import { type DeadCursor, findDeadLetters, isSettled } from './dead-letters.ts'
import {
  type Cause,
  classifyCause,
  findErrorText,
  formatResponseText,
  type Symptom,
  formatSymptom,
  classifySymptom,
} from './failure-cause.ts'
import { createTaskMatcher, type TaskFilter } from './task-filter.ts'
import type { TaskSource } from './task-scan.ts'
import type { WaitForFlush } from './task-search.ts'
import { readEntriesBefore, numberCeiling } from './term-entries.ts'
import { ReadBudget } from '../read-budget.ts'
import { loadEntries } from '../loaded-pages.ts'

/** The maximum number of groups in one answer. The smallest groups are left out. */
export const failureGroupsMax = 200
/** The number of causes that are listed for one symptom. All others are merged into one group. */
export const causesPerSymptomMax = 10
/** The length at which a group's sample response is truncated. */
const responseCharsMax = 300
/** The number of records that are read in one turn of the event loop. */
const readSizeMax = 250

/** This query and its answer are sent between nodes. */
export interface FailureQuery {
  readonly namespace: string
  /** The tasks to include. The filter's `endTime` does not apply to retrying tasks. */
  readonly filter: TaskFilter
  /** The maximum number of tasks to read in each state. */
  readonly scanMax: number
  /** Splits the groups by cause, and counts expired tasks too. */
  readonly byCause?: boolean
  /**
   * The causes to list, as `groupName` formats them. By default, this shard's largest are listed.
   */
  readonly listed?: readonly string[]
}

export interface FailureGroup extends Symptom {
  /** The group's cause. If absent, the group covers all causes that are not listed separately. */
  readonly cause?: Cause | undefined
  /** The number of dead letters, or of expired tasks if `kind` is EXPIRED. */
  readonly deadCount: number
  readonly retryingCount: number
  /** How many of the retrying tasks are due. */
  readonly readyCount?: number
  /** How many of the dead letters failed through other tasks. */
  readonly dependentCount?: number
  /** How many of the dead letters a rerun has settled. */
  readonly settledCount?: number
  /** When the first task began to fail in this way. `lastMs` is the time of the newest failure. */
  readonly firstMs: number
  readonly lastMs: number
  /** When the newest dead letter ended, or 0 if there is none. */
  readonly lastDeadMs: number
  /** The URL without its query if all the tasks share it, and otherwise ''. */
  readonly url: string
  /** The error of the task that failed last. The next two fields describe the same task. */
  readonly lastError: string
  readonly lastResponse?: string
  readonly lastTaskId: string
}

export interface FailureGroups {
  readonly groups: readonly FailureGroup[]
  /** Reading stopped at a bound, so there may be more tasks and more groups. */
  readonly lowerBound: boolean
}

export async function groupFailures(
  source: TaskSource,
  query: FailureQuery,
  written: WaitForFlush,
): Promise<FailureGroups> {
  const { byCause = false } = query
  const groups = new Map<string, FailureGroup>()
  const add = (task: TaskRecord): void => {
    const group = buildSingleTaskGroup(task, byCause)
    const readyCount = source.machine.stateOf(task) === 'READY' ? 1 : 0
    const settledCount = task.state === 'FAILED' && isSettled(source.machine, task) ? 1 : 0
    if (group !== undefined) addGroup(groups, { ...group, readyCount, settledCount })
  }
  const areWhole = [
    await visitDead(source, query, written, add),
    await visitState(source, query, 'RETRYING', add),
    !byCause || (await visitState(source, query, 'EXPIRED', add)),
  ]
  return limitGroups([...groups.values()], areWhole.includes(false), query.listed)
}

/** Joins the answers of several shards. */
export function joinFailures(parts: readonly FailureGroups[]): FailureGroups {
  const groups = new Map<string, FailureGroup>()
  for (const group of parts.flatMap((part) => part.groups)) addGroup(groups, group)
  const isCut = parts.some((part) => part.lowerBound)
  return limitGroups([...groups.values()], isCut)
}

export function groupName(group: FailureGroup): string {
  return `${group.cause?.hash ?? ''} ${formatSymptom(group)}`
}

/** Visits the matching dead letters. Returns false if it stopped at a limit. */
async function visitDead(
  source: TaskSource,
  { namespace, filter, scanMax }: FailureQuery,
  written: WaitForFlush,
  visit: (task: TaskRecord) => void,
): Promise<boolean> {
  const queue = filter.queues?.length === 1 ? (filter.queues[0] ?? '') : ''
  const size = Math.min(scanMax, readSizeMax)
  const query = { namespace, queue, filter, scanMax: size, limit: size, bytesMax: Infinity }
  const budget = new ReadBudget()
  let from: DeadCursor | undefined
  for (let scanned = 0; scanned < scanMax && !budget.isSpent; scanned += size) {
    const { tasks, next } = await findDeadLetters(source, { ...query, from }, written)
    for (const task of tasks) visit(budget.charge(task))
    if (next === undefined) return true
    from = next
  }
  return false
}

/** Visits the matching tasks in one state. Returns false if it stopped at a limit. */
async function visitState(
  source: TaskSource,
  { namespace, filter, scanMax }: FailureQuery,
  state: 'RETRYING' | 'EXPIRED',
  visit: (task: TaskRecord) => void,
): Promise<boolean> {
  const { machine } = source
  const { endTime: _, ...others } = filter
  const matches = createTaskMatcher(state === 'RETRYING' ? others : filter, machine)
  const term = indexTermOf.state(namespace, state)
  const limit = Math.min(scanMax, readSizeMax)
  const budget = new ReadBudget()
  let before = numberCeiling
  for (let scanned = 0; scanned < scanMax; scanned += limit) {
    const entries = await readEntriesBefore(source, term, { before, limit })
    await loadEntries(source, entries)
    for (const { key, number } of entries) {
      if (budget.isSpent) return false
      before = number
      const task = key.startsWith(keyPrefix(namespace)) ? machine.readTask(key) : undefined
      budget.charge(task)
      if (task?.number !== number || task.state !== state) continue
      if (matches(task, { state: machine.stateOf(task), nowMs: machine.clockMs })) visit(task)
    }
    if (entries.length < limit) return true
  }
  return false
}

/**
 * Builds a group for a single task, or returns undefined if the task is retrying without a failure.
 */
function buildSingleTaskGroup(task: TaskRecord, byCause: boolean): FailureGroup | undefined {
  const spec = decodeSpec(task.definition.spec)
  const symptom = classifySymptom(task, spec)
  if (symptom === undefined) return undefined
  const last = symptom.kind === 'EXPIRED' ? undefined : lastFailure(task)
  const hasEnded = task.state !== 'RETRYING'
  const atMs = hasEnded ? task.endedAtMs : (last?.endedAtMs ?? task.updatedAtMs)
  return {
    ...symptom,
    cause: byCause ? classifyCause(task, spec, symptom) : undefined,
    deadCount: hasEnded ? 1 : 0,
    retryingCount: hasEnded ? 0 : 1,
    dependentCount: task.endReason === 'DEPENDENCY_FAILED' ? 1 : 0,
    firstMs: last === undefined ? atMs : Math.min(atMs, failingSinceMs(task)),
    lastMs: atMs,
    lastDeadMs: hasEnded ? atMs : 0,
    url: spec.target.webhook?.url.split(/[?#]/, 1)[0] ?? '',
    lastError: findErrorText(task),
    lastResponse: byCause ? formatResponseText(last).slice(0, responseCharsMax) : '',
    lastTaskId: idOf(task.key),
  }
}

/**
 * Returns when the current series of similar failures began, including attempts before a redrive.
 */
function failingSinceMs({ attempts, definition }: TaskRecord): number {
  const failures = attempts.map((attempt) => {
    const kind = lastFailureKind({ attempts: [attempt] })
    return kind && `${kind} ${attempt.status}`
  })
  const at = failures.findLastIndex((one) => one !== undefined && one !== failures.at(-1)) + 1
  const first = attempts[failures.indexOf(failures.at(-1), at)]
  if (first === undefined) return Infinity
  // A record keeps only its last attempts. If the series may reach further back, use the due time.
  const isCut = at === 0 && (attempts[0]?.attempt ?? 1) > 1
  return isCut ? Math.min(first.endedAtMs, dueAtMs(definition)) : first.endedAtMs
}

function addGroup(groups: Map<string, FailureGroup>, group: FailureGroup): void {
  const name = groupName(group)
  const known = groups.get(name)
  groups.set(name, known === undefined ? group : mergeGroups(known, group))
}

function mergeGroups(a: FailureGroup, b: FailureGroup): FailureGroup {
  return {
    ...(a.lastMs >= b.lastMs ? a : b),
    deadCount: a.deadCount + b.deadCount,
    retryingCount: a.retryingCount + b.retryingCount,
    readyCount: (a.readyCount ?? 0) + (b.readyCount ?? 0),
    dependentCount: (a.dependentCount ?? 0) + (b.dependentCount ?? 0),
    settledCount: (a.settledCount ?? 0) + (b.settledCount ?? 0),
    firstMs: Math.min(a.firstMs, b.firstMs),
    lastDeadMs: Math.max(a.lastDeadMs, b.lastDeadMs),
    url: a.url === b.url ? a.url : '',
  }
}

/**
 * Merges the unlisted causes of each symptom, and keeps the largest groups. Error messages that
 * differ for every task would otherwise crowd out the failures of other receivers.
 */
function limitGroups(
  all: readonly FailureGroup[],
  isCut: boolean,
  listed: readonly string[] = findLargestCauses(all),
): FailureGroups {
  const names = new Set(listed)
  const groups = new Map<string, FailureGroup>()
  for (const group of all) {
    addGroup(groups, names.has(groupName(group)) ? group : { ...group, cause: undefined })
  }
  const sorted = [...groups.values()].sort(largestFirst)
  const lowerBound = isCut || sorted.length > failureGroupsMax
  return { groups: sorted.slice(0, failureGroupsMax), lowerBound }
}

function findLargestCauses(all: readonly FailureGroup[]): string[] {
  const causes = all.filter(({ cause }) => cause !== undefined).sort(largestFirst)
  return [...Map.groupBy(causes, formatSymptom).values()].flatMap((ofSymptom) =>
    ofSymptom.slice(0, causesPerSymptomMax).map(groupName),
  )
}

function largestFirst(a: FailureGroup, b: FailureGroup): number {
  const sizeOf = (group: FailureGroup): number => group.deadCount + group.retryingCount
  return sizeOf(b) - sizeOf(a) || b.lastMs - a.lastMs
}
