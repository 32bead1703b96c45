// Carries out BulkRerunTasks page by page. rerun-selection.ts decides which tasks run again, and
// rerun-command.ts how.
//   RERUN-1. An operation copies a task at most once, however often a page is repeated. The copy's
//       id is derived from the operation and the original, and its shard remembers the creation
//       even after the copy has run and been removed.

import { pause } from '#base/clock'
import type { BegunPage } from '#engine/catalog/operation-record'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { hasReceivedSignals, type RefusalCode, type TaskRecord } from '#machine'
import { buildFailure, stepThroughShards } from '../runner/bulk-step.ts'
import type { BulkPage, Listed, OperationStep } from '#engine/api/operations/operation-page'
import { addNote } from '#engine/api/operations/operation-notes'
import type { ServiceContext } from '#engine/api/request/context'
import { toGroupError } from '#engine/api/request/group-refusals'
import { buildWriteRequest } from '#engine/api/request/shard-calls'
import { isFirstPass, listInOrder, waitersLast } from '#engine/api/tasks/groups/family-order'
import { readPolicyChange } from '#engine/api/tasks/input/policy-change'
import { RelatedTasks } from '#engine/api/tasks/reads/related-tasks'
import { listRedriveNotes } from '#engine/api/tasks/reads/step-repairs'
import {
  admitCopies,
  buildRerunCommand,
  chooseCopyKey,
  type Rerun,
  type RerunCommand,
  wasRedrivenBy,
} from './rerun-command.ts'
import { type Decision, RerunSelection } from './rerun-selection.ts'
import { estimateCommandBytes } from '#engine/api/tasks/calls/task-calls'
import { TaskQuotas } from '#engine/api/tasks/calls/task-quotas'
import { listTasks, readTasks } from './task-steps.ts'
import { linksCopies } from '#engine/api/tasks/reads/unlinked-copies'
import { usageReader } from '#engine/api/tasks/calls/usage-reader'

export const rerunDescription = 'runs finished tasks again'
/** An operation checks a full quota again after this long. */
const quotaWaitMs = 1_000
/** These refusals mean that somebody else has run the task again since it was listed. */
const overtakenCodes: readonly RefusalCode[] = [
  'VERSION_MISMATCH',
  'TASK_NOT_ENDED',
  'TASK_NOT_FAILED',
]

export function rerunStep(context: ServiceContext): OperationStep {
  const quotas = new TaskQuotas(context, usageReader(context))
  return stepThroughShards(context, (page) => {
    const work = new RerunPage(context, page)
    if (page.begun) return work.finishInterrupted(page.begun)
    return page.onlyCounts ? work.count() : work.run(quotas)
  })
}

/** Each public method returns the id after which the next page starts, or null at a shard's end. */
class RerunPage {
  readonly #page: BulkPage
  readonly #rerun: Rerun
  readonly #selection: RerunSelection
  readonly #commands = new Map<TaskRecord, RerunCommand>()

