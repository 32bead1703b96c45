// Checks the ids by which JetStream drops repeats, during an upgrade from 0.7.0. A task that the
// release may have sent must keep the release's id, or its retry would be stored a second time.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { SchedulerClient } from '#sdk'
import { startNatsBroker } from '../features/brokers/brokers.ts'
import { eventually } from '../rig/cluster-fixture.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'

interface BrokerChecks {
  upgraded(): Promise<void>
  finalized(): Promise<void>
}

/** Call this while all nodes run the release. Returns undefined if NATS is not available. */
export async function prepareBrokerChecks(
  t: TestContext,
  client: SchedulerClient,
): Promise<BrokerChecks | undefined> {
  // Without NATS only this subtest is skipped, and not the whole upgrade.
  const starting = startNatsBroker()
  await t.test('NATS starts', async (sub) => void (await orSkip(sub, starting)))
  const broker = await starting.catch(() => undefined)
  if (broker === undefined) return undefined
  t.after(() => broker.stop())
  const basic = { username: 'guest', password: 'guest' }
  await client.credentials.create({ credentialId: 'nats', basic, allowedHosts: ['127.0.0.1'] })
  const login = { addresses: [`127.0.0.1:${broker.port}`], credential: 'nats' }
  await client.connections.create({ connectionId: 'nats', kind: 'NATS', ...login })
  const message = { connection: 'nats', nats: { subject: 'orders.new' } }
  const create = (taskId: string, delayMs = 0) =>
    client.createTask({ taskId, message, payload: taskId, delayMs })
  const readSentId = async (taskId: string) => {
    await client.waitTask(taskId)
    return (await broker.read()).find(({ body }) => body === taskId)?.headers['nats-msg-id']
  }
  const send = (taskId: string) => create(taskId).then(() => readSentId(taskId))
  const options = { mechanism: 'AWS_MSK_IAM' }
  const connectMsk = () =>
    client.connections.create({ connectionId: 'msk', kind: 'KAFKA', ...login, options })

  assert.equal(await send('by-release'), 'by-release')
  await create('waiting', 3_600_000)
  return {
    async upgraded() {
      assert.equal(await send('not-finalized'), 'not-finalized')
      await assert.rejects(connectMsk(), /not finalized|AWS_MSK_IAM/)
    },
    async finalized() {
      let count = 0
      await eventually('new tasks are stamped', async () => {
        const id = `${await send(`new-${++count}`)}`
        return id.startsWith(`default/new-${count}/`) || id
      })
      await client.updateTask('waiting', { at: Date.now() })
      assert.equal(await readSentId('waiting'), 'waiting')
      await connectMsk()
    },
  }
}
