// Tests the list of tasks that were created after the restored point. A failure means that an
// operator could take a task that had run for one that had not (LOST-1).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { Command, DeliveryGuarantee, TaskRecord } from '#machine'
import { LostTasks } from './lost-tasks.ts'

const stoppedMs = 1_000
const later = stoppedMs + 1
const unconditional = { expectedVersion: 0, requestHash: 0 }
const restored = { peekTask: (key: string) => (key === 'n/old' ? ({} as TaskRecord) : undefined) }

function create(id: string, fireAtMs: number, guarantee: DeliveryGuarantee = 'AT_LEAST_ONCE') {
  const definition = { ...anyDefinition, fireAtMs, guarantee }
  return { type: 'CreateTask', key: `n/${id}`, definition, requestHash: 0 } as const
}

function listFates(commands: readonly Command[], max?: number) {
  const lost = new LostTasks(max)
  for (const [at, command] of commands.entries()) {
    lost.inspect(restored, { atMs: at, commands: [command] })
  }
  const { tasks, incompleteFromMs } = lost.list(stoppedMs)
  return { fates: Object.fromEntries(tasks.map((one) => [one.taskId, one.fate])), incompleteFromMs }
}

test('a task counts as not started only if nothing suggests that it ran', () => {
  const ids = ['old', 'granted', 'hurried', 'cancelled', 'unsure', 'undeleted', 'waiting']
  const { fates } = listFates([
    ...ids.map((id) => create(id, later)),
    create('due', stoppedMs),
    { type: 'GrantLeases', sessionId: 1, start: true, keys: ['n/granted', 'n/old'] },
    { type: 'CancelTask', key: 'n/granted', ...unconditional },
    create('granted', later),
    { type: 'RunTask', key: 'n/hurried', atMs: 5, ...unconditional },
    { type: 'CancelTask', key: 'n/cancelled', ...unconditional },
    { type: 'CancelTask', key: 'n/unsure', expectedVersion: 9, requestHash: 0 },
    { type: 'DeleteTask', key: 'n/undeleted', force: false, memoryMs: 0, ...unconditional },
  ])
  assert.deepEqual(fates, {
    granted: 'started',
    hurried: 'may have started',
    cancelled: 'cancelled',
    unsure: 'not started',
    undeleted: 'not started',
    waiting: 'not started',
    due: 'may have started',
  })
})

test('the children of a group are listed', () => {
  const child = { name: 'c', contentHash: 0, keepsExisting: false, after: [], runsIfFailed: false }
  const children = [{ ...create('child', 0), ...child, group: undefined }]
  const add = { type: 'AddChildren', key: 'n/old', token: 0, policy: undefined } as const
  assert.deepEqual(listFates([{ ...add, children, seals: true }]).fates, {
    child: 'may have started',
  })
})

test('a full list says from when it is incomplete, and keeps room for at-most-once tasks', () => {
  const commands = [create('a', later), create('b', later), create('c', later, 'AT_MOST_ONCE')]
  const fates = { a: 'not started', c: 'not started' }
  assert.deepEqual(listFates(commands, 1), { fates, incompleteFromMs: 1 })
})
