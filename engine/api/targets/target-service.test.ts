// Tests disabling and enabling webhook targets. A failure means that a receiver that is permanently
// gone is called forever, a re-enabled one is not called, or one dead URL disables its whole host.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import {
  type DisabledTargetMessage,
  DisabledTargets,
  disablingMax,
} from '#engine/catalog/disabled-targets'
import { ResourceView } from '#engine/catalog/resource-view'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { SchedulerError } from '#engine/kernel/errors'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { apiCodec, type MessageInputs, type MessageName } from '#proto'
import { bindMethods } from '../testing/bound-methods.ts'
import { targetMethods } from './target-service.ts'

const call = { timeoutMs: 1_000 }
const url = 'https://hooks.example/services/a'
const at = { namespace: 'default', url, credential: '' }

function fixture() {
  const store = new SoloTable()
  const clock = new FrozenClock()
  const told: string[] = []
  const warn = (message: string): void => {
    told.push(message)
  }
  const context = { store, view: new ResourceView(store), clock, random: createPrng(1).range }
  const targets = new DisabledTargets({ store: () => store, clock, warn })
  return { store, context, told, targets, service: bindMethods(targetMethods, context) }
}

function wire<Name extends MessageName>(name: Name, message: MessageInputs[Name]) {
  const codec = apiCodec(name)
  return codec.decode(codec.encode(message))
}

const listed = (answer: object): readonly DisabledTargetMessage[] =>
  (answer as { targets: DisabledTargetMessage[] }).targets

async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
    return 'ok'
  } catch (error) {
    if (error instanceof SchedulerError) return error.code
    throw error
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('an answer disables its own URL and credential, until somebody enables it (TARGET-1)', async () => {
  const { targets, service } = fixture()
  assert.equal(targets.refusalOf(at), undefined)
  targets.disable(at, { taskId: 't-1', reason: 'the receiver answered 410' })
  await turn()
  const refusal = targets.refusalOf(at) ?? ''
  assert.match(
    refusal,
    /disabled since .* by the answer to task t-1: .*410; .*schedctl target enable/,
  )
  const same = { ...at, url: 'HTTPS://HOOKS.example:443/services/./a#part' }
  assert.notEqual(targets.refusalOf(same), undefined, 'however it is written')
  const others = [
    { ...at, url: 'https://hooks.example/services/b' },
    { ...at, url: `${url}?channel=2` },
    { ...at, credential: 'other' },
    { ...at, namespace: 'another' },
  ]
  for (const other of others) assert.equal(targets.refusalOf(other), undefined, other.url)
  const [found, ...more] = listed(await service.list(wire('ListDisabledTargetsRequest', {}), call))
  assert.equal(more.length, 0)
  assert.deepEqual([found?.url, found?.taskId], [url, 't-1'])
  const request = wire('EnableTargetRequest', { url, requestId: 'one' })
  await service.enable(request, call)
  assert.equal(targets.refusalOf(at), undefined)
  assert.equal(await codeOf(service.enable(request, call)), 'ok', 'the same request')
  const again = wire('EnableTargetRequest', { url, requestId: 'two' })
  assert.equal(await codeOf(service.enable(again, call)), 'RESOURCE_NOT_FOUND')
})

test('neither the log nor a page token holds the query of a disabled URL', async () => {
  const { store, context, service } = fixture()
  const logged: object[] = []
  const warn = (_: string, fields: object): void => void logged.push(fields)
  const targets = new DisabledTargets({ store: () => store, clock: context.clock, warn })
  for (const n of [1, 2]) {
    targets.disable({ ...at, url: `${url}?token=s3cret-${n}` }, { taskId: 't', reason: '' })
  }
  await turn()
  const list = (pageToken: string): Promise<object> =>
    service.list(wire('ListDisabledTargetsRequest', { pageSize: 1, pageToken }), call)
  const first = (await list('')) as { readonly nextPageToken: string }
  const pages = [first, await list(first.nextPageToken)]
  assert.equal(new Set(pages.flatMap(listed).map((one) => one.url)).size, 2)
  assert.equal(logged.length, 2)
  assert.doesNotMatch(JSON.stringify([logged, first.nextPageToken]), /s3cret/)
})

test('one is disabled by hand; again it keeps its first reason', async () => {
  const { targets, service } = fixture()
  const disable = (reason: string): Promise<object> =>
    service.disable(wire('DisableTargetRequest', { url, reason }), call)
  await disable('it moves')
  await disable('another')
  assert.match(targets.refusalOf(at) ?? '', /by hand: it moves;/)
  const nowhere = wire('DisableTargetRequest', { url: 'hooks.example' })
  assert.equal(await codeOf(service.disable(nowhere, call)), 'INVALID_ARGUMENT')
})

test('a thousand answers that say the same are one change, and have a bound', async () => {
  const { store, targets, told } = fixture()
  for (let i = 0; i < 1_000; i += 1) {
    targets.disable(at, { taskId: `t-${i}`, reason: '' })
    targets.disable({ ...at, url: `${url}/${i}` }, { taskId: `t-${i}`, reason: '' })
  }
  await turn()
  assert.equal(store.table.countOf('disabledTarget'), disablingMax)
  assert.equal(told.length, disablingMax)
  targets.disable(at, { taskId: 'late', reason: '' })
  await turn()
  assert.match(targets.refusalOf(at) ?? '', /task t-0/, 'the first one stays')
})

test("a host's connections are checked, wait for the feature level, and are replaced with its limit", async () => {
  const { store, context } = fixture()
  const view = new LimitView({ table: () => store.table })
  const set = async (request: MessageInputs['SetHostLimitRequest']) => {
    await targetMethods.SetHostLimit?.(
      context,
      wire('SetHostLimitRequest', { host: url, ...request }),
      call,
    )
    return view.connectionsOf('default/https://hooks.example')
  }
  const connections = { adaptive: true }
  assert.deepEqual(await set({ connections }), { max: 1_000, isAdaptive: true })
  assert.deepEqual(await set({ connections: { maxPerNode: 9 } }), { max: 9, isAdaptive: false })
  assert.equal(view.limitedHosts().size, 0, 'no permit is needed for it')
  for (const maxPerNode of [-1, 0, 1_001]) {
    await assert.rejects(set({ connections: { maxPerNode } }), /max_per_node.*1 to 1000/)
  }
  await assert.rejects(set({ host: 'connection events', connections }), /is for webhooks/)
  assert.equal(await set({ limit: { maxDispatchesPerSecond: 5 } }), undefined)
})
