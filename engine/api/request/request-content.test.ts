// A failure means that a retried write is refused during a rolling upgrade. If you have added a
// field to one of these requests, list it in request-content.ts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { apiCodec } from '#proto'
import { hashRequest } from './request-content.ts'

const definition = { target: { webhook: {} }, retryPolicy: { rules: [{}] }, callbacks: [{}] }
const task = { ...definition, dedupe: {}, inFlightAttempt: {} }
const schedule = { spec: {}, taskTemplate: definition, callbacks: [{}], catchup: {}, stats: {} }
const request = { task, schedule, overrides: { target: { worker: {} } } }

/** The hashes that 0.8.0 computes for that request. */
const released = {
  UpdateTaskRequest: 1357690,
  CancelTaskRequest: 411465,
  RunTaskRequest: 320134,
  RescheduleTaskRequest: 213085,
  RetryTaskRequest: 320134,
  DeleteTaskRequest: 1857736,
  RedriveDeadLetterRequest: 81150,
  CreateScheduleRequest: 339166,
  UpdateScheduleRequest: 933861,
  PauseScheduleRequest: 1717771,
  ResumeScheduleRequest: 467969,
  TriggerScheduleRequest: 2018880,
  DeleteScheduleRequest: 847137,
}

function hashAs(name: string, fields: object) {
  const codec = apiCodec(name as 'UpdateTaskRequest')
  return hashRequest(codec.decode(codec.encode(fields)))
}

test('a request without newer fields has its released hash', () => {
  for (const [name, hash] of Object.entries(released))
    assert.equal(hashAs(name, request), hash, name)
})

test('a newer field counts if it is set', () => {
  const hash = hashAs('UpdateTaskRequest', { ...request, newIdempotencyKey: true })
  assert.notEqual(hash, released.UpdateTaskRequest)
})
