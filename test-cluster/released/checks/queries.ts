// Queries whose answer a node collects from the leaders of all shards. Each must be right while those
// leaders run different versions.

import assert from 'node:assert/strict'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { receiverHost } from '../fill/step.ts'
import { getList } from '../answers/questions.ts'
import { ask, askAll, asString, describeIfTransient, type JsonObject } from '../rest.ts'

const home = '/v1/namespaces/queried'
/** These ids are in creation order, which deliberately differs from their sort order. */
const pending = Array.from({ length: 12 }, (_, at) => `pending-${(at * 5) % 12}`)
const dead = ['dead-1', 'dead-2', 'dead-3']

interface Query {
  readonly path: string
  readonly read: (answer: JsonObject) => unknown
  readonly expected: unknown
}

const idsOf = (answer: JsonObject): string[] =>
  getList(answer, 'tasks').map(({ taskId }) => asString(taskId))

function buildQueries(middleTime: string): Query[] {
  const newest = 'tasks?orderBy=create_time%20desc&pageSize=5'
  const since = `filter.createTime.from=${middleTime}`
  const all = [...dead, ...pending].toReversed()
  const later = all.slice(0, pending.length / 2)
  return [
    { path: newest, read: idsOf, expected: all },
    { path: `${newest}&${since}`, read: idsOf, expected: later },
    { path: `tasks:count?${since}`, read: ({ count }) => Number(count), expected: later.length },
    {
      path: 'tasks:countFailures',
      read: (answer) => getList(answer, 'groups').map((group) => Number(group['deadLetterCount'])),
      expected: [dead.length],
    },
    {
      // Receivers are known in memory only, so a restart may have forgotten this one.
      path: 'receivers',
      read: (answer) => getList(answer, 'receivers').every((one) => one['namespace'] === 'queried'),
      expected: true,
    },
    { path: 'forecast', read: dueCountOf, expected: pending.length },
    {
      // A node that ignored the namespace would add the tasks of all others.
      path: 'activity',
      read: (answer) => createdCountOf(answer) <= all.length,
      expected: true,
    },
    {
      // A period that no running node has observed must be marked incomplete, and not silently
      // undercounted.
      path: 'history',
      read: (answer) =>
        getList(answer, 'steps').some((step) => step['incomplete'] === true) ||
        Number((answer['total'] as JsonObject)['createdCount']) === all.length,
      expected: true,
    },
    {
      path: 'events?taskId=dead-2&types=EVENT_TYPE_TASK_FAILED',
      read: (answer) => getList(answer, 'events').map(({ taskId }) => taskId),
      expected: ['dead-2'],
    },
  ]
}

function dueCountOf({ forecast }: JsonObject): number {
  const { taskCounts } = forecast as { readonly taskCounts: readonly number[] }
  return taskCounts.reduce((sum, count) => sum + count, 0)
}

function createdCountOf(answer: JsonObject): number {
  return getList(answer, 'steps').reduce((sum, step) => sum + Number(step['createdCount'] ?? 0), 0)
}

/**
 * Fills a namespace that does not change afterwards, and returns the queries with their expected
 * results. `port` is that of the receiver (answering.ts).
 */
export async function prepareQueries(address: string, port: number): Promise<readonly Query[]> {
  const webhook = (path: string): object => ({
    webhook: { url: `http://${receiverHost}:${port}/${path}` },
  })
  await ask(address, 'POST /v1/namespaces', { namespace: { namespace: 'queried' } })
  const create = async (task: object): Promise<string> => {
    const answer = await ask(address, `POST ${home}/tasks`, { task })
    const createTime = asString((answer['task'] as JsonObject)['createTime'])
    // Tasks that two shards create in the same millisecond have no defined order.
    await eventually(
      'a later time',
      async () => Date.now() > Date.parse(createTime) + 1 || 'not yet',
    )
    return createTime
  }
  for (const taskId of dead) await create({ taskId, target: webhook('bad-request') })
  const times: string[] = []
  for (const taskId of pending)
    times.push(await create({ taskId, target: webhook('ok'), delay: '7200s' }))
  await eventually('the dead letters', async () => {
    const { count } = await ask(address, `GET ${home}/tasks:count?filter.states=TASK_STATE_FAILED`)
    return Number(count) === dead.length || `there are ${asString(count)}`
  })
  return buildQueries(times[pending.length / 2] ?? '')
}

/** Checks each query's result. Retries if the node is busy or leaderless. */
export async function assertQueriesAreRight(
  address: string,
  queries: readonly Query[],
): Promise<void> {
  for (const { path, read, expected } of queries) {
    const answer = await eventually(`an answer to ${path}`, () =>
      askAll(address, `GET ${home}/${path}`).catch(describeIfTransient),
    )
    assert.deepEqual(read(answer), expected, `${address}: ${path}`)
  }
}