  constructor(context: ServiceContext, page: BulkPage) {
    const { request, operationId = '' } = page
    this.#page = page
    this.#rerun = {
      context,
      related: RelatedTasks.forPage(context, page),
      policy: readPolicyChange(request),
      requestHash: hash53(operationId),
      operationId,
      linksCopies: linksCopies(request),
    }
    this.#selection = new RerunSelection(this.#rerun, page)
  }

  async count(): Promise<string | null> {
    const { tally, request, afterId } = this.#page
    const { nextAfterId = null } = await this.#list(afterId, '')
    tally.succeeded = this.#commands.size
    for (const [task, { type }] of this.#commands) {
      if (type !== 'CreateTask') continue
      addNote(tally, 'STARTED_AGAIN', task.key, (await this.#selection.countStarted(task)).count)
    }
    // The runner keeps no failures while it counts, so a dry run names one in its description.
    const [first] = tally.failures
    if (first !== undefined && request.dryRun) {
      const { resourceId, error } = first
      tally.detail = `${rerunDescription}, except for some such as ${resourceId}: ${error?.message}`
      addNote(tally, 'REFUSED', resourceId, tally.failures.length)
    }
    return nextAfterId
  }

  async run(quotas: TaskQuotas): Promise<string | null> {
    const page = this.#page
    const { tally } = page
    const {
      records,
      skipped = 0,
      nextAfterId = null,
    } = await listInOrder(
      {
        list: (afterId, idPrefix) => this.#list(afterId, idPrefix),
        needsChange: () => true,
        // All copies are made in the first pass, and redrives follow. A parent that completes
        // because of a redrive can then never be taken for a completed task and copied.
        order: (task) =>
          this.#commands.get(task)?.type === 'RetryTask' ? Math.max(1, waitersLast(task)) : 0,
      },
      page.afterId,
    )
    const refusal = await this.#findQuotaRefusal(quotas, records)
    if (refusal !== undefined) {
      // The page will be listed and counted again. A whole page may never fit into a small quota.
      tally.detail = `${rerunDescription}; it is waiting, because ${refusal}`
      tally.failures = []
      tally.notes = []
      tally.scanned &&= 0
      const { context } = this.#rerun
      const limit = Math.floor(records.length / 2)
      if (limit > 0) return await new RerunPage(context, { ...page, limit }).run(quotas)
      await pause(context.clock, quotaWaitMs)
      return page.afterId
    }
    tally.detail = rerunDescription
    tally.unchanged = skipped
    if (records.length === 0) return nextAfterId
    // Save numbers instead of versions. They tell an original from a later task with the same id.
    const numbers = records.map(({ key, number }) => [key, number] as const)
    const { notes, failures } = tally
    await page.begin?.({
      records: numbers,
      unchanged: skipped,
      nextAfterId,
      notes,
      failures: [...failures],
    })
    await this.#write(records)
    return nextAfterId
  }

  /** Repeats a page whose write has an unknown outcome. The quotas have admitted it already. */
  async finishInterrupted(begun: BegunPage): Promise<string | null> {
    const [page, rerun] = [this.#page, this.#rerun]
    const { tally } = page
    const keys = begun.records.map(([key]) => key)
    const copyKeys = keys.map((key) => chooseCopyKey(rerun, key))
    const copies = await readTasks(rerun.context, page, copyKeys)
    const tasks = await readTasks(rerun.context, page, keys)
    await rerun.related.load(tasks.filter((task) => task !== undefined))
    tally.unchanged = begun.unchanged
    tally.notes = begun.notes
    tally.failures = [...(begun.failures ?? [])]
    for (const [at, [key, number]] of begun.records.entries()) {
      const task = tasks[at]
      if (copies[at] !== undefined || (task && wasRedrivenBy(rerun, task))) tally.succeeded += 1
      else if (task?.number !== number) {
        tally.failures.push(buildFailure(key, 'it was removed, and may not have been copied'))
      } else if (this.#selection.matches(task)) {
        const command = buildRerunCommand(rerun, task)
        if (typeof command === 'string') tally.failures.push(buildFailure(key, command))
        else this.#commands.set(task, command)
      } else tally.unchanged += 1
    }
    await this.#write([...this.#commands.keys()])
    return begun.nextAfterId
  }

  /** Lists the tasks that run again, builds their commands, and accounts for the others. */
  async #list(afterId: string, idPrefix: string): Promise<Listed<TaskRecord>> {
    const { context, related } = this.#rerun
    const { records, nextAfterId } = await listTasks(context, { ...this.#page, afterId }, idPrefix)
    await related.load(records)
    // A later pass lists the same tasks again, and must not count them twice.
    const isCounted = isFirstPass(this.#page.afterId)
    let skipped = 0
    const inTurn = records.flatMap((task) => this.#selection.listAtTurnOf(task))
    for (const task of inTurn.filter((one) => !this.#selection.isOwnWork(one))) {
      const decision = await this.#selection.decide(task)
      if (decision.type === 'run') this.#commands.set(task, decision.command)
      if (decision.type === 'skip') skipped += 1
      if (isCounted) this.#report(task, decision)
    }
    return { records: [...this.#commands.keys()], skipped, nextAfterId }
  }

  #report(task: TaskRecord, decision: Decision): void {
    const { key, origin } = task
    const { tally } = this.#page
    if (decision.type === 'refuse') tally.failures.push(buildFailure(key, decision.problem))
    else if (decision.type === 'skip') addNote(tally, decision.note, key)
    else if (decision.command.type === 'RetryTask') {
      addNote(tally, 'REDRIVEN', key)
      for (const note of listRedriveNotes(this.#rerun.related, task)) addNote(tally, note, key)
    } else {
      if (origin !== undefined) addNote(tally, 'RUN_COPIED', key)
      if (hasReceivedSignals(task)) addNote(tally, 'SIGNALS_DROPPED', key)
    }
  }

  #listCommands(tasks: readonly TaskRecord[]): RerunCommand[] {
    return tasks.flatMap((task) => this.#commands.get(task) ?? [])
  }

  async #findQuotaRefusal(
    quotas: TaskQuotas,
    tasks: readonly TaskRecord[],
  ): Promise<string | undefined> {
    try {
      await admitCopies(quotas, this.#listCommands(tasks), { timeoutMs: this.#page.timeoutMs })
      return undefined
    } catch (error) {
      if (error instanceof SchedulerError && error.code === 'OVERLOADED') return error.message
      throw error
    }
  }

  async #write(tasks: readonly TaskRecord[]): Promise<void> {
    if (tasks.length === 0) return
    const { shard, deadlineMs, tally } = this.#page
    const commands = this.#listCommands(tasks)
    const bytes = commands.reduce((sum, command) => sum + estimateCommandBytes(command), 0)
    const write = buildWriteRequest(commands, bytes)
    const { outcomes } = await this.#rerun.context.router.call(shard, 'write', write, deadlineMs)
    for (const [at, { key }] of tasks.entries()) {
      const outcome = outcomes[at]
      if (outcome === undefined) throw new SchedulerError('INTERNAL', 'a command has no outcome')
      // A repeated command is a success too, because the page is counted only once.
      if (outcome.ok) tally.succeeded += 1
      else if (overtakenCodes.includes(outcome.code)) tally.unchanged += 1
      else {
        const message = toGroupError(outcome, key)?.message ?? `it was refused: ${outcome.code}`
        tally.failures.push(buildFailure(key, message))
      }
    }
  }
}
