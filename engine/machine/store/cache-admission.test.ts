// Tests which tasks stay in the cache. A failure means that one task keeps its whole log entry in
// memory, or that tasks in the distant future take memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Slab } from '#base/slab'
import type { TaskRecord } from '../records/records.ts'
import { cacheIfActive, cacheIfNear } from './cache-admission.ts'
import { freshLife, type ScheduleRecord } from '../records/schedule-records.ts'
import { buildInitialTask, plainDefinition } from '../tasks/task-rules.ts'

const entry = Buffer.alloc(1 << 20, 7)
const spec = entry.subarray(10, 30)
const slab = new Slab()

function taskDueAt(fireAtMs: number): TaskRecord {
  const retry = {
    maxAttempts: 1,
    minBackoffMs: 0,
    maxBackoffMs: 0,
    multiplierPercent: 100,
    jitterPercent: 0,
    maxAgeMs: 0,
  }
  const definition = {
    fireAtMs,
    queue: 'q',
    priority: 0,
    retry,
    attemptTimeoutMs: 1,
    startDeadlineMs: 0,
    ...({ guarantee: 'AT_LEAST_ONCE', retentionMs: 1, spec } as const),
    extra: { ...plainDefinition, basicSpec: entry.subarray(0, 0), handler: 'h' },
  }
  const made = { key: 'n/t', definition, requests: [], origin: undefined }
  return buildInitialTask(made, { number: 1, atMs: 0 })
}

test('a task that is due soon is kept as it was, without its log entry', () => {
  const task = taskDueAt(99)
  const before = structuredClone(task)
  assert.equal(cacheIfNear(task, { untilMs: 100, slab }), true)
  assert.deepEqual(structuredClone(task), before)
  const { spec: own, extra } = task.definition
  assert.notEqual(own.buffer, entry.buffer)
  assert.notEqual(extra?.basicSpec.buffer, entry.buffer)
})

test('a task that is far away is not kept', () => {
  const task = taskDueAt(100)
  assert.equal(cacheIfNear(task, { untilMs: 100, slab }), false)
  assert.equal(task.definition.spec, spec)
})

function holdsEntry(value: unknown): boolean {
  if (value instanceof Uint8Array) return value.buffer === entry.buffer
  return typeof value === 'object' && value !== null && Object.values(value).some(holdsEntry)
}

test('callbacks, responses and schedules let go of their log entry too', () => {
  const task = taskDueAt(99)
  const callbacks = [
    { events: [], includesPayload: false, failures: 2, definition: task.definition },
  ]
  const template = { ...task.definition, extra: { ...plainDefinition, callbacks } }
  Object.assign(task, { definition: template, attempts: [{ response: spec }] })
  const schedule: ScheduleRecord = {
    key: 'n/s',
    number: 1,
    version: 1,
    spec,
    template,
    paused: false,
    nextNominalMs: 99,
    lastNominalMs: 0,
    firedCount: 0,
    createdAtMs: 0,
    updatedAtMs: 0,
    requests: [],
    life: { ...freshLife, skippedSpec: spec, policy: { ...freshLife.policy, callbacks } },
  }
  const before = structuredClone([task, schedule])
  assert.ok(cacheIfNear(task, { untilMs: 100, slab }) && cacheIfActive(schedule, 100))
  assert.deepEqual(structuredClone([task, schedule]), before)
  assert.equal(holdsEntry([task, schedule]), false)
})
