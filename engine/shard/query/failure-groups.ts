// Groups a shard's dead letters, retrying and expired tasks by receiver and error, newest first and
// up to a bound.
//   FAILURE-1. Tasks are grouped by values that a filter can ask for, so a filter selects exactly
//       one group, and retrying a group touches no other.

import { dueAtMs, idOf, keyPrefix, type TaskRecord } from '#machine'
import { decodeSpec } from '../codec/task-spec.ts'
import { indexTermOf } from '../index-terms.ts'
import { lastFailure, lastFailureKind } from '../task-view.ts'
import { type DeadCursor, findDeadLetters } from './dead-letters.ts'
import {
  type Cause,
  causeOf,
  errorOf,
  responseOf,
  type Symptom,
  symptomName,
  symptomOf,
} from './failure-cause.ts'
import { matcherOf, type TaskFilter } from './task-filter.ts'
import type { TaskSource } from './task-scan.ts'
import type { Written } from './task-search.ts'
import { entriesBefore, numberCeiling } from './term-entries.ts'

/** Groups in one answer; the smallest are left out. */
export const failureGroupsMax = 200
/** Causes that are listed for one symptom; the others form one group. */
export const causesPerSymptomMax = 10
/** Characters of a response that a group shows. */
const responseCharsMax = 300
/** Records that are read in one turn of the event loop. */
const readSizeMax = 250

/** Sent between nodes, like the answer. */
export interface FailureQuery {
  readonly namespace: string
  /** Its `endTime` does not apply to retrying tasks. */
  readonly filter: TaskFilter
  /** Tasks of each state that are read at most. */
  readonly scanMax: number
  /** Splits the groups by cause, and counts expired tasks too. */
  readonly byCause?: boolean
  /** The `groupName`s of the causes to list. Absent: the largest of this shard. */
  readonly listed?: readonly string[]
}

export interface FailureGroup extends Symptom {
  /** Absent: any, or by cause all that are not listed. */
  readonly cause?: Cause | undefined
  /** Dead letters, or expired tasks if that is the kind. */
  readonly deadCount: number
  readonly retryingCount: number
  /** Of those, the ones that are due. Version 0.5.0 does not send it. */
  readonly readyCount?: number
  /** When the first task began to fail in this way, and the newest failure. */
  readonly firstMs: number
  readonly lastMs: number
  /** When the newest dead letter ended; 0: there is none. */
  readonly lastDeadMs: number
  /** The URL without its query, if all have the same; otherwise ''. */
  readonly url: string
  /** Of the task that failed last. */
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
  written: Written,
): Promise<FailureGroups> {
  const { byCause = false } = query
  const groups = new Map<string, FailureGroup>()
  const add = (task: TaskRecord): void => {
    const group = groupOf(task, byCause)
    const readyCount = source.machine.stateOf(task) === 'READY' ? 1 : 0
    if (group !== undefined) addGroup(groups, { ...group, readyCount })
  }
  const areWhole = [
    await visitDead(source, query, written, add),
    await visitState(source, query, 'RETRYING', add),
    !byCause || (await visitState(source, query, 'EXPIRED', add)),
  ]
  return bounded([...groups.values()], areWhole.includes(false), query.listed)
}

/** Joins the answers of several shards. */
export function joinFailures(parts: readonly FailureGroups[]): FailureGroups {
  const groups = new Map<string, FailureGroup>()
  for (const group of parts.flatMap((part) => part.groups)) addGroup(groups, group)
  const isCut = parts.some((part) => part.lowerBound)
  return bounded([...groups.values()], isCut)
}

export function groupName(group: FailureGroup): string {
  return `${group.cause?.hash ?? ''} ${symptomName(group)}`
}

/** True: it has visited all of them. */
async function visitDead(
  source: TaskSource,
  { namespace, filter, scanMax }: FailureQuery,
  written: Written,
  visit: (task: TaskRecord) => void,
): Promise<boolean> {
  const queue = filter.queues?.length === 1 ? (filter.queues[0] ?? '') : ''
  const size = Math.min(scanMax, readSizeMax)
  const query = { namespace, queue, filter, scanMax: size, limit: size, bytesMax: Infinity }
  let from: DeadCursor | undefined
  for (let scanned = 0; scanned < scanMax; scanned += size) {
    const { tasks, next } = await findDeadLetters(source, { ...query, from }, written)
    for (const task of tasks) visit(task)
    if (next === undefined) return true
    from = next
  }
  return false
}

