// Tests how workers are joined into processes. A failure means that two processes share a row, or
// that a waiting deploy is not explained.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeDeploys } from './deploy-notes.ts'
import { groupIntoProcesses, type Worker } from './processes.ts'

test('only the pools of one process are joined', () => {
  const workers: Worker[] = [
    { workerId: 'w', address: '10.0.0.1:1' },
    { workerId: 'w:job:mail:send', address: '10.0.0.1:2', handlers: ['mail:send'] },
    { workerId: 'w:queue:video', address: '10.0.0.1:3', queues: ['video'] },
    { workerId: 'w', address: '10.0.0.2:1' },
    { workerId: 'w:job:1', address: '10.0.0.1:4', handlers: ['resize'] },
  ]
  assert.deepEqual(
    groupIntoProcesses(workers).map(({ id, pools }) => [id, ...pools.map((one) => one.purpose)]),
    [
      ['w', '', 'job mail:send', 'queue video'],
      ['w', ''],
      ['w:job:1', ''],
    ],
  )
})

test("the server's problem takes the place of the note on an application's revisions", () => {
  const buildWorker = (application: string, revision: string): Worker => ({
    workerId: 'w',
    labels: { 'schedd/application': application, 'schedd/revision': revision },
  })
  const processes = groupIntoProcesses([
    buildWorker('shop', 'a'),
    buildWorker('shop', 'b'),
    buildWorker('blog', 'c'),
  ])
  assert.match(
    describeDeploys(processes, [{ subjectKind: 'queue', subject: 'shop' }])
      .map(({ text }) => text)
      .join(),
    /^Application shop runs 2 revisions: a in 1 process, b in 1 process\. [^.]*\.$/,
  )
  const words = { title: 'it waits', detail: 'Worker w is old.', remedy: 'Stop it.' }
  assert.deepEqual(
    describeDeploys(processes, [{ subjectKind: 'application', subject: 'shop', ...words }]),
    [{ application: 'shop', isProblem: true, text: 'It waits. Worker w is old. Stop it.' }],
  )
})
