// Tests name resolution against a name server on loopback. A failure means that a dead name delays
// others, or that a request goes to another address than the system would have chosen.

import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import { connect, isIP } from 'node:net'
import { test, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { type Clock, systemClock } from '#base/clock'
import * as fc from '#fast-check'
import { type NameReply, NameServer, type Zone } from '#test-tools'
import { ipv6WaitMs, queryTimeoutMs } from './dns-search.ts'
import { lookupLimits, NameLookup, type NameLookupOptions } from './name-lookup.ts'
import { type NameSources, parseNameSettings } from './name-settings.ts'
import { HandshakeBacklog } from '../handshake-backlog.ts'
import { readNetworkCount } from '../network-counters.ts'
import { createResolver, resolverLimits, setDefaultResolver } from './resolver.ts'
import { buildAttempt, rawServer, report, testExecutor, until } from '../testing/test-servers.ts'

const plainMachine: NameSources = {
  hosts: '',
  resolvConf: '',
  nsswitch: 'hosts: files dns',
  gaiConf: '',
  resultOrder: 'verbatim',
  platform: 'linux',
  ownName: 'node1',
  ownAddresses: ['192.0.2.9', 'fe80::1', '::1'],
}

/** Starts a name server and a resolver, whose clock stands still until `pass` is called. */
async function setUp(t: TestContext, zone: Zone, options: Partial<NameLookupOptions> = {}) {
  const server = new NameServer(zone)
  const servers = [await server.listen('127.0.0.1', 0)]
  t.after(() => server.close())
  let nowMs = 0
  const timers = new Set<{ atMs: number; act: () => void }>()
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => nowMs,
    after(delayMs, act) {
      const timer = { atMs: nowMs + delayMs, act }
      timers.add(timer)
      return { cancel: () => void timers.delete(timer) }
    },
  }
  const pass = (ms: number): void => {
    nowMs += ms
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.act()
  }
  const machine = { ...plainMachine }
  const { resolve } = new NameLookup({
    clock,
    servers,
    systemLookupsMax: 2,
    readSources: () => ({ ...machine }),
    askSystem: () => Promise.reject(Object.assign(new Error('unknown'), { code: 'ENOTFOUND' })),
    ...options,
  })
  const resolver = createResolver({ clock, resolve })
  const ask = (name: string): Promise<string> =>
    new Promise((done) => {
      resolver(name, (error, all) => done(error?.code ?? all.map((one) => one.address).join(' ')))
    })
  return { server, machine, ask, pass, timers, resolver, resolve }
}

/** Stands for a system whose lookups last until the test ends them, with an address or without. */
function createSlowSystem() {
  const calls = new Map<string, (address?: string) => void>()
  const askSystem = (name: string): Promise<dns.LookupAddress[]> =>
    new Promise((found, failed) => {
      calls.set(name, (address) => {
        calls.delete(name)
        if (address === undefined) failed(Object.assign(new Error(name), { code: 'EAI_AGAIN' }))
        else found([{ address, family: 4 }])
      })
    })
  const end = async (name: string, address?: string): Promise<void> => {
    await until(() => calls.has(name))
    calls.get(name)?.(address)
  }
  return { calls, askSystem, end }
}

test('dead names delay no other name (NAME-1)', async (t) => {
  const { ask, pass } = await setUp(t, (name) => {
    if (name === 'shop.test') return { addresses: ['192.0.2.1'] }
    return name === 'dead0.test' ? 'SERVFAIL' : 'SILENCE'
  })
  const failedBefore = readNetworkCount('lookupFailed')
  const dead = Array.from({ length: 30 }, (_, n) => ask(`dead${n}.test`))
  assert.equal(await ask('shop.test'), '192.0.2.1')
  await dead[0]
  pass(queryTimeoutMs)
  assert.deepEqual(new Set(await Promise.all(dead)), new Set(['EAI_AGAIN']))
  assert.equal(readNetworkCount('lookupFailed') - failedBefore, 30)
})

