// Checks that limits hold while nodes of two versions hand out each other's permits. Nodes 1 and 3
// each serve a stream and a poller. Each of these workers has a handler of its own, so a backlog
// drains only if all four make progress.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { setTimeout as workFor } from 'node:timers/promises'
import { type SchedulerClient, Worker } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { eventMsMax, type MixedCluster } from '../mixed-cluster.ts'
import { rootKey } from '../node-at.ts'
import { getList } from '../answers/questions.ts'
import { ask, asString, type JsonObject } from '../rest.ts'

const limits = {
  narrow: { maxConcurrentDispatches: 2 },
  slow: { maxDispatchesPerSecond: 4, maxBurstSize: 1 },
}
const queues = Object.keys(limits)
const handlers = ['stream-1', 'poll-1', 'stream-3', 'poll-3']
const tasksPerQueue = 16
/** The bucket and both shards may each hold a token. */
const tokensAheadMax = 3

export async function createLimitedQueues(client: SchedulerClient): Promise<void> {
  for (const [queueId, rateLimit] of Object.entries(limits))
    await client.call('CreateQueue', { queue: { queueId, rateLimit, slowStart: { seconds: 0 } } })
}

export async function checkLimits({ cluster, client }: MixedCluster): Promise<void> {
  const [unfinished, running] = [new Set<string>(), new Set<string>()]
  let [runningMax, lastSlowMs, isOver] = [0, 0, false]
  const run = async ({ taskId }: { readonly taskId: string }): Promise<void> => {
    if (taskId.startsWith('slow')) lastSlowMs = Date.now()
    else runningMax = Math.max(runningMax, running.add(taskId).size)
    await workFor(300)
    running.delete(taskId)
    unfinished.delete(taskId)
  }
  const serve = async (nodeId: number): Promise<void> => {
    const node = cluster.nodes[nodeId - 1] ?? assert.fail()
    const post = (path: string, fields: object): Promise<JsonObject> => {
      const body = { ...fields, requestId: randomUUID() }
      const call = `POST /v1/namespaces/default/tasks${path}`
      return eventually(call, () => ask(node.admin, call, body).catch(String))
    }
    const access = { endpoints: [node.client], apiKey: rootKey }
    await using stream = new Worker({ ...access, queues, handlers: { [`stream-${nodeId}`]: run } })
    await stream.start()
    const workerId = `poll-${nodeId}`
    for (;;) {
      const answer = await post(':lease', { workerId, queues, handlers: [workerId], wait: '1s' })
      for (const assignment of getList(answer, 'assignments')) {
        const { task, attempt } = assignment as Readonly<Record<string, JsonObject>>
        const report = { taskId: asString(task?.['taskId']), leaseToken: attempt?.['leaseToken'] }
        await run(report)
        await post(`/${report.taskId}:complete`, { report })
      }
      if (isOver) return
    }
  }
  const drain = async (): Promise<void> => {
    const fromMs = Date.now()
    const tasks = queues.flatMap((queue) =>
      Array.from({ length: tasksPerQueue }, (_, at) => {
        const handler = handlers[at % handlers.length] ?? ''
        return { taskId: `${queue}-${handler}-${fromMs}-${at}`, queue, worker: { handler } }
      }),
    )
    for (const { taskId } of tasks) unfinished.add(taskId)
    await Promise.all(tasks.map((task) => client.createTask(task)))
    const hasDrained = async () => unfinished.size === 0 || [...unfinished].join()
    await eventually('the limited tasks end', hasDrained, { timeoutMs: eventMsMax })
    assert.ok(runningMax <= limits.narrow.maxConcurrentDispatches, `${runningMax} ran at once`)
    const accrued = (limits.slow.maxDispatchesPerSecond * (lastSlowMs - fromMs)) / 1_000
    assert.ok(tasksPerQueue <= accrued + tokensAheadMax, `the rate allowed only ${accrued}`)
  }
  await Promise.all([serve(1), serve(3), drain().finally(() => (isOver = true))])
}
