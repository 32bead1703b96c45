// Checks that a command that changes many items first reports how many it will change.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()
const said = async (words: string): Promise<string> => (await run(words.split(' '))).stderr
const methods = (): string[] => node.calls.map(({ method }) => method)
const operation = { operationId: 'op-1', state: 'OPERATION_STATE_SUCCEEDED', succeededCount: 31 }
const byState = [
  { state: 'TASK_STATE_PENDING', count: 40 },
  { state: 'TASK_STATE_RUNNING', count: 2 },
  { state: 'TASK_STATE_COMPLETED', count: 900 },
]

test('a dry run of queue delete only counts', async () => {
  node.answers = { GetQueue: { queue: { queueId: 'mail' } }, CountTasks: { byState } }
  assert.equal(await said('queue delete mail --force --dry-run'), 'this would cancel 42 tasks\n')
  assert.deepEqual(methods(), ['GetQueue', 'CountTasks'])
  assert.equal((await run(['queue', 'delete', 'mail', '--dry-run'])).code, 4, 'it needs --force')
})

test('changes to schedules count their tasks first', async () => {
  const schedule = { scheduleId: 'a' }
  node.answers = {
    CountTasks: { byState },
    UpdateSchedule: { schedule },
    GetSchedule: { schedule },
    ListSchedules: { schedules: [schedule] },
    BulkDeleteSchedules: { operation },
  }
  assert.match(await said('schedule update a --queue b --pending-tasks'), /updates 40 tasks/)
  assert.deepEqual(methods(), ['CountTasks', 'UpdateSchedule'])
  assert.match(await said('schedule delete a b --cancel-tasks --dry-run'), /would cancel 84 tasks/)
  assert.match(await said('schedule delete --all --cancel-tasks'), /cancels 42 tasks/)
  assert.deepEqual(methods().slice(-2), ['CountTasks', 'BulkDeleteSchedules'])
})

test('a backfill counts first, and keeps its request id for the real call', async () => {
  node.answers = { BackfillSchedule: { operation } }
  const range = '--from 2020-01-01T00:00:00Z --until 2020-02-01T00:00:00Z'
  assert.match(
    await said(`schedule backfill a ${range} --request-id r`),
    /this runs 31 occurrences/,
  )
  const sent = node.calls.map(({ request }) => [request['dryRun'], request['requestId'] === 'r'])
  assert.deepEqual(sent, [
    [true, false],
    [false, true],
  ])
})

test('a backfill that its count refuses fails the command, even without --wait', async () => {
  const error = { code: 9, message: 'schedule a cannot tell' }
  node.answers = {
    BackfillSchedule: { operation: { operationId: 'op-1', state: 'OPERATION_STATE_PENDING' } },
    WaitOperation: { operation: { operationId: 'op-1', state: 'OPERATION_STATE_FAILED', error } },
  }
  const range = ['--from', '2020-01-01T00:00:00Z', '--until', '2020-02-01T00:00:00Z']
  const { code, stdout } = await run(['schedule', 'backfill', 'a', ...range])
  assert.notEqual(code, 0)
  assert.match(stdout, /failed: schedule a cannot tell/)
})

test('apply --prune counts its deletions first', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'schedctl-counts-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'cluster.yaml')
  writeFileSync(file, 'resources:\n  - queue:\n      queueId: mail\n')
  const changes = [{ action: 'CHANGE_ACTION_UPDATE' }, { action: 'CHANGE_ACTION_DELETE' }]
  node.answers = { ApplyResources: { changes } }
  const { stderr } = await run(['apply', '-f', file, '--prune', 'from=git'])
  assert.match(stderr, /^this deletes 1 resource\n/)
})