test('an answer lasts for its lifetime, and longer only while DNS fails (NAME-3, NAME-4)', async (t) => {
  let reply: NameReply = { addresses: ['192.0.2.1'], ttl: 30 }
  const { ask, pass, server, timers } = await setUp(t, () => reply)
  await Promise.all([ask('a.test'), ask('a.test'), ask('b.test')])
  reply = { addresses: ['192.0.2.2'], ttl: 86_400 }
  pass(29_999)
  assert.equal(await ask('a.test'), '192.0.2.1')
  assert.equal(server.queryCount, 4)
  pass(1)
  assert.equal(await ask('a.test'), '192.0.2.2')

  reply = 'SILENCE'
  pass(resolverLimits.ttlMsMax)
  const waiting = ask('a.test')
  pass(resolverLimits.refreshWaitMs)
  assert.deepEqual([await waiting, await ask('a.test')], ['192.0.2.2', '192.0.2.2'])
  const failedBefore = readNetworkCount('lookupFailed')
  pass(queryTimeoutMs)
  await until(() => readNetworkCount('lookupFailed') > failedBefore)

  reply = 'NXDOMAIN'
  assert.equal(await ask('a.test'), 'ENOTFOUND')
  reply = 'SERVFAIL'
  assert.equal(await ask('a.test'), 'EAI_AGAIN', 'a deleted name does not come back')
  assert.equal(await ask('b.test'), '192.0.2.1')
  pass(resolverLimits.staleMsMax)
  assert.equal(await ask('b.test'), 'EAI_AGAIN')

  reply = { addresses: ['192.0.2.3'], ttl: 0 }
  await ask('b.test')
  reply = 'SERVFAIL'
  pass(resolverLimits.ttlMsMin)
  assert.equal(await ask('b.test'), 'EAI_AGAIN', 'a record without a lifetime is not kept')
  assert.equal(timers.size, 0)
})

test('a flood of dead names is bounded, and others pass it (NAME-1)', async (t) => {
  const deadAsked = new Set<string>()
  let deadReply: NameReply = 'SILENCE'
  const { ask, pass } = await setUp(t, (name) => {
    if (!name.startsWith('dead')) return { addresses: ['192.0.2.1'] }
    deadAsked.add(name)
    return deadReply
  })
  await ask('known.test')
  pass(resolverLimits.ttlMsMin)
  const dead = Array.from({ length: 200 }, (_, n) => ask(`dead${n}.test`))
  assert.equal(await ask('known.test'), '192.0.2.1')
  assert.equal(deadAsked.size, lookupLimits.searchesMax.UNKNOWN)
  const fresh = ask('new.test')
  pass(lookupLimits.placeMsMax)
  assert.equal(await fresh, '192.0.2.1')
  await until(() => deadAsked.size === 2 * lookupLimits.searchesMax.UNKNOWN)
  deadReply = 'NXDOMAIN'
  pass(queryTimeoutMs)
  await Promise.all(dead)
})

test("a dead domain's names do not keep another domain's waiting (NAME-1)", async (t) => {
  let deadReply: NameReply = 'SILENCE'
  const { ask, pass, resolver } = await setUp(t, (name) =>
    name.endsWith('.dead.test') ? deadReply : { addresses: ['192.0.2.1'] },
  )
  const askMany = (suffix: string) => Array.from({ length: 150 }, (_, n) => ask(`h${n}${suffix}`))
  const before = askMany('a.dead.test')
  const healthy = askMany('.shop.test')
  const after = askMany('b.dead.test')
  pass(lookupLimits.placeMsMax)
  await setImmediate()
  const hasStarted = (_: unknown, n: number) => !resolver.awaitTurn?.(`h${n}.shop.test`)
  assert.ok(healthy.some(hasStarted))
  assert.deepEqual(new Set(await Promise.all(healthy)), new Set(['192.0.2.1']))
  deadReply = 'NXDOMAIN'
  pass(queryTimeoutMs)
  await Promise.all([...before, ...after])
})