/** True: it has visited all of them. */
async function visitState(
  source: TaskSource,
  { namespace, filter, scanMax }: FailureQuery,
  state: 'RETRYING' | 'EXPIRED',
  visit: (task: TaskRecord) => void,
): Promise<boolean> {
  const { machine } = source
  const { endTime: _, ...others } = filter
  const matches = matcherOf(state === 'RETRYING' ? others : filter, machine)
  const term = indexTermOf.state(namespace, state)
  const limit = Math.min(scanMax, readSizeMax)
  let before = numberCeiling
  for (let scanned = 0; scanned < scanMax; scanned += limit) {
    const entries = await entriesBefore(source, term, { before, limit })
    for (const { key, number } of entries) {
      before = number
      const task = key.startsWith(keyPrefix(namespace)) ? machine.readTask(key) : undefined
      if (task?.number !== number || task.state !== state) continue
      if (matches(task, { state: machine.stateOf(task), nowMs: machine.clockMs })) visit(task)
    }
    if (entries.length < limit) return true
  }
  return false
}

/** A group of one; undefined: the task waits again without having failed. */
function groupOf(task: TaskRecord, byCause: boolean): FailureGroup | undefined {
  const spec = decodeSpec(task.definition.spec)
  const symptom = symptomOf(task, spec)
  if (symptom === undefined) return undefined
  const last = symptom.kind === 'EXPIRED' ? undefined : lastFailure(task)
  const hasEnded = task.state !== 'RETRYING'
  const atMs = hasEnded ? task.endedAtMs : (last?.endedAtMs ?? task.updatedAtMs)
  return {
    ...symptom,
    cause: byCause ? causeOf(task, spec, symptom) : undefined,
    deadCount: hasEnded ? 1 : 0,
    retryingCount: hasEnded ? 0 : 1,
    firstMs: last === undefined ? atMs : Math.min(atMs, failingSinceMs(task)),
    lastMs: atMs,
    lastDeadMs: hasEnded ? atMs : 0,
    url: spec.target.webhook?.url.split(/[?#]/, 1)[0] ?? '',
    lastError: errorOf(task),
    lastResponse: byCause ? responseOf(last).slice(0, responseCharsMax) : '',
    lastTaskId: idOf(task.key),
  }
}

/** The first of the attempts in a row that failed like the last one, redrives included. */
function failingSinceMs({ attempts, definition }: TaskRecord): number {
  const failures = attempts.map((attempt) => {
    const kind = lastFailureKind({ attempts: [attempt] })
    return kind && `${kind} ${attempt.status}`
  })
  const at = failures.findLastIndex((one) => one !== undefined && one !== failures.at(-1)) + 1
  const first = attempts[failures.indexOf(failures.at(-1), at)]
  if (first === undefined) return Infinity
  // A record keeps only the last attempts. Those before them began when the task was due.
  const isCut = at === 0 && (attempts[0]?.attempt ?? 1) > 1
  return isCut ? Math.min(first.endedAtMs, dueAtMs(definition)) : first.endedAtMs
}

function addGroup(groups: Map<string, FailureGroup>, group: FailureGroup): void {
  const name = groupName(group)
  const known = groups.get(name)
  groups.set(name, known === undefined ? group : joined(known, group))
}

function joined(a: FailureGroup, b: FailureGroup): FailureGroup {
  return {
    ...(a.lastMs >= b.lastMs ? a : b),
    deadCount: a.deadCount + b.deadCount,
    retryingCount: a.retryingCount + b.retryingCount,
    readyCount: (a.readyCount ?? 0) + (b.readyCount ?? 0),
    firstMs: Math.min(a.firstMs, b.firstMs),
    lastDeadMs: Math.max(a.lastDeadMs, b.lastDeadMs),
    url: a.url === b.url ? a.url : '',
  }
}

/** Messages that differ for every task must not crowd out the failures of other receivers. */
function bounded(
  all: readonly FailureGroup[],
  isCut: boolean,
  listed: readonly string[] = largestCauses(all),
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

function largestCauses(all: readonly FailureGroup[]): string[] {
  const causes = all.filter(({ cause }) => cause !== undefined).sort(largestFirst)
  return [...Map.groupBy(causes, symptomName).values()].flatMap((ofSymptom) =>
    ofSymptom.slice(0, causesPerSymptomMax).map(groupName),
  )
}

function largestFirst(a: FailureGroup, b: FailureGroup): number {
  const sizeOf = (group: FailureGroup): number => group.deadCount + group.retryingCount
  return sizeOf(b) - sizeOf(a) || b.lastMs - a.lastMs
}
