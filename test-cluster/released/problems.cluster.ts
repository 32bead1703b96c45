// Tests the list of problems in a cluster of mixed versions. A failure means that during an upgrade
// the list of problems fails or is falsely empty, or something is stored that the released version
// cannot read.

import assert from 'node:assert/strict'
import test from 'node:test'
import { eventually, within } from '../rig/cluster-fixture.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { eventMsMax, startReleased } from './mixed-cluster.ts'
import { lastBeforeLevel10 } from './released-program.ts'
import { ask } from './rest.ts'

test('a new node among released ones lists what they tell, and says what they do not', {
  timeout: 280_000,
}, async (t) => {
  const mixed = await orSkip(t, startReleased(t, lastBeforeLevel10))
  if (mixed === undefined) return
  const { cluster, client, install } = mixed
  await client.queues.create({ queueId: 'night' })
  await client.queues.pause('night')
  await client.createTask({ queue: 'night', worker: { handler: 'h' } })
  await install(1, 'new')
  await within(eventMsMax, 'node 1 is ready', cluster.ready())
  const call = (line: string, body?: object) =>
    ask(cluster.nodes[0]?.admin ?? '', line.replace(' ', ' /v1/namespaces/default/'), body)
  await eventually('the problems', async () => {
    const said = JSON.stringify(await call('GET problems'))
    return (said.includes('"queue-paused/night"') && said.includes('"unchecked/version"')) || said
  })
  const problem = { problemId: 'queue-paused/night' }
  await assert.rejects(call('POST problems:acknowledge', problem), /NODE_TOO_OLD/)
  const rule = { ruleId: 'r', channels: ['team'], missedRuns: {} }
  await assert.rejects(call('POST notificationRules', { rule }), /NODE_TOO_OLD/)
})
