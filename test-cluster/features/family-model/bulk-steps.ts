// The steps of the model comparison that run bulk operations on a random selection of tasks. They
// use the server's own ordering and commands. Pages hold only a few tasks, so that a small family
// (a task with its descendants) spans as many pages as a large one does in a real cluster.

import assert from 'node:assert/strict'
import { defined } from '#base/assert'
import type { CommandFor } from '#engine/operations/runner/bulk-step'
import {
  type FamilyOrder,
  listInOrder,
  waitersFirst,
  waitersLast,
} from '#engine/api/tasks/groups/family-order'
import {
  cancelCommand,
  deleteCommand,
  redriveCommand,
  runCommand,
} from '#engine/operations/tasks/task-steps'
import type { OperationRequest } from '#engine/catalog/operation-record'
import type { Command, TaskRecord } from '#machine'
import type { Comparison } from './comparison.ts'
import type { Task } from './model.ts'
import type { Step } from './steps.ts'

const request = { details: { filter: {} } } as unknown as OperationRequest

function selectRandomTasks({ model, prng }: Comparison): Task[] {
  const share = prng.range(1, 5)
  return model.tasks.filter(() => prng.range(0, 4) < share)
}

/** Yields the commands of an operation, each with its task. The caller applies them. */
async function* generateBulkCommands(
  run: Comparison,
  selected: readonly Task[],
  commandFor: CommandFor<TaskRecord>,
  order: FamilyOrder = () => 0,
): AsyncGenerator<[Task, Command]> {
  const limit = run.prng.pick([1, 2, 5, 200])
  const keys = selected.map(({ key }) => key).sort()
  const list = (afterId: string, idPrefix: string) => {
    const left = keys.filter((key) => key > afterId && key.startsWith(`n/${idPrefix}`))
    const records = left.slice(0, limit).flatMap((key) => run.read(key) ?? [])
    return Promise.resolve({ records, nextAfterId: left[limit - 1] })
  }
  const toCommand = (task: TaskRecord) => commandFor(task, request, run.model.nowMs)
  const scan = { list, order, needsChange: (task: TaskRecord) => toCommand(task) !== undefined }
  let count = 0
  for (let cursor: string | undefined = ''; cursor !== undefined;) {
    const { records, skipped = 0, nextAfterId } = await listInOrder(scan, cursor)
    for (const command of records.flatMap((record) => toCommand(record) ?? [])) {
      yield [defined(run.model.find(command.key), 'the model has the task'), command]
    }
    count += records.length + skipped
    cursor = nextAfterId
  }
  assert.equal(count, selected.length, 'OPERATION-4: each selected task is counted once')
}

/**
 * The model cancels all selected tasks at once, so none may start or fail because another was
 * cancelled first.
 */
const bulkCancel: Step = async (run) => {
  const selected = selectRandomTasks(run)
  const waiters = selected.filter((task) => task.waitsSinceMs !== undefined)
  for (const task of selected.filter((one) => one.isUnfinished)) run.model.cancel(task)
  for await (const [, command] of generateBulkCommands(
    run,
    selected,
    cancelCommand,
    waitersFirst,
  )) {
    run.apply(command)
    for (const { key } of waiters.filter((task) => run.read(task.key)?.state !== 'CANCELLED')) {
      assert.ok(!run.grant(key), `GROUP-10: the cancel has started ${key}`)
    }
  }
}

/**
 * The server may redrive in any order, as long as each task comes after the tasks that it waits
 * for.
 */
const bulkRedrive: Step = async (run) => {
  const selected = selectRandomTasks(run)
  const left = new Set(selected.filter(({ failure }) => failure && failure !== 'DEPENDENCY_FAILED'))
  const waitsForRemainingTask = ({ wait }: Task): boolean =>
    wait?.tasks.some(
      (task) => left.has(task) || (task.hasFailedWaiting && waitsForRemainingTask(task)),
    ) ?? false
  for await (const [task, command] of generateBulkCommands(
    run,
    selected,
    redriveCommand,
    waitersLast,
  )) {
    assert.ok(
      left.delete(task) && !waitsForRemainingTask(task),
      `GROUP-10: ${task.key} is out of turn`,
    )
    run.expect(run.model.redrive(task), command)
    run.model.settle()
  }
  assert.equal(left.size, 0, 'a dead letter was left out')
}

const bulkRun: Step = async (run) => {
  const selected = selectRandomTasks(run)
  for (const task of selected) {
    if (task.dueMs > run.model.nowMs && task.dueMs < Infinity) run.model.runNow(task)
  }
  for await (const [, command] of generateBulkCommands(run, selected, runCommand))
    run.apply(command)
}

const bulkDelete: Step = async (run) => {
  for await (const [task, command] of generateBulkCommands(
    run,
    selectRandomTasks(run),
    deleteCommand,
  )) {
    run.expect(run.model.delete(task, false), command)
  }
}

export const bulkSteps: readonly Step[] = [bulkCancel, bulkRedrive, bulkRun, bulkDelete]
