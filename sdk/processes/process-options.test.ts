// Tests the options of job processes, and the messages on their pipes. A failure means that a
// mistake in the options starts processes or is ignored, or that a large payload arrives damaged.

import assert from 'node:assert/strict'
import sea from 'node:sea'
import { test } from 'node:test'
import { application, job, type WorkSettings } from '../index.ts'
import { packMessage, type ToWorker, unpackMessages } from './process-messages.ts'
import { readProcessSettings } from './process-options.ts'

test('a mistake in the options is refused with its field', async (t) => {
  const client = { endpoints: ['127.0.0.1:9'] }
  const app = application({ name: 'options', jobs: [job('a', { run() {} })], client })
  t.after(() => app.close())
  const two = { processes: 2, entry: 'unused.js' }
  const mistakes: readonly [WorkSettings, RegExp][] = [
    [{ processes: 2 }, /entry.* is required/],
    [{ maxJobs: 5 }, /maxJobs.* needs the option processes/],
    [{ ...two, processes: 0 }, /processes.* 1 to 256/],
    [{ ...two, jobConcurrency: { a: 257 } }, /jobConcurrency\.a.* 1 to 256/],
    [{ ...two, concurrency: 2 }, /concurrency.* does not apply/],
    [{ ...two, killAfter: '5m' }, /killAfter.* 4 minutes/],
    [{ ...two, maxJobs: 0 }, /maxJobs.* 1 or more/],
    [{ ...two, maxMemory: '500' }, /maxMemory.* is not a size/],
  ]
  for (const [options, message] of mistakes) await assert.rejects(app.start(options), message)
})

test('a single executable is refused, because each helper would be another worker', (t) => {
  t.mock.method(sea, 'isSea', () => true)
  assert.throws(() => readProcessSettings({ processes: 1 }), /processes.* single executable/)
  assert.equal(readProcessSettings({}), undefined)
})

test('a size has a decimal or a binary unit', () => {
  const read = (maxMemory: string) =>
    readProcessSettings({ processes: 1, entry: 'unused.js', maxMemory })?.memoryBytesMax
  assert.deepEqual(['1.5GB', '500MiB', '2 k'].map(read), [1.5e9, 500 * 2 ** 20, 2_000])
})

test('messages arrive whole, however the pipe divides them', () => {
  const sent = ['', 'é'.repeat(300), 'a'].map((text): ToWorker => ({ type: 'portTaken', text }))
  const bytes = Buffer.concat(sent.map(packMessage))
  for (let chunkBytes = 1; chunkBytes <= bytes.length; chunkBytes += 1) {
    const received: ToWorker[] = []
    const feed = unpackMessages((message: ToWorker) => received.push(message))
    for (let at = 0; at < bytes.length; at += chunkBytes) feed(bytes.subarray(at, at + chunkBytes))
    assert.deepEqual(received, sent)
  }
})
