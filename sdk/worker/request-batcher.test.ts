// A failure means that a worker behind nginx resends its large results for ever, or that reports
// without an answer hold up all others.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RequestBatcher } from './request-batcher.ts'

for (const ending of ['the answers', 'a second'] as const) {
  test(`a stream pauses before its first MiB, and resumes after ${ending}`, (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const sent: unknown[] = []
    let keepaliveCount = 0
    const batcher = new RequestBatcher(({ batch, keepalive }) => {
      const reports = batch?.reports ?? []
      assert.ok(reports.length <= 2)
      sent.push(...reports.map(({ sequence }) => sequence))
      if (keepalive) keepaliveCount += 1
    })
    const sequences = Array.from({ length: 40 }, (_, at) => String(at))
    const completed = { data: Buffer.alloc(50_000) }
    for (const sequence of sequences) batcher.send({ report: { sequence, completed } })
    batcher.countAnswers(10)
    batcher.send({ keepalive: {} })
    assert.deepEqual([sent.length, keepaliveCount], [11, 1])
    if (ending === 'the answers') batcher.countAnswers(1)
    else t.mock.timers.tick(1_000)
    batcher.send({ keepalive: {} })
    assert.deepEqual(sent, sequences)
  })
}
