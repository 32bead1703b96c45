// Reads from a shard the records that decide whether some tasks should run again: their ancestors,
// their failed calls, and the lineages (the originals and copies) of all these. Plain tasks have
// none, and cost no read.

import type { RaftGroupId } from '#base/brand'
import { memoized } from '#engine/kernel/caches'
import {
  compareAge,
  findSuperseder,
  hasEnded,
  idOf,
  listLineage,
  listStarters,
  listStepsToRedrive,
  type Superseder,
  type TaskRecord,
} from '#machine'
import type { BulkPage } from '#engine/api/operations/operation-page'
import type { NoteCode } from '#engine/api/operations/operation-notes'
import { operationLimits } from '#engine/api/operations/operation-limits'
import type { CallContext, ServiceContext, ShardContext } from '#engine/api/request/context'
import { deadlineOf } from '#engine/api/request/shard-calls'
import { hashContent, readStartedWork, type StartedWork } from '../groups/started-tasks.ts'
import { deriveUnlinkedKey, findUnlinkedSource, listUnlinkedReruns } from './unlinked-copies.ts'

export const supersededNotes: Readonly<Record<Superseder['outcome'], NoteCode>> = {
  SUCCEEDED: 'SETTLED',
  UNFINISHED: 'COPY_UNFINISHED',
  PARTLY_DONE: 'COPY_PARTLY_DONE',
  UNSUCCESSFUL: 'NEWER_COPY',
}

const outcomeTexts: Readonly<Record<Superseder['outcome'], string>> = {
  SUCCEEDED: 'has done its work',
  UNFINISHED: 'is doing its work',
  PARTLY_DONE: 'has started children that may have done its work',
  UNSUCCESSFUL: 'is a newer try of its work, and has failed too',
}

export function describeSuperseder({ key, outcome }: Superseder): string {
  return `it was run again, and task ${idOf(key)} ${outcomeTexts[outcome]}`
}

/** Lists the keys of the called jobs that the redrive of a failed job would try again. */
export function listCallsToRedrive({ state, extra }: TaskRecord): string[] {
  const steps = state === 'FAILED' && extra?.steps ? listStepsToRedrive(extra.steps) : []
  return steps.filter(({ kind }) => kind === 'CALL').map(({ task }) => task)
}

interface Scope {
  readonly shard: RaftGroupId
  readonly deadlineMs: number
  readonly stale: boolean
  /** The ids of the operations whose copies have no lineage (unlinked-copies.ts). */
  readonly unlinkedReruns: readonly string[]
}

/** The keys under which a task's unlinked original and copies would be stored. */
interface UnlinkedKeys {
  readonly source: readonly string[]
  readonly siblings: readonly string[]
  readonly copies: readonly string[]
}

export class RelatedTasks {
  readonly #context: ShardContext
  readonly #scope: Scope
  /** The records that have been read. A key without a record maps to undefined. */
  readonly #records = new Map<string, TaskRecord | undefined>()
  /** What the finished copies of starters have started, by the key of the copy. */
  readonly #startedWork = new Map<string, StartedWork>()

  constructor(context: ShardContext, scope: Scope) {
    this.#context = context
    this.#scope = scope
  }

  static forPage(context: ShardContext, { shard, deadlineMs, request }: BulkPage): RelatedTasks {
    const unlinkedReruns = (request.details['unlinkedReruns'] ?? []) as readonly string[]
    return new RelatedTasks(context, { shard, deadlineMs, unlinkedReruns, stale: false })
  }

  static forCall(
    context: ServiceContext,
    { namespace, shard, stale = false }: { namespace: string; shard: number; stale?: boolean },
    call: CallContext,
  ): RelatedTasks {
    return new RelatedTasks(context, {
      shard: shard as RaftGroupId,
      deadlineMs: deadlineOf(context, call),
      stale,
      unlinkedReruns: listUnlinkedReruns(context.store.table, namespace),
    })
  }

