// Restores a backup of a job with steps. A failure means that the job repeats a step from before
// the backup, or repeats a later one under a key that its receiver does not know (STEP-7).

import assert from 'node:assert/strict'
import test from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { application, job, type SchedulerClient } from '#sdk'
import { awaitOperation, schedctl, startWith } from '#test-cluster/operations/backup/operator'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'

test('after a restore into more shards, only the later steps repeat, under their old keys', async (t) => {
  const location = temporaryDirectory(t)
  const { cluster, client } = await startWith(t, { nodes: 1, shards: 1 }, { location })
  const keys: string[] = []
  const keep = (step: { idempotencyKey: string }): void => void keys.push(step.idempotencyKey)
  const part = job('part', { run: (_: void, { step }) => step.run('work', keep) })
  const main = job('main', {
    async run(_: void, { step }) {
      await step.run('before', keep)
      await step.waitFor('lost', { timeout: '1d' })
      await step.waitFor('kept', { timeout: '1d' })
      await step.run('after', keep)
      await step.call('call', part.with())
      return (await step.enqueue('enqueue', part.with())).id
    },
  })
  const app = application({ name: 'shop', jobs: [main, part], client })
  const finish = async (at: SchedulerClient): Promise<string[]> => {
    assert.equal((await at.queues.stats('default')).snoozedCount, 1)
    assert.equal(await main.handle('main').signal('lost'), 'DELIVERED')
    await part.handle(await main.handle('main').result()).result()
    return keys.splice(0)
  }
  await using worker = await app.start({ log() {} })
  await main.enqueue(undefined, { id: 'main' })
  await eventually('it waits', async () => (await client.getTask('main')).snoozed || 'not yet')
  await main.handle('main').signal('kept')
  const { operation } = await client.call('CreateBackup', {})
  assert.equal(await awaitOperation(client, operation?.operationId), '')
  const [, ...later] = await finish(client)
  assert.equal(new Set(later).size, 3)
  await worker.stop()
  await cluster.killAll()

  const restored = await clusterFor(t, { nodes: 1, shards: 2, name: 'new' })
  const args = ['-d', location, '-c', restored.process(1).configPath]
  const { code, text } = await schedctl(t, 'backup', 'restore', ...args)
  assert.equal(code, 0, text)
  assert.match(text, /signals: +later ones are lost, so send them again; 1 jobs wait/)
  await restored.start()
  const again = clientFor(t, restored, { deadlineMs: 60_000 })
  app.use(again)
  await using _worker = await app.start({ log() {} })
  assert.deepEqual(await finish(again), later)
})
