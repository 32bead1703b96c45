// Test helpers that act on the runs of the schedule `s` in a ScheduleFixture, as workers and
// operators would.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { OperationMessage } from '#engine/catalog/operation-record'
import { until } from '#engine/testing/solo-raft-group'
import { latestLevel, occurrenceKey, type TaskRecord } from '#machine'
import type { ScheduleFixture } from './schedule-fixture.ts'
import { start } from './schedule-requests.ts'

export const runId = (nominalMs: number): string => occurrenceKey('s', nominalMs)

/** Starts a shard at the beginning of a minute, with the rules of a feature level. */
export async function startAtLevel(
  t: TestContext,
  level: number = latestLevel,
): ReturnType<typeof start> {
  const started = await start(t)
  await started.fixture.apply({ type: 'RaiseLevel', level })
  return started
}

export function readRecord(fixture: ScheduleFixture, id: string): TaskRecord {
  return fixture.shard.replica.machine.readTask(`default/${id}`) ?? assert.fail(`${id} is missing`)
}

/** Offers a task to a worker, and returns whether the machine has granted the lease. */
export async function tryLease(fixture: ScheduleFixture, id: string): Promise<boolean> {
  const { sessionId } = fixture
  const [, , grant] = await fixture.apply(
    { type: 'AdvanceClock', clockMs: fixture.nowMs, sparesSessions: false },
    { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 10 ** 12 },
    { type: 'GrantLeases', sessionId, start: true, worker: 'w', keys: [`default/${id}`] },
  )
  return grant?.ok === true && grant.granted?.length === 1
}

/** Adds a child to a running task and leases the child to a worker. Returns the child's id. */
export async function startMember(fixture: ScheduleFixture, parentId: string): Promise<string> {
  const { key, lease, definition } = readRecord(fixture, parentId)
  const name = `c-${fixture.shard.replica.appliedIndex}`
  const place = { after: [], runsIfFailed: false, group: undefined, keepsExisting: false }
  const children = [{ key: `default/s@${name}`, name, definition, contentHash: 0, ...place }]
  const token = lease?.token ?? 0
  await fixture.apply({
    type: 'AddChildren',
    key,
    token,
    policy: undefined,
    children,
    seals: false,
  })
  assert.ok(await tryLease(fixture, `s@${name}`))
  return `s@${name}`
}

/** Gives a waiting run a start deadline in the past, and expires it as the leader would. */
export async function expire(fixture: ScheduleFixture, id: string): Promise<void> {
  const { key, definition: before } = readRecord(fixture, id)
  const definition = { ...before, fireAtMs: fixture.nowMs - 10, startDeadlineMs: 1 }
  await fixture.apply(
    { type: 'UpdateTask', key, definition, expectedVersion: 0, requestHash: 0 },
    { type: 'ExpireTasks', keys: [key] },
  )
}

/** Starts a bulk call or a backfill, and waits for its end. */
export async function runOperation(
  fixture: ScheduleFixture,
  method: string,
  request: object,
): Promise<OperationMessage> {
  let operationId = ''
  // A dry run answers only when it has ended, so the runner must work during the call.
  const asked = fixture.ask<{ readonly operation: OperationMessage }>(method, request)
  const started = asked.then(({ operation }) => (operationId = operation.operationId))
  const ended = until(() => {
    fixture.operate()
    return Boolean(fixture.operation(operationId)?.endTime)
  })
  await Promise.all([started, ended])
  return fixture.operation(operationId) as OperationMessage
}
