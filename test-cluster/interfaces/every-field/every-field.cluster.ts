// Checks that every field of a task, schedule or queue survives each path through the system: the
// clients, jobs, schedctl's options, updates, resource files, the Raft log and a shard's files. A
// "route" is one way to call the server. The fields are read from the schema; if the server rejects
// a new one, see samples.ts.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { behaviorOf } from '#proto'
import { Schedctl } from '../../../cli/testing/schedctl-process.ts'
import { startFixture } from '#test-cluster/rig/cluster-fixture'
import { cliRoute, type RunSchedctl } from './cli-route.ts'
import { goRoute, pythonRoute } from './driver-routes.ts'
import { buildJobSamples } from './job-samples.ts'
import { createRestCaller, createNamespace, restRoute } from './rest-route.ts'
import type { Kind, Route, Step } from './route.ts'
import { fillPlaceholders, type JsonObject, namespace, buildSamples, typeOf } from './samples.ts'
import { sdkRoute } from './sdk-route.ts'

const kinds = ['Task', 'Schedule', 'Queue'] as const

interface Sample {
  readonly kind: Kind
  readonly value: JsonObject
}

interface Stored extends Sample {
  readonly id: string
}

test('every field arrives, stays and comes back', async (t) => {
  // Ignore the server's warnings about settings that have no effect in combination.
  const onWarning = (): void => {}
  const options = { cluster: { nodes: 1 }, client: { namespace, onWarning } }
  const { cluster, client, receiver } = await startFixture(t, options)
  const admin = cluster.nodes[0]?.admin ?? ''
  const { host } = new URL(receiver.url)
  const ask = createRestCaller(admin)
  const rest = restRoute(ask, namespace)
  const schedctl = await schedctlFor(t, cluster.endpoints.join())
  await createNamespace(ask, { namespace, host })

  /** Sends all samples through the route, and verifies them through REST. */
  const send = async (route: Route, how: typeof created, prefix: string): Promise<Stored[]> => {
    const samples = kinds.flatMap((kind) =>
      buildSamples(kind, 'request').map((sample, at) => {
        const value = fillPlaceholders(sample, { tag: `${prefix}-${at}`, host })
        return { kind, value: route.selectSupportedFields?.(kind, value) ?? value }
      }),
    )
    const sent = await how(route, samples, rest)
    await assertStored(rest, sent)
    return sent
  }
  const originals = await send(rest, created, 'rest')
  const stored = [...originals, ...(await send(rest, updated, 'rest-update'))]

  await t.test('export and apply keep the fields', async () => {
    await createNamespace(ask, { namespace: 'copy', host })
    const file = join(cluster.directory, 'resources.yaml')
    writeFileSync(file, await schedctl(['-n', namespace, 'export']))
    await schedctl(['-n', 'copy', 'apply', '-f', file])
    const copies = originals
      .filter(({ kind }) => kind !== 'Task')
      .map((one) => ({ ...one, value: { ...one.value, namespace: 'copy' } }))
    await assertStored(restRoute(ask, 'copy'), copies)
  })

  const routes: Readonly<Record<string, (t: TestContext) => Promise<Route | undefined>>> = {
    node: async () => sdkRoute(client),
    python: (sub) => pythonRoute(sub, admin),
    go: (sub) => goRoute(sub, admin),
    schedctl: async () => cliRoute((args) => schedctl(['-n', namespace, ...args]), receiver.url),
  }
  for (const [name, routeFor] of Object.entries(routes)) {
    await t.test(name, async (sub) => {
      const route = await routeFor(sub)
      if (route === undefined) return
      await sub.test('creates', async () => void (await send(route, created, name)))
      await sub.test('updates', async () => void (await send(route, updated, `${name}-update`)))
      await sub.test('reads', () => assertStored(route, originals))
      if (name === 'schedctl') return
      await sub.test('has every field of an answer', () => assertDecodes(route, host))
      await sub.test('sends every option of a job', async () => {
        const samples = buildJobSamples(name, host)
        await occupyIds(samples, rest)
        for (const { expected, ...sample } of samples) {
          const id = String(await route.createByJob?.(sample))
          await assertStored(rest, [{ kind: sample.kind, id, value: expected }])
        }
      })
    })
  }

  await t.test('a run has every field of its template', async () => {
    for (const { id, value } of originals.filter(({ kind }) => kind === 'Schedule')) {
      const { task } = await ask('POST', `namespaces/${namespace}/schedules/${id}:trigger`, {})
      const { taskId } = task as { taskId: string }
      const run = { kind: 'Task', id: taskId, value: value['taskTemplate'] as JsonObject } as const
      await assertStored(rest, [run])
      stored.push(run)
    }
  })

  const restart = async (): Promise<void> => {
    await cluster.killAll()
    await cluster.start()
  }
  await t.test('the fields survive a restart from the log', async () => {
    await restart()
    await assertStored(rest, stored)
  })
  await t.test('the fields survive a flush and a restart from the files', async () => {
    for (let shard = 0; shard <= 16; shard += 1) {
      const { compactedIndex } = await ask('POST', `cluster/shards/${shard}:compact`, {})
      assert.ok(Number(compactedIndex) > 0)
    }
    await restart()
    await assertStored(rest, stored)
  })
})