for (const history of ['is new', 'has failed']) {
  test(`a name that ${history} does not wait for all refreshes of known names`, async (t) => {
    let knownReply: NameReply = { addresses: ['192.0.2.1'], ttl: 1 }
    const { ask, pass, resolver } = await setUp(t, (name) =>
      name.startsWith('known') ? knownReply : 'SERVFAIL',
    )
    const length = 2 * lookupLimits.searchesMax.PROMISING
    const known = Array.from({ length }, (_, n) => `known${n}.test`)
    await Promise.all(known.map(ask))
    if (history === 'has failed') await ask('shop.test')
    await setImmediate()
    pass(resolverLimits.ttlMsMax)
    knownReply = 'SILENCE'
    const lookups = [...known, 'shop.test'].map(ask)
    const isQueued = (): boolean => resolver.awaitTurn?.('shop.test') !== undefined
    const wasQueued = isQueued()
    pass(lookupLimits.placeMsMax)
    await setImmediate()
    const isStillQueued = isQueued()
    knownReply = 'NXDOMAIN'
    pass(queryTimeoutMs)
    await Promise.all(lookups)
    assert.deepEqual([wasQueued, isStillQueued], [true, false])
  })

  test(`a name that ${history} takes a free place although many refreshes run`, async (t) => {
    let knownReply: NameReply = { addresses: ['192.0.2.1'], ttl: 1 }
    const { ask, pass, resolver } = await setUp(t, (name) =>
      name.startsWith('known') ? knownReply : 'SERVFAIL',
    )
    const length = lookupLimits.searchesMax.PROMISING - 1
    const known = Array.from({ length }, (_, n) => `known${n}.test`)
    await Promise.all(known.map(ask))
    if (history === 'has failed') await ask('shop.test')
    await setImmediate()
    pass(resolverLimits.ttlMsMax)
    knownReply = 'NXDOMAIN'
    const lookups = [...known, 'shop.test'].map(ask)
    const isQueued = resolver.awaitTurn?.('shop.test') !== undefined
    await Promise.all(lookups)
    assert.equal(isQueued, false)
  })

  test(`the wait for a lookup costs no attempt if the name ${history} (REUSE-3)`, async (t) => {
    let reply: NameReply = 'SERVFAIL'
    const { ask, pass, resolve } = await setUp(t, (name) =>
      name.startsWith('dead') ? 'SILENCE' : reply,
    )
    if (history === 'has failed') await ask('shop.test')
    reply = { addresses: ['127.0.0.1'] }
    const { port } = await rawServer(t, (socket) => socket.end('HTTP/1.1 204 No Content\r\n\r\n'))
    const executor = testExecutor(t, { resolve, connectionsPerOrigin: 1 })
    const send = (timeoutMs: number) =>
      report(executor, buildAttempt(`http://shop.test:${port}/`, { timeoutMs }))
    const length = lookupLimits.searchesMax.UNKNOWN
    const dead = Array.from({ length }, (_, n) => ask(`dead${n}.test`))
    const hurried = [await send(20), await send(20)]
    const patient = send(60_000)
    pass(queryTimeoutMs)
    assert.equal((await patient).outcome, 'SUCCEEDED')
    for (const { outcome, error } of hurried) {
      assert.equal(outcome, 'NOT_SENT')
      assert.equal(error, 'never sent: this node was busy with other name lookups for 20 ms')
    }
    await Promise.all(dead)
  })
}

test('cold hosts leave the last slots to warm ones while lookups queue (REUSE-11)', async (t) => {
  const { ask, pass, resolve } = await setUp(t, (name) =>
    name.startsWith('dead') ? 'SILENCE' : { addresses: ['127.0.0.1'] },
  )
  const { port } = await rawServer(t, (socket) => socket.write('HTTP/1.1 204 No Content\r\n\r\n'))
  let freeShare = 0.2
  const backlog = new HandshakeBacklog(() => freeShare)
  const onPoolChange = (): void => backlog.applyReport(executor.connections.takeReport(), 0)
  const executor = testExecutor(t, { resolve, onPoolChange })
  const warm = `http://warm.test:${port}`
  const cold = ['http://cold.test', 'https://cold.test']
  const listHeld = (): string[] =>
    [warm, 'http://192.0.2.1:81', 'http://[::1]', ...cold].filter(
      (origin) => backlog.room === 0 && backlog.needsHandshake(origin, true, 0),
    )
  await report(executor, buildAttempt(warm))
  const length = lookupLimits.searchesMax.UNKNOWN
  const dead = Array.from({ length }, (_, n) => ask(`dead${n}.test`))
  const queued = report(executor, buildAttempt(`http://new.test:${port}`))
  assert.deepEqual(listHeld(), cold)
  freeShare = 0.5
  assert.deepEqual(listHeld(), [])
  freeShare = 0.2
  pass(queryTimeoutMs)
  await Promise.all([queued, ...dead])
  assert.deepEqual(listHeld(), [])
})

