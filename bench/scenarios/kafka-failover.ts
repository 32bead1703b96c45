// Publishes a backlog to three Kafka brokers, and kills a partition's leader and then a schedd node
// in the middle. Then it reads the topic, and looks for lost, repeated and reordered messages.

import type { TaskInput } from '#sdk'
import { type Kafka, type KafkaRecord, startKafka } from '../../test-cluster/servers/kafka.ts'
import { connectKafka, partitionCount } from '../destinations.ts'
import { IdBitmap } from '../id-bitmap.ts'
import { type Lab, pause } from '../lab.ts'
import { register } from '../registration.ts'
import {
  describeFaults,
  type Scenario,
  type ScenarioOptions,
  type ScenarioResult,
} from '../scenario.ts'

const tasksDefault = 100_000
/** Of each run of this many tasks, every other one has the same ordering key. */
const tasksPerKey = 100
const drainMsMax = 600_000
const pollMs = 200
const topic = 'orders'
/** The retries outlast Kafka's election, which takes about ten seconds. */
const retry = { maxAttempts: 50, minBackoffMs: 500, maxBackoffMs: 2_000 }

export const kafkaFailover: Scenario = {
  name: 'kafka-failover',
  summary: "a backlog to three Kafka brokers; a partition's leader is killed, and then a node",
  isLong: true,
  async run(lab, options) {
    if (lab.cluster.nodes.length < 3) throw new Error('kafka-failover needs --nodes 3')
    const kafka = await startKafka({ brokerCount: 3 })
    try {
      return await run(lab, kafka, options)
    } finally {
      await kafka.stop()
    }
  },
}

async function run(lab: Lab, kafka: Kafka, options: ScenarioOptions): Promise<ScenarioResult> {
  const count = options.tasks ?? tasksDefault
  const queue = `kafka-failover-${options.run}`
  await kafka.createTopic(topic, { partitions: partitionCount })
  const errors = await fillPausedQueue(lab, queue, await connectKafka(lab, kafka), count)
  const { topics } = await kafka.admin.metadata({ topics: [topic], forceUpdate: true })
  const leader = kafka.brokers[topics.get(topic)?.partitions[0]?.leader ?? -1]
  if (leader === undefined) throw new Error('the first partition has no leader')

  const meter = await lab.startMeter()
  const startedMs = performance.now()
  await lab.client.queues.resume(queue)
  const openAtBrokerKill = await awaitOpenTasks(lab, queue, 0.75 * count)
  await leader.server.end('SIGKILL')
  // The costs end here, because a dead node's usage cannot be read.
  const costs = await meter.lap()
  meter.stop()
  const openAtNodeKill = await awaitOpenTasks(lab, queue, 0.5 * count)
  await lab.cluster.process(1).kill()
  await awaitOpenTasks(lab, queue, 0)
  const drainMs = performance.now() - startedMs
  await lab.cluster.restart(1)

  const records = await kafka.read(topic)
  const ids = new IdBitmap('', count)
  for (const { body } of records) ids.mark(body)
  const exactness = ids.exactness()
  const reordered = countReordered(records)
  const attempts = records.map(({ body, headers }) => `${body} ${headers['task-fencing-token']}`)
  const doubled = attempts.length - new Set(attempts).size
  const { count: failed } = await lab.client.countTasks({ queues: [queue], states: ['FAILED'] })
  return {
    figures: [
      { name: 'all finished after', value: drainMs, unit: 'ms' },
      { name: 'open when the broker was killed', value: openAtBrokerKill, unit: 'tasks' },
      { name: 'open when the node was killed', value: openAtNodeKill, unit: 'tasks' },
      { name: 'repeated', value: exactness.duplicates, unit: 'messages' },
      { name: 'out of order', value: reordered, unit: 'messages', bar: { atMost: 0 } },
    ],
    tasks: 0,
    costs,
    costsAtRest: costs,
    exactness,
    faults: [
      ...errors,
      ...describeFaults(exactness),
      ...(failed > 0 ? [`${failed} tasks have failed`] : []),
      ...(reordered > 0 ? [`${reordered} messages follow a later one of their key`] : []),
      ...(doubled > 0 ? [`${doubled} messages were stored twice by one attempt`] : []),
      ...(openAtNodeKill === 0 ? ['the tasks had finished before the node was killed'] : []),
    ],
  }
}

/**
 * Creates the tasks, and returns the reasons for refusals. A task's payload is its number, because
 * the server chooses the ids of ordered tasks.
 */
async function fillPausedQueue(
  { client }: Lab,
  queue: string,
  connection: string,
  count: number,
): Promise<readonly string[]> {
  await client.queues.create({ queueId: queue })
  await client.queues.pause(queue)
  const firstDueMs = Date.now()
  const buildTask = (number: number, at: number): TaskInput => ({
    queue,
    at,
    retry,
    payload: `${number}`,
    message: { connection, kafka: { topic } },
    orderingKey: findOrderingKey(number) ?? '',
  })
  const { errors } = await register({
    prefix: '',
    count,
    perBatch: tasksPerKey,
    dueMs: (number) => firstDueMs + (number % tasksPerKey),
    addMany: async (tasks, from) => {
      const results = await client.batchCreateTasks(
        tasks.map(({ at }, i) => buildTask(from + i, at)),
      )
      return results.flatMap(({ error }) => (error ? [{ taskId: '', why: error.message }] : []))
    },
  })
  return errors
}

/** Waits until at most `countMax` tasks are open, and returns how many are. */
async function awaitOpenTasks(lab: Lab, queue: string, countMax: number): Promise<number> {
  for (const untilMs = performance.now() + drainMsMax; ; await pause(pollMs)) {
    const open = await lab.countOpenTasks(queue)
    if (open <= countMax) return open
    if (performance.now() > untilMs) throw new Error(`${open} tasks did not finish in time`)
  }
}

/** A repeat counts too, unless it comes before the next message of its key. */
function countReordered(records: readonly KafkaRecord[]): number {
  const highest = new Map<string, number>()
  let count = 0
  for (const { body } of records) {
    const key = findOrderingKey(Number(body))
    if (key === undefined) continue
    if (Number(body) < (highest.get(key) ?? 0)) count += 1
    else highest.set(key, Number(body))
  }
  return count
}

function findOrderingKey(number: number): string | undefined {
  return number % 2 === 0 ? `key-${Math.floor(number / tasksPerKey)}` : undefined
}
