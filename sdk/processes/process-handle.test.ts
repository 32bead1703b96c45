// Tests a real job process against a fake gateway. A failure means that a job which should be
// killed goes on, or that its error blames the wrong cause.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeNode } from '../testing/fake-node.ts'
import { createApplication } from '../testing/process-entry.ts'
import { until } from '../testing/scripted-stream.ts'

test('a job process ends for the right reason after earlier troubles', async (t) => {
  const gateway = await new FakeNode({ leaseTtlMs: 600_000 }).start()
  const app = createApplication(gateway.address)
  const entry = new URL('../testing/process-entry.ts', import.meta.url)
  const quiet = { declare: false, log() {}, onHandlerError() {} }
  const starting = app.start({ processes: 2, killAfter: 0, entry, ...quiet })
  let stream = await gateway.stream(0)
  stream.welcome()
  const running = await starting
  t.after(async () => {
    await running.stop({ deadlineMs: 0 })
    app.close()
    gateway.stop()
  })
  const awaitFailure = async (taskId: string): Promise<string> => {
    const find = () => stream.reports(taskId).find(({ failed }) => failed)?.failed
    await until(() => find() !== undefined)
    return find()?.message ?? ''
  }

  await t.test('a cancel kills a job that has lost its lease before', async () => {
    stream.assign('block')
    await until(() => stream.reports('block').length > 0)
    // This stands for an outage, in which the worker gives up a lease that the cluster keeps.
    const lease = { taskId: 'block', leaseToken: '7' }
    stream.cut()
    stream = await gateway.stream(1)
    stream.welcome([lease])
    stream.send({ revocation: { ...lease, reason: 'REVOCATION_REASON_CANCELLED' } })
    assert.match(await awaitFailure('block'), /cancelled.* its process was killed/)
  })

  await t.test('a crash is not blamed on a port that the program did without', async () => {
    stream.assign('crash')
    assert.match(await awaitFailure('crash'), /was ended by SIGKILL/)
  })
})
