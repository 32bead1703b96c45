// Checks that bulk calls reject misspelt fields. Otherwise, a typo could change more tasks than
// intended.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { SchedulerClient } from '../index.ts'
import { ScriptedCluster } from '../testing/scripted-cluster.ts'

const cluster = await ScriptedCluster.start()
const client = new SchedulerClient({ endpoints: cluster.endpoints })
const { schedules, queues } = client
after(() => {
  client.close()
  cluster.stop()
})

const calls: readonly ((filter: object, options?: object) => Promise<unknown>)[] = [
  (filter, options) => schedules.pauseAll(filter, options),
  (filter, options) => schedules.resumeAll(filter, options),
  (filter, options) => schedules.deleteAll(filter, options),
  (filter, options) => queues.redriveAll(filter, options),
  (filter, options) => queues.purgeDeadLetters(filter, options),
]
const untyped = (value: object): object => value
const refused = (call: Promise<unknown>, message: RegExp) =>
  assert.rejects(call, { code: 'INVALID_ARGUMENT', message })

test('a misspelt filter field is refused', async () => {
  await refused(schedules.deleteAll(untyped({ queue: 'mail' })), /queue: is not a field/)
  for (const call of calls) await refused(call({ label: 'a' }), /label: is not a field/)
  await refused(queues.redriveAll({ endTime: untyped({ to: 1 }) }), /endTime.to: is not a field/)
})

test('a misspelt option is refused', async () => {
  const options = untyped({ dryrun: true })
  for (const call of calls) await refused(call({}, options), /dryrun: is not a field/)
  await refused(queues.purge('mail', options), /dryrun: is not a field/)
})

test('a filter whose parts are all empty is refused', async () => {
  for (const filter of [{ target: undefined }, { queues: [] }, { target: '', queues: [''] }]) {
    for (const call of calls) await refused(call(filter), /says nothing/)
  }
})

test('a time range without an end is refused', async () => {
  for (const endTime of [{ until: undefined }, { from: null }, {}].map(untyped)) {
    await refused(queues.purgeDeadLetters({ endTime }), /endTime: says nothing/)
    await refused(queues.purgeDeadLetters({ queue: 'a', endTime }), /endTime: says nothing/)
  }
  const endTime = untyped(new Date('2027-01-01'))
  await refused(queues.purgeDeadLetters({ endTime }), /endTime: is of the class Date/)
})

test('an empty part beside a filled part is refused', async () => {
  for (const call of calls) {
    await refused(call({ queues: ['a'], labelSelector: '' }), /labelSelector: is empty/)
    await refused(call({ queues: ['a'], target: undefined }), /target: is empty/)
    await refused(call({ queues: [], target: 'a' }), /queues: is empty/)
  }
  const endTime = untyped({ from: new Date('2027-01-01'), until: undefined })
  await refused(queues.purgeDeadLetters({ endTime }), /endTime.until: is empty/)
})

test('declared options reach the server', async () => {
  const common = { namespace: 'n', requestId: 'r', deadlineMs: 5000, reason: '' }
  const signal = new AbortController().signal
  const options = { ...common, signal, dryRun: true, maxAffected: 5, perSecond: 2 }
  const until = new Date('2027-01-01')
  const sent = [
    schedules.pauseAll({}, { ...options, until }),
    schedules.resumeAll({ nextRunUntil: until }, { ...options, catchUp: true }),
    schedules.deleteAll({ queues: ['a'] }, { ...options, cancelTasks: true }),
    queues.purgeDeadLetters({ queue: 'a', endTime: { until } }, options),
  ]
  // The scripted cluster has no bulk methods, so this code is its answer.
  await Promise.all(sent.map((call) => assert.rejects(call, { code: 'UNIMPLEMENTED' })))
})