test('dead names leave a fallback for half an answer, and then go last (NAME-6)', async (t) => {
  const { calls, askSystem, end } = createSlowSystem()
  const zone: Zone = (name, family) => {
    if (name.startsWith('dead')) return 'SILENCE'
    return family === 4 ? 'REFUSED' : { addresses: ['2001:db8::1'], ttl: 60 }
  }
  const { ask, pass } = await setUp(t, zone, { askSystem })
  const dead = ['dead1.test', 'dead2.test', 'dead3.test'].map(ask)
  pass(lookupLimits.fallbackAfterMs)
  await until(() => calls.size > 0)
  assert.equal(calls.size, 1, 'dead names take only one thread')
  const half = ask('half.test')
  await end('half.test', '192.0.2.1')
  assert.equal(await half, '192.0.2.1')
  assert.deepEqual([...calls.keys()], ['dead1.test'])
  await end('dead1.test')
  await until(() => calls.size === 1)
  const [running = ''] = calls.keys()
  pass(queryTimeoutMs)
  assert.deepEqual(new Set(await Promise.all(dead)), new Set(['EAI_AGAIN']))

  const again = ['dead1.test', 'dead4.test'].map(ask)
  pass(lookupLimits.fallbackAfterMs)
  await end(running, '192.0.2.2')
  await until(() => calls.size === 1)
  assert.deepEqual([...calls.keys()], ['dead4.test'])
  assert.equal(await ask(running), '192.0.2.2', 'a late answer serves the next attempt')
  pass(queryTimeoutMs)
  await Promise.all(again)
})

test('half an answer expires after a second', async (t) => {
  const whole = { addresses: ['192.0.2.1', '2001:db8::1'], ttl: 60 }
  let ipv4: NameReply = 'REFUSED'
  const { ask, pass } = await setUp(t, (_, family) => (family === 4 ? ipv4 : whole))
  assert.equal(await ask('a.test'), '2001:db8::1')
  ipv4 = whole
  pass(1_000)
  assert.equal(await ask('a.test'), '192.0.2.1 2001:db8::1')
})

test('a failed connection expires an answer, which serves while DNS fails (NAME-5)', async (t) => {
  let reply: NameReply = { addresses: ['192.0.2.1'], ttl: 600 }
  const { ask, pass, resolver } = await setUp(t, () => reply)
  await ask('a.test')
  reply = { addresses: ['192.0.2.2'], ttl: 600 }
  resolver.expire?.('a.test')
  assert.equal(await ask('a.test'), '192.0.2.1', 'a dead host costs one lookup a second')
  pass(resolverLimits.ttlMsMin)
  assert.equal(await ask('a.test'), '192.0.2.2')
  reply = 'REFUSED'
  pass(resolverLimits.ttlMsMin)
  resolver.expire?.('a.test')
  assert.equal(await ask('a.test'), '192.0.2.2')
})

test('a lost query is repeated after a second', async (t) => {
  let reply: NameReply = 'SILENCE'
  const { ask, pass, server } = await setUp(t, () => reply)
  const asked = ask('a.test')
  await until(() => server.queryCount === 2)
  reply = { addresses: ['192.0.2.1'] }
  pass(1_000)
  await ask('b.test')
  await ask('c.test')
  assert.equal(server.queryCount, 8)
  assert.equal(await asked, '192.0.2.1')
})

test('a name server that fails is followed by the others in order, and asked once more', async (t) => {
  const knownNames = [[], ['a.test'], ['a.test', 'b.test']]
  let askedCount = 0
  const servers = await Promise.all(
    knownNames.map((known, at) => {
      const server = new NameServer((name, family) => {
        const hasRecovered = at === 0 && name === 'c.test' && family === 4 && askedCount++ > 0
        return hasRecovered || known.includes(name) ? { addresses: [`192.0.2.${at}`] } : 'SERVFAIL'
      })
      t.after(() => server.close())
      return server.listen('127.0.0.1', 0)
    }),
  )
  const { ask } = await setUp(t, () => 'SILENCE', { servers })
  const answers = await Promise.all(['a.test', 'b.test', 'c.test', 'd.test'].map(ask))
  assert.deepEqual(answers, ['192.0.2.1', '192.0.2.2', '192.0.2.0', 'EAI_AGAIN'])
})