async function schedctlFor(t: TestContext, endpoint: string): Promise<RunSchedctl> {
  const schedctl = new Schedctl()
  await schedctl.start()
  t.after(() => schedctl.stop())
  return async (args) => {
    const { code, stdout, stderr } = await schedctl.run(['--endpoint', endpoint, ...args])
    assert.equal(code, 0, `schedctl ${args.join(' ')}\n${stderr}`)
    return stdout
  }
}

/**
 * Creates tasks under the samples' ids. `if_exists` is not stored, so it can be observed only by
 * replacing an existing task.
 */
async function occupyIds(samples: readonly Sample[], rest: Route): Promise<void> {
  const taken = samples.flatMap(({ kind, value: { taskId, ifExists } }) =>
    taskId && ifExists ? [{ op: 'create', kind, value: { ...bare[kind], taskId } } as const] : [],
  )
  await rest.run(taken)
}

async function created(route: Route, samples: Sample[], rest: Route): Promise<Stored[]> {
  await occupyIds(samples, rest)
  const ids = await route.run(samples.map((sample) => ({ op: 'create', ...sample })))
  return samples.map((sample, at) => ({ ...sample, id: String(ids[at]) }))
}

/** The minimal resources, which share no value with the samples. */
const before = { target: { worker: { handler: 'before' } } }
const bare: Readonly<Record<Kind, JsonObject>> = {
  Task: { ...before, delay: '86400s' },
  Schedule: { spec: { cron: ['@yearly'] }, taskTemplate: before },
  Queue: {},
}

/**
 * Creates each resource with its immutable fields, and sets all others by an update through the
 * route.
 */
async function updated(route: Route, samples: Sample[], rest: Route): Promise<Stored[]> {
  const part = ({ kind, value }: Sample, wantsFixed: boolean): JsonObject => {
    const immutable = typeOf(kind).fieldsArray.filter((one) => behaviorOf(one) === 'IMMUTABLE')
    const fixed = [...immutable.map(({ name }) => name), 'initialPauseReason', 'ifExists']
    if ('orderingKey' in value) fixed.push('queue')
    const entries = Object.entries(value)
    return Object.fromEntries(entries.filter(([name]) => fixed.includes(name) === wantsFixed))
  }
  const starts = samples.map((one) => ({
    ...one,
    value: { ...bare[one.kind], ...part(one, true) },
  }))
  const made = await created(rest, starts, rest)
  const stored = samples.map((sample, at) => ({ ...sample, id: made[at]?.id ?? '' }))
  await route.run(stored.map((one) => ({ op: 'update', ...one, value: part(one, false) })))
  return stored
}

async function assertStored(route: Route, resources: readonly Stored[]): Promise<void> {
  const results = await route.run(resources.map(({ kind, id }) => ({ op: 'get', kind, id })))
  const faults = resources.flatMap(({ kind, id, value }, at) => {
    const { delay, ifExists: _, initialPauseReason: reason, ...plain } = value
    const answer = reason === undefined ? plain : { ...plain, pause: { reason } }
    const found = differences(route.shown?.(kind, answer) ?? answer, results[at], kind)
    if (delay !== undefined && delayOf(results[at]) !== delay) found.push('Task.delay is lost')
    return found.map((fault) => `${fault} (${id})`)
  })
  assertNone(faults)
}

/**
 * Returns the task's delay rounded to ten minutes, because it counts from shortly before the
 * commit.
 */
function delayOf(task: unknown): string {
  const { scheduleTime, updateTime } = task as { scheduleTime: string; updateTime: string }
  const delayMs = new Date(scheduleTime).getTime() - new Date(updateTime).getTime()
  return `${Math.round(delayMs / 600_000) * 600}s`
}

/**
 * Checks that the route decodes every field of a response. The responses are generated, because a
 * real one never has all fields set.
 */
async function assertDecodes(route: Route, host: string): Promise<void> {
  const steps = ([...kinds, 'Attempt', 'DeadLetter'] as const).flatMap((kind) =>
    buildSamples(kind, 'response').map(
      (one) =>
        ({ op: 'decode', kind, value: fillPlaceholders(one, { tag: 'a', host }) }) satisfies Step,
    ),
  )
  const results = await route.run(steps)
  const faults = steps.flatMap(({ kind, value }, at) =>
    differences(route.shown?.(kind, value) ?? value, results[at], kind),
  )
  assertNone(faults)
}

/** Fails if there are faults, and reports each field only once. */
function assertNone(faults: readonly string[]): void {
  const byField = new Map(faults.map((fault) => [fault.split(' ')[0], fault]))
  assert.ok(faults.length === 0, [...byField.values()].join('\n'))
}

/**
 * Lists the differences. `actual` may have extra members, such as defaults and server-assigned
 * fields.
 */
function differences(expected: unknown, actual: unknown, path: string): string[] {
  const isList = Array.isArray(expected) && Array.isArray(actual)
  const isObject = expected?.constructor === Object && actual?.constructor === Object
  if (isObject || (isList && expected.length === actual.length)) {
    return Object.entries(expected).flatMap(([name, value]) =>
      differences(value, Reflect.get(actual, name), `${path}.${name}`),
    )
  }
  if (isDeepStrictEqual(expected, actual)) return []
  return [`${path} is ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`]
}
