// Makes a route or a Kafka broker sick, in virtual time, and leaves it so (LIMIT-30, LIMIT-32). A
// failure means that the rest of its host is late, that the problem list does not name it, or that
// it stays held back after it has recovered.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { createPrng } from '#base/prng'
import { choosePartition } from '#engine/delivery/partitions'
import { toTimestamp } from '#engine/kernel/wire-time'
import { listSeeds } from '#seeds'
import {
  connectionRefused,
  countMostOpen,
  playScene,
  type Scene,
  type SceneAnswer,
  type SceneTask,
  webhookTo,
} from '#test-cluster/sim/scene'

const badGateway: SceneAnswer = { outcome: 'THROTTLED', status: 502 }
const serverError: SceneAnswer = {
  outcome: 'FAILED_RETRYABLE',
  status: 500,
  retryAfterMs: 120_000,
  details: { kind: 'HTTP_STATUS', errorType: '', contentType: '', truncated: false },
}
const failures: Record<string, (nowMs: number) => SceneAnswer> = {
  'answers 502': () => badGateway,
  'asks for a pause': () => ({ outcome: 'THROTTLED', status: 429, retryAfterMs: 20_000 }),
  'answers 500': () => serverError,
  refuses: () => connectionRefused,
  resets: () => ({ manner: 'losesAnswer' }),
  hangs: () => ({ manner: 'hangs' }),
  flaps: (nowMs) => (nowMs % 9_000 < 7_000 ? { manner: 'hangs' } : { delayMs: 1_000 }),
  crawls: () => ({ delayMs: 20_000 }),
}

const toWord = (at: number): string =>
  `${at}`.replaceAll(/\d/g, (digit) => 'abcdefghij'.charAt(+digit))
const sickPaths: readonly ((at: number) => string)[] = [
  () => 'api/sick',
  (at) => `api/sick/${at}`,
  (at) => `sick/${toWord(at)}`,
  (at) => `sick-${toWord(at % 3)}`,
]

const leaders = ['a:9092', 'b:9092', 'sick:9092', 'a:9092', 'b:9092', 'sick:9092']
const keys = Array.from({ length: 60 }, (_, at) => `key-${at}`)

function messageTo(isSick: boolean, at: number): SceneTask {
  const some = keys.filter((key) => isSick === (choosePartition(Buffer.from(key), 3) === 2))
  const kafka = { topic: 'orders', key: some[at % some.length] ?? '' }
  return { target: { queue: { connection: 'bus', kafka } } }
}

async function play(part: string, failure: string, seed: number): Promise<void> {
  const prng = createPrng(seed)
  const [nodes, pathOf, spacingMs] = [
    prng.pick([1, 3]),
    prng.pick(sickPaths),
    prng.pick([0, 0, 150]),
  ]
  const targetOf = (isSick: boolean, at: number): SceneTask =>
    part === 'route'
      ? webhookTo('app', isSick ? pathOf(at) : `api/mail/${at}`)
      : messageTo(isSick, at)
  let fail = (): SceneAnswer | undefined => undefined
  const answer = (url: string): SceneAnswer => ({ ...(url.includes('sick') && fail()), leaders })
  const timing = { tickMs: 100, electionTicks: 8, heartbeatTicks: 2 }
  const options = { nodes, shards: 4, timing, webhook: { connectionsPerOrigin: 16 }, answer }
  await playScene(options, async (scene) => {
    const create = (name: string, count: number, everyMs: number): Promise<void> =>
      scene.createTasks(name, count, (at) => ({
        ...targetOf(name === 'sick', at),
        scheduleTime: toTimestamp(scene.nowMs + at * everyMs),
      }))
    await scene.call('CreateConnection', {
      connection: {
        connectionId: 'bus',
        kind: 'CONNECTION_KIND_KAFKA',
        addresses: ['a.example:9092'],
      },
    })
    await scene.call('SetHostLimit', {
      host: 'https://app.example',
      connections: prng.pick([null, { adaptive: true }]),
    })
    fail = () => failures[failure]?.(scene.nowMs)
    await create('sick', 300, spacingMs)
    await scene.pass(2)
    await create('early', 30, 1_200)
    await scene.pass(45)
    await create('late', 60, 0)
    await checkDelays(scene, 'early', 30, 30_000)
    await checkDelays(scene, 'late', 60, 3_000)
    if (failure !== 'flaps') {
      const { problems } = await scene.call('ListProblems', {})
      assert.match(problems.map(({ title }) => title).join('\n'), /(example|bus) .* at .*sick/)
    }
    if (!['crawls', 'flaps', 'answers 500'].includes(failure)) {
      const { length } = scene.requests('sick')
      assert.ok(length <= 150 * nodes, `the sick part got ${length} requests`)
    }
    fail = () => undefined
    await scene.pass(30)
    assert.equal(new Set(scene.requests('sick').map(({ taskId }) => taskId)).size, 300)
  })
}