test("the order of families follows the machine's addresses and Node's option", async (t) => {
  const { ask, pass, machine } = await setUp(t, () => 'NXDOMAIN')
  const cases: [Partial<NameSources>, expected: string][] = [
    [{ ownAddresses: ['127.0.0.1'] }, '127.0.0.1 ::1'],
    [{ ownAddresses: ['192.0.2.9', 'fd00::9'] }, 'fd00::1 192.0.2.1'],
    [{ ownAddresses: ['192.0.2.9', 'fd00::9'] }, '192.0.2.1 2001:db8::1'],
    [{ ownAddresses: ['2001:db8::9'], resultOrder: 'ipv4first' }, '192.0.2.1 2001:db8::1'],
    [{ resultOrder: 'ipv6first' }, '2001:db8::1 192.0.2.1'],
  ]
  for (const [sources, expected] of cases) {
    const [first, second] = expected.split(' ')
    Object.assign(machine, plainMachine, sources, { hosts: `${second} a.test\n${first} a.test` })
    pass(5_000)
    assert.equal(await ask('a.test'), expected)
  }
})

test('the hosts file comes before DNS, and may change', async (t) => {
  const { ask, pass, machine } = await setUp(t, () => ({ addresses: ['192.0.2.1'] }))
  machine.hosts = '192.0.2.7\tapp A.test # b.test\r\n#192.0.2.8 b.test\n::1 a.test\nbad b.test'
  assert.equal(await ask('a.TEST'), '::1 192.0.2.7')
  assert.equal(await ask('b.test'), '192.0.2.1')
  machine.hosts = ''
  pass(resolverLimits.ttlMsDefault)
  assert.equal(await ask('a.TEST'), '192.0.2.1')
})

test("search domains are tried in the system's order", async (t) => {
  const asked: string[] = []
  const { ask, pass, machine } = await setUp(t, (name, family) => {
    if (family === 4) asked.push(name)
    return name === 'app.y.test' ? { addresses: ['192.0.2.1'] } : 'NXDOMAIN'
  })
  machine.ownName = 'node1.own.test'
  for (const [resolvConf, name, expected] of [
    ['search x.test y.test z.test', 'app', 'app.x.test app.y.test'],
    ['search x.test', 'a.b', 'a.b a.b.x.test'],
    ['search x.test\noptions edns0 ndots:2', 'a.b', 'a.b.x.test a.b'],
    ['search x.test\noptions ndots:5', 'a.b.', 'a.b'],
    ['search x.test\ndomain z.test.', 'a', 'a.z.test a'],
    ['search .', 'a', 'a'],
    ['', 'a', 'a.own.test a'],
  ] as const) {
    machine.resolvConf = resolvConf
    pass(5_000)
    assert.equal(await ask(name), name === 'app' ? '192.0.2.1' : 'ENOTFOUND')
    assert.equal(asked.splice(0).join(' '), expected, resolvConf)
  }
})

test('a broken search domain hides neither a later one nor that a name is unknown', async (t) => {
  const zone: Zone = (name) => {
    if (name.endsWith('.x.test')) return 'SERVFAIL'
    return name === 'app.y.test' ? { addresses: ['192.0.2.1'] } : 'NXDOMAIN'
  }
  const { calls, askSystem, end } = createSlowSystem()
  const { ask, machine } = await setUp(t, zone, { askSystem })
  machine.resolvConf = 'search x.test y.test'
  const broken = ['db', 'cache'].map(ask)
  await until(() => calls.size === 2)
  assert.equal(await ask('app'), '192.0.2.1', 'our answer does not wait for a thread')
  const gone = ask('gone.test')
  await end('gone.test', '192.0.2.9')
  assert.equal(await gone, '192.0.2.9', 'an unknown name goes to the other sources')
  await Promise.all([end('db'), end('cache')])
  assert.deepEqual(await Promise.all(broken), ['EAI_AGAIN', 'EAI_AGAIN'])
})

test('resolv.conf says when to leave a silent search domain', async (t) => {
  const zone: Zone = (name) => (name === 'shop.test' ? { addresses: ['192.0.2.1'] } : 'SILENCE')
  const { ask, pass, machine, timers } = await setUp(t, zone, createSlowSystem())
  machine.resolvConf = 'search x.test\noptions ndots:5 timeout:1 attempts:3'
  const asked = ask('shop.test')
  assert.equal(Math.max(...Array.from(timers, ({ atMs }) => atMs)), 3_000)
  pass(queryTimeoutMs)
  assert.equal(await asked, '192.0.2.1')
})

