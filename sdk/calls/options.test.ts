// Checks that misspelt options are rejected. Otherwise, a client could use the wrong namespace, or
// a worker the wrong queue.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchedulerClient, type SchedulerClientOptions } from '../index.ts'
import { Worker } from '../worker/worker.ts'

const endpoints = ['127.0.0.1:9']

test('a misspelt option is refused by its name', () => {
  const misspelt = { endpoints, namspace: 'shop' } as SchedulerClientOptions
  assert.throws(() => new SchedulerClient(misspelt), /^SchedulerError: namspace: is not a field/)
  const handlers = { mail: () => undefined }
  const options = { endpoints, handlers, queue: 'mails' }
  assert.throws(() => new Worker(options), /^SchedulerError: queue: is not a field; .*queues/)
  assert.ok(new Worker({ endpoints, handlers, queues: ['mails'] }))
})