async function checkDelays(
  scene: Scene,
  name: string,
  count: number,
  maxMs: number,
): Promise<void> {
  for (const { taskId, fromMs, scheduledMs, attempt } of await scene.awaitArrivals(name, count)) {
    assert.ok(fromMs - scheduledMs <= maxMs, `${taskId} was ${fromMs - scheduledMs} ms late`)
    assert.equal(attempt, 1)
  }
}

const cases = {
  route: ['answers 502', 'asks for a pause', 'resets', 'hangs', 'flaps', 'crawls', 'answers 500'],
  partition: ['refuses', 'resets', 'hangs', 'crawls'],
}

for (const seed of listSeeds(1)) {
  for (const [part, names] of Object.entries(cases)) {
    for (const [at, failure] of names.entries()) {
      test(`a ${part} that ${failure} delays no other, with seed ${seed}`, () =>
        play(part, failure, seed * 10 + at))
    }
  }
}

for (const [limit, connections, openMax] of [
  ['the default limit', null, 72],
  ['an adaptive limit', { adaptive: true }, 72],
  ['a fixed limit', { maxPerNode: 64 }, 64],
] as const) {
  test(`LIMIT-33: a route hangs for minutes on all connections of ${limit}`, () => {
    const answer = (url: string): SceneAnswer => (url.includes('sick') ? { manner: 'hangs' } : {})
    return playScene({ nodes: 1, shards: 4, answer }, async (scene) => {
      await scene.call('SetHostLimit', { host: 'https://app.example', connections })
      const attemptTimeout = { seconds: '300' }
      await scene.createTasks('sick', 200, (at) => ({
        ...webhookTo('app', `api/sick/${at}`),
        attemptTimeout,
      }))
      for (const name of ['early', 'late']) {
        await scene.pass(1)
        await scene.createTasks(name, 40, webhookTo('app', 'api/mail'))
        await scene.pass(name === 'early' ? 80 : 10)
        if (openMax > 64) await checkDelays(scene, name, 40, 10_000)
      }
      assert.equal(scene.requests('sick').length, 64)
      assert.equal(countMostOpen(scene.requests('')), openMax)
    })
  })
}

test('LIMIT-33: hanging attempts still count after their shard has got another leader', () => {
  const answer = (url: string): SceneAnswer => (url.includes('sick') ? { manner: 'hangs' } : {})
  return playScene({ nodes: 3, shards: 3, answer }, async (scene) => {
    await scene.call('SetHostLimit', {
      host: 'https://app.example',
      connections: { adaptive: true },
    })
    await scene.pass(10)
    const attemptTimeout = { seconds: '300' }
    await scene.createTasks('sick', 450, { ...webhookTo('app', 'api/sick'), attemptTimeout })
    await scene.pass(1)
    const [first, second] = [await scene.leaderOf(1), await scene.leaderOf(2)]
    await scene.call('TransferLeader', { shardId: 1, targetNodeId: second })
    await scene.call('TransferLeader', { shardId: 2, targetNodeId: first })
    await scene.createTasks('mail', 30, webhookTo('app', 'api/mail'))
    await checkDelays(scene, 'mail', 30, 10_000)
  })
})