test("a library's socket uses the thread's default resolver", async (t) => {
  const { lookup } = dns
  t.after(() => Object.assign(dns, { lookup }))
  const asked: string[] = []
  setDefaultResolver((name, resolved) => {
    asked.push(name)
    process.nextTick(resolved, null, [{ address: '127.0.0.1', family: 4 }])
  })
  const { port } = await rawServer(t, () => {})
  await once(connect(port, 'localhost').end(), 'close')
  assert.deepEqual(asked, ['localhost'])
})

test('IPv6 comes first where the system prefers it, and ignored AAAA queries do no harm', async (t) => {
  const { ask, pass, machine, timers } = await setUp(t, (name, family) => {
    if (name === 'old.test' && family === 6) return 'SILENCE'
    return { addresses: name === 'six.test' ? ['2001:db8::1'] : ['192.0.2.1', '2001:db8::1'] }
  })
  assert.equal(await ask('six.test'), '2001:db8::1')
  assert.equal(await ask('both.test'), '192.0.2.1 2001:db8::1')
  const old = ask('old.test')
  await until(() => [...timers].some(({ atMs }) => atMs === ipv6WaitMs))
  pass(ipv6WaitMs)
  assert.equal(await old, '192.0.2.1')
  machine.ownAddresses = ['2001:db8::9']
  assert.equal(await ask('both.test'), '2001:db8::1 192.0.2.1')
  machine.gaiConf = 'precedence ::ffff:0:0/96  100'
  pass(5_000)
  assert.equal(await ask('both.test'), '192.0.2.1 2001:db8::1')
})

test('the system resolves what DNS does not know, on a few threads (NAME-2)', async (t) => {
  const running: (() => void)[] = []
  const { ask, timers } = await setUp(
    t,
    (name) => (name === 'shop.test' ? { addresses: ['192.0.2.1'] } : 'NXDOMAIN'),
    {
      askSystem: () =>
        new Promise((done) => running.push(() => done([{ address: '192.0.2.5', family: 4 }]))),
    },
  )
  const others = ['a.test', 'b.test', 'c.test', 'not a name'].map(ask)
  await until(() => timers.size === 0)
  assert.equal(await ask('shop.test'), '192.0.2.1')
  assert.equal(running.length, 2)
  for (const _ of others) {
    await until(() => running.length > 0)
    running.shift()?.()
  }
  assert.deepEqual(new Set(await Promise.all(others)), new Set(['192.0.2.5']))
})

test('a source that precedes DNS keeps its names', async (t) => {
  const { ask, pass, machine } = await setUp(t, () => ({ addresses: ['192.0.2.1'] }))
  const names = ['app.localhost', 'printer.local', 'guest', 'shop.test', 'db.svc.cluster.local']
  const systemd = 'hosts: files myhostname resolve [!UNAVAIL=return] dns'
  const cases: [Partial<NameSources>, systemCount: number][] = [
    [{ nsswitch: '' }, 1],
    [{ nsswitch: 'hosts: files mdns4_minimal [NOTFOUND=return] dns' }, 3],
    [{ nsswitch: systemd, resolvConf: 'nameserver 127.0.0.53' }, 3],
    [{ nsswitch: systemd }, 5],
    [{ nsswitch: 'hosts: files ldap dns' }, 5],
    [{ nsswitch: 'hosts: dns files', hosts: '192.0.2.7 shop.test' }, 5],
    [{ platform: 'darwin' }, 5],
  ]
  for (const [sources, systemCount] of cases) {
    Object.assign(machine, plainMachine, sources)
    pass(5_000)
    const expected = names.map((_, at) => (at < systemCount ? 'ENOTFOUND' : '192.0.2.1'))
    assert.deepEqual(await Promise.all(names.map(ask)), expected, JSON.stringify(sources))
  }
})

test('any text in the files gives usable settings', async () => {
  const words = 'search options ndots: ndots:3 hosts: [ ] # . ::1 192.0.2.1 \n \n'.split(' ')
  const texts = fc.array(fc.oneof(fc.constantFrom(...words), fc.string()), { size: 'medium' })
  await fc.assert(
    fc.property(texts, (parts) => {
      const text = parts.join(' ')
      const files = { hosts: text, resolvConf: text, nsswitch: text, gaiConf: text }
      const { hosts, ndots, searchDomains } = parseNameSettings({ ...plainMachine, ...files })
      assert.ok(ndots >= 0 && searchDomains.every((domain) => /^[^\s#]+$/.test(domain)))
      assert.ok([...hosts.values()].flat().every(({ address }) => isIP(address) !== 0))
    }),
  )
})
