// Finds, on a shard's leader, the dead letters whose parents were run again, so that
// background/child-settler.ts can check them. Dead letters must cost no recurring work. So those of
// a namespace are read once in each leadership, and again only after a task of a rerun has ended.

import { rulesSince } from '#base/feature-levels'
import {
  ancestorsOf,
  countedStates,
  type Machine,
  type MachineEvent,
  namespaceOf,
  type TaskRecord,
} from '#machine'
import { type DeadCursor, findDeadLetters, readRelatives } from '../query/dead-letters.ts'
import type { TaskSource } from '../query/task-scan.ts'
import { hasRerunStarter, settledLimits } from './settled-letters.ts'

/** Requests and answers are sent between nodes, so their field names are fixed. */
export interface RerunChildrenRequest {
  /** Starts again from the beginning, because the caller may have lost an earlier page. */
  readonly restarts: boolean
}

export interface RerunChildrenPage {
  readonly keys: readonly string[]
  readonly hasMore: boolean
}

interface Source extends TaskSource {
  readonly written: () => Promise<void>
}

const deadAt = countedStates.indexOf('FAILED')

export class RerunChildren {
  /** The namespaces with dead letters in which no rerun has ended since their scan was queued. */
  #unchanged = new Set<string>()
  /** The namespaces that are still to be scanned, in turn, and where each scan continues. */
  readonly #cursors = new Map<string, DeadCursor | undefined>()

  note(machine: Machine, events: readonly MachineEvent[]): void {
    if (this.#unchanged.size === 0) return
    for (const { type, key } of events) {
      if (type !== 'TASK_COMPLETED' && type !== 'TASK_FAILED' && type !== 'TASK_CANCELLED') continue
      const task = machine.peekTask(key)
      if (task?.extra?.family === undefined) continue
      const line = [task, ...ancestorsOf(readRelatives(machine), task)]
      if (line.some(({ extra }) => extra?.lineage)) this.#unchanged.delete(namespaceOf(key))
    }
  }

  async readPage(source: Source, { restarts }: RerunChildrenRequest): Promise<RerunChildrenPage> {
    const { machine } = source
    if (restarts) this.#unchanged.clear()
    if (this.#cursors.size === 0 && machine.level >= rulesSince.deadLettersStay)
      this.#queueScans(machine)
    const [first] = this.#cursors
    if (first === undefined) return { keys: [], hasMore: false }
    const [namespace, from] = first
    const { pageSize } = settledLimits
    const bounds = { scanMax: pageSize, limit: pageSize, bytesMax: Infinity }
    const query = { namespace, queue: '', filter: {}, from, ...bounds }
    const { tasks, next } = await findDeadLetters(source, query, async (isFirst) => {
      if (isFirst) await source.written()
    })
    this.#cursors.delete(namespace)
    if (next !== undefined) this.#cursors.set(namespace, next)
    const keys = tasks.filter((task) => isUndecided(machine, task)).map(({ key }) => key)
    return { keys, hasMore: this.#cursors.size > 0 }
  }

  #queueScans(machine: Machine): void {
    const withDead = new Set(
      machine.counts().flatMap(({ namespace, counts }) => (counts[deadAt] ? [namespace] : [])),
    )
    for (const namespace of withDead) {
      if (!this.#unchanged.has(namespace)) this.#cursors.set(namespace, undefined)
    }
    this.#unchanged = withDead
  }
}

function isUndecided(machine: Machine, task: TaskRecord): boolean {
  const { lineage, starter } = task.extra ?? {}
  if (lineage?.settledBy !== undefined) return false
  // The copy of a child has no parent, and only names the task that started its original.
  return starter !== undefined || hasRerunStarter(machine, task)
}