test('the problem list counts the attempts of all shards, but only for hosts that have failed', () => {
  const refused: SceneAnswer = { outcome: 'FAILED_PERMANENT', status: 400 }
  const answer = (url: string): SceneAnswer => (url.endsWith('/bad') ? refused : {})
  return playScene({ nodes: 1, answer }, async (scene) => {
    const send = async (host: string, path: string, count: number): Promise<void> => {
      await scene.createTasks(`${host}-${path}`, count, () => webhookTo(host, path))
      await scene.pass(2)
    }
    for (const host of ['healthy', 'flaky', 'broken']) await send(host, 'good', 3)
    await scene.createTasks('insecure', 2, {
      target: { webhook: { url: 'http://flaky.example/bad' } },
    })
    await send('broken', 'bad', 3)
    // The host of the latest dead letter is shown as part of that problem.
    await send('latest', 'bad', 1)
    const { problems } = await scene.call('ListProblems', {})
    const ofReceivers = problems.filter(({ subject }) => subject.endsWith('.example'))
    assert.deepEqual(
      ofReceivers.map(({ subject, detail }) => `${subject}: ${/\d+ of \d+/.exec(detail)?.[0]}`),
      ['broken.example: 3 of 6'],
    )
    const { shards } = scene.cluster.machines[0]?.process?.node ?? assert.fail()
    const reads = { readsDue: false, readsSchedules: false, readsDetails: true }
    const ask = async (wanted: string[]) => {
      const query = { ...reads, scopes: ['default/'], receivers: wanted }
      const answers = await Promise.all(
        [...shards.locals.values()].map(({ queries }) => queries.conditions(query, 1_000)),
      )
      const stats = answers.flatMap(({ receivers = [] }) => receivers.flatMap(([, some]) => some))
      const hasQueues = answers.some(({ details = [] }) => details.length > 0)
      return { hosts: new Set(stats.map(({ host }) => host)), hasQueues }
    }
    assert.deepEqual(await ask([]), {
      hosts: new Set(['http://flaky.example', 'https://broken.example', 'https://latest.example']),
      hasQueues: true,
    })
    assert.deepEqual(await ask(['default/https://flaky.example']), {
      hosts: new Set(['https://flaky.example']),
      hasQueues: false,
    })
  })
})

test('a failing route stays a problem after a thousand other hosts have displaced its counts', () => {
  const answer = (url: string): SceneAnswer => (url.endsWith('/bad') ? serverError : {})
  return playScene({ nodes: 1, shards: 1, answer }, async (scene) => {
    const retryPolicy = { minBackoff: { seconds: 3_000 }, maxBackoff: { seconds: 3_000 } }
    await scene.createTasks('bad', 8, { ...webhookTo('app', 'bad'), retryPolicy })
    await scene.pass(2)
    await scene.createTasks('other', 1_000, (at) => webhookTo(`h${at}`))
    await scene.pass(10)
    await scene.createTasks('good', 3, webhookTo('app', 'good'))
    await scene.pass(6)
    const { problems } = await scene.call('ListProblems', {})
    assert.match(problems.map(({ title }) => title).join(), /app.example is failing at \/bad/)
  })
})

test('a failing receiver is no problem for long once its tasks have moved', () => {
  const answer = (url: string): SceneAnswer =>
    url.endsWith('/bad') ? { ...serverError, error: 'down' } : {}
  return playScene({ nodes: 1, shards: 1, answer }, async (scene) => {
    const retryPolicy = { minBackoff: { seconds: 3_000 }, maxBackoff: { seconds: 3_000 } }
    await scene.createTasks('bad', 1, { ...webhookTo('app', 'bad'), retryPolicy })
    const listRemedies = async (): Promise<string> => {
      const { problems } = await scene.call('ListProblems', {})
      const ofReceivers = problems.filter(({ kind }) => kind === 'PROBLEM_KIND_RECEIVER_DOWN')
      return ofReceivers.map(({ remedy }) => remedy).join()
    }
    await scene.pass(10)
    assert.match(await listRemedies(), /Waiting tasks resume automatically/)
    const { tasks } = await scene.call('ListTasks', {})
    const taskId = tasks[0]?.taskId ?? ''
    await scene.call('UpdateTask', { task: { taskId, ...webhookTo('other') } })
    await scene.pass(15)
    assert.match(await listRemedies(), /retry the tasks that have failed/)
    await scene.call('RunTask', { taskId })
    await scene.pass(50)
    assert.equal(await listRemedies(), '')
  })
})
