// Tests how a worker sends its handlers' log lines. A failure means that a handler's log is lost
// with a stream, grows without bound, or floods the node.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { AttemptOutput, createLog } from './worker-output.ts'

function open(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const sent: unknown[] = []
  const output = new AttemptOutput(({ log = [], done }) => {
    sent.push([done, ...log.map(({ lineNumber }) => lineNumber)])
    return true
  })
  return {
    output,
    log: createLog(() => output),
    sent,
    tick: (ms: number) => t.mock.timers.tick(ms),
  }
}

test('CLIENT-21: one report a second, and lines are sent until they are confirmed', (t) => {
  const { output, log, sent, tick } = open(t)
  log.info('a')
  for (const done of [1, 2]) output.setProgress({ done })
  tick(200)
  log.info('b')
  tick(5_000)
  output.settle(false)
  tick(999)
  assert.deepEqual(sent.splice(0), [[2, 1]])
  tick(1)
  log.info('c')
  output.settle(true)
  output.close()
  log.info('too late')
  tick(5_000)
  assert.deepEqual(sent, [[2, 1, 2]])
  assert.partialDeepStrictEqual(output.unconfirmed, { done: 2, log: [{ message: 'c' }] })
  assert.equal(output.unconfirmed.log?.length, 1)
})

test('only the newest lines are kept', (t) => {
  const { output, log } = open(t)
  for (let line = 0; line < 300; line += 1) log.debug('x')
  assert.equal(output.unconfirmed.log?.[0]?.lineNumber, 101)
  for (let line = 0; line < 9; line += 1) log.debug('x'.repeat(5_000))
  const lengths = output.unconfirmed.log?.map(({ message }) => message?.length)
  assert.deepEqual(lengths, Array(8).fill(2_048))
})

test('an error keeps its message and causes, wherever it is', (t) => {
  const { output, log } = open(t)
  const error = new Error('fetch failed', { cause: new AggregateError([new Error('refused')]) })
  log.error('a', error)
  log.error('b', { all: [{ error }], ids: new Set([1]) })
  const text = 'Error: fetch failed (caused by AggregateError (caused by Error: refused))'
  assert.deepEqual(
    output.unconfirmed.log?.map(({ message }) => message),
    [`a ${text}`, `b all=[{"error":"${text}"}] ids=[1]`],
  )
})

test('no value makes the log throw', (t) => {
  const { output, log } = open(t)
  log.error('failed', new TypeError('no'))
  log.info('odd', { big: 1n, text: 'a b', cause: new Error('x'), list: [1] })
  assert.deepEqual(
    output.unconfirmed.log?.map(({ message }) => message),
    ['failed TypeError: no', 'odd big=1n text="a b" cause="Error: x" list=[1]'],
  )
})
