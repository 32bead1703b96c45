// A schedule on a solo shard, with helpers that backfill it and complete its runs.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { readRecord, runId, runOperation, startAtLevel } from '#engine/api/testing/run-actions'
import {
  at,
  createTestSchedule,
  minuteMs,
  occurrences,
} from '#engine/api/testing/schedule-requests'
import type { OperationMessage } from '#engine/catalog/operation-record'
import { toDuration } from '#engine/kernel/wire-time'
import { until } from '#engine/testing/solo-raft-group'
import { latestLevel, lifeOf } from '#machine'

export const scheduleId = 's'

/** The schedule runs every minute and buffers two runs. Runs are numbered by their minute. */
export async function setUp(t: TestContext, level: number = latestLevel, more: object = {}) {
  const started = await startAtLevel(t, level)
  const { startMs } = started
  let { fixture } = started
  fixture.level = level
  await createTestSchedule(fixture, {
    overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL',
    bufferLimit: 2,
    taskTemplate: { target: { worker: {} }, attemptTimeout: toDuration(3_600_000) },
    ...more,
  })
  const readLife = () =>
    lifeOf(fixture.shard.replica.machine.readSchedule('default/s') ?? assert.fail('no schedule'))
  const toMinute = (nominalMs: number): number => (nominalMs - startMs) / minuteMs
  const runUntil = (holds: () => boolean): Promise<void> =>
    until(() => {
      fixture.operate()
      return holds()
    })
  const listBuffer = (): string =>
    readLife()
      .buffer.map(({ nominalMs }) => toMinute(nominalMs))
      .join(' ')
  const buildRequest = (from: number, last: number, options: object): object => ({
    scheduleId,
    startTime: at(startMs + from * minuteMs),
    endTime: at(startMs + last * minuteMs + 1),
    maxPerSecond: 1_000,
    ...options,
  })
  return {
    startMs,
    /** Returns the node, which a restart replaces. */
    node: () => fixture,
    readDueMinute: (minute: number): number =>
      toMinute(readRecord(fixture, runId(startMs + minute * minuteMs)).definition.fireAtMs),
    /** Returns the count of a dry run, followed by its notes. */
    dryRun: async (from: number, last: number, options: object = {}): Promise<string> => {
      const request = buildRequest(from, last, { ...options, dryRun: true })
      const method = 'ScheduleService/BackfillSchedule'
      const { totalCount, notes } = await runOperation(fixture, method, request)
      return [totalCount, ...notes.map(({ code, count }) => `${code} ${count}`)].join(', ')
    },
    readLife,
    listBuffer,
    call: <Answer>(method: string, request: object) => fixture.ask<Answer>(method, request),
    restart: async () => void (fixture = await fixture.restart({ flush: false })),
    awaitBuffer: (expected: string) => runUntil(() => listBuffer() === expected),
    pass: async (minutes: number): Promise<void> => {
      for (let minute = 0; minute < minutes; minute += 1) await fixture.pass(minuteMs)
    },
    /** Completes so many runs, one after the other, and returns their minutes. */
    complete: async (count: number): Promise<string> => {
      const minutes: number[] = []
      while (minutes.length < count) {
        await runUntil(() => readLife().runs.length > 0)
        const [nominalMs = 0] = readLife().runs
        await fixture.run(runId(nominalMs), 'SUCCEEDED')
        minutes.push(toMinute(nominalMs))
      }
      return minutes.join(' ')
    },
    listSkipped: async (): Promise<string[]> =>
      (await occurrences(fixture, startMs)).filter((line) => line.includes('SKIPPED')),
    /** Starts a backfill of the minutes from `from` to `last`, and returns its id. */
    backfill: async (from: number, last: number, options: object = {}): Promise<string> => {
      const { operation } = await fixture.schedules<{ operation: OperationMessage }>(
        'BackfillSchedule',
        buildRequest(from, last, options),
      )
      return operation.operationId
    },
    /** Lets the time between two checkpoints pass, until the operation has saved that it waits. */
    awaitSavedWait: async (id: string): Promise<void> => {
      await fixture.pass(1_000)
      await runUntil(() => fixture.operation(id)?.detail.includes('it waits') === true)
    },
    remove: (minute: number) =>
      fixture.ask('TaskService/DeleteTask', { taskId: runId(startMs + minute * minuteMs) }),
    /** Returns the final state, and the counts of succeeded, unchanged and failed runs. */
    awaitEnd: async (id: string): Promise<string> => {
      await runUntil(() => Boolean(fixture.operation(id)?.endTime))
      const { state, succeededCount, unchangedCount, failedCount } =
        fixture.operation(id) ?? assert.fail('no operation')
      return [state.slice(16), succeededCount, unchangedCount, failedCount].join(' ')
    },
  }
}