  /** Reads everything that the other methods need to answer for these tasks. */
  async load(tasks: readonly TaskRecord[]): Promise<this> {
    const { shard, deadlineMs, stale } = this.#scope
    const wanted = new Set<string>()
    const add = (key: string, task: TaskRecord | undefined): void => {
      this.#records.set(key, task)
      wanted.delete(key)
      for (const other of task ? this.#listRelatedKeys(task) : []) {
        if (!this.#records.has(other)) wanted.add(other)
      }
    }
    for (const task of tasks) add(task.key, task)
    while (wanted.size > 0) {
      const keys = [...wanted].slice(0, operationLimits.pageMax)
      const read = { tasks: keys, schedules: [], stale }
      const found = await this.#context.router.call(shard, 'read', read, deadlineMs)
      for (const [at, key] of keys.entries()) add(key, found.tasks[at])
    }
    await this.#loadStartedWork(tasks)
    return this
  }

  read(key: string): TaskRecord | undefined {
    return this.#records.get(key)
  }

  /** Lists the other tasks of a task's lineage, with the unlinked ones, oldest first. */
  listOthers(task: TaskRecord): TaskRecord[] {
    const found = new Map([[task.key, task]])
    for (const one of found.values()) {
      for (const other of [...listLineage(this, one), ...this.#listUnlinked(one)]) {
        found.set(other.key, other)
      }
    }
    found.delete(task.key)
    return [...found.values()].sort(compareAge)
  }

  /** Lists the tasks whose handlers started this one or, if it is a copy, its original. */
  listStarters(task: TaskRecord): TaskRecord[] {
    const linked = [task, ...this.listOthers(task)].flatMap((one) => listStarters(this, one))
    // The task may be the copy of a child that has been deleted.
    const { key = '', number } = task.extra?.starter ?? {}
    const starter = this.read(key)
    if (starter === undefined || starter.number !== number) return linked
    return [...new Set([...linked, starter, ...this.listStarters(starter)])]
  }

  /** Finds the task that has taken over the work of this one, or of its starter (RERUN-3). */
  findSuperseder(task: TaskRecord, selectedStates?: readonly string[]): Superseder | undefined {
    const own = findSuperseder(task, this.listOthers(task), selectedStates)
    if (own !== undefined) return own
    const inherited = this.#listStarterCopies(task, selectedStates)
    return inherited.flatMap((copy) => this.#findCounterpart(task, copy) ?? [])[0]
  }

  #listStarterCopies(task: TaskRecord, selectedStates?: readonly string[]): Superseder[] {
    return this.listStarters(task).flatMap((starter) => {
      const others = this.listOthers(starter)
      // A copy that somebody made after the last copy of the starter is work of its own.
      const isLater = others.every((one) => compareAge(one, task) < 0)
      if (isLater && task.extra?.family?.link === undefined) return []
      return findSuperseder(starter, others, selectedStates) ?? []
    })
  }

  /**
   * Finds the task that does this one's work under the copy of its starter. There may be none: a
   * handler that empties an outbox starts other children each time.
   */
  #findCounterpart(task: TaskRecord, copy: Superseder): Superseder | undefined {
    if (!needsCounterpart(task, copy)) return copy
    const { byContent, isComplete = false } = this.#startedWork.get(copy.key) ?? {}
    const found = byContent?.get(hashContent(task))
    if (found === undefined)
      return isComplete ? undefined : { key: copy.key, outcome: 'PARTLY_DONE' }
    // A task that has waited works on the results of others, which its payload does not show. The
    // second steps of two customers' chains look the same, and one must not settle the other.
    if (task.extra?.family?.before !== undefined) return { key: copy.key, outcome: 'PARTLY_DONE' }
    if (found.state === 'COMPLETED') return { key: found.key, outcome: 'SUCCEEDED' }
    return { key: found.key, outcome: hasEnded(found) ? 'UNSUCCESSFUL' : 'UNFINISHED' }
  }

  async #loadStartedWork(tasks: readonly TaskRecord[]): Promise<void> {
    const { shard, deadlineMs: untilMs } = this.#scope
    const call = { untilMs, timeoutMs: operationLimits.pageTimeoutMs }
    const copies = tasks.flatMap((task) =>
      this.#listStarterCopies(task).filter((copy) => needsCounterpart(task, copy)),
    )
    for (const { key } of copies) {
      const copy = this.read(key)
      if (copy === undefined || this.#startedWork.has(key)) continue
      this.#startedWork.set(
        key,
        await readStartedWork({ context: this.#context, shard, call }, copy),
      )
    }
  }

  #listRelatedKeys(task: TaskRecord): string[] {
    const { lineage, family, starter } = task.extra ?? {}
    const { source, siblings, copies } = this.#deriveUnlinkedKeys(task)
    const parent = [family?.link?.parentKey ?? starter?.key ?? []].flat()
    const calls = listCallsToRedrive(task)
    const tries = [...(lineage?.keys ?? []), ...(lineage?.settledBy ? [lineage.settledBy] : [])]
    return [...parent, ...calls, ...tries, ...source, ...siblings, ...copies]
  }

  #listUnlinked(task: TaskRecord): TaskRecord[] {
    const { source, siblings, copies } = this.#deriveUnlinkedKeys(task)
    const read = (keys: readonly string[]): TaskRecord[] =>
      keys.flatMap((key) => this.read(key) ?? [])
    // A task that is newer than its supposed copy has only reused the original's id.
    return [
      ...read(source).filter((original) => compareAge(original, task) < 0),
      ...read(siblings),
      ...read(copies).filter((copy) => compareAge(task, copy) < 0),
    ]
  }

  readonly #deriveUnlinkedKeys = memoized((task: TaskRecord): UnlinkedKeys => {
    const { unlinkedReruns } = this.#scope
    if (unlinkedReruns.length === 0) return { source: [], siblings: [], copies: [] }
    const shardCount = this.#context.shardCount()
    const deriveCopies = (key: string): string[] =>
      unlinkedReruns.map((operationId) => deriveUnlinkedKey(key, operationId, shardCount))
    const source = [findUnlinkedSource(task, shardCount) ?? []].flat()
    return { source, siblings: source.flatMap(deriveCopies), copies: deriveCopies(task.key) }
  })
}

/** Returns whether the task's work is undone, and the starter's copy has started its children. */
function needsCounterpart({ state }: TaskRecord, { outcome }: Superseder): boolean {
  return state !== 'COMPLETED' && (outcome === 'SUCCEEDED' || outcome === 'PARTLY_DONE')
}
