// Runs the whole connection pool against generated hosts, on real TLS sockets. A failure means that
// a receiver sees half a request or a repeated attempt, or suffers from another host's trouble.
// Run: slow

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { createServer, type TLSSocket } from 'node:tls'
import { createServer as createTcpServer, type Socket } from 'node:net'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import type { AttemptReport } from '#engine/delivery/attempt'
import { isStaleConnection } from '#engine/delivery/failures'
import { buildAttempt, listen, report, testExecutor } from '#engine/delivery/testing/test-servers'
import { listSeeds } from '#seeds'

/** These hosts answer every request at once. */
const healthy = ['steady', 'moves', 'announces-close']
/** These misbehave in half of their requests, except that `forgets` resets each idle connection. */
const sick = ['slow', 'closes', 'resets', 'swallows', 'forgets']
const addresses = ['127.0.0.1', '127.0.0.2']
const ok = (header = ''): string => `HTTP/1.1 200 OK\r\n${header}content-length: 0\r\n\r\n`
const kindOf = (host: string): string => host.replace(/-\d.*/, '')

const folder = mkdtempSync(join(tmpdir(), 'schedd-pool-'))
const subject = { cluster: 'shop', days: 1, node: 1, hosts: ['*.shop.test'] }
const certificateAuthority = readFileSync(makeCa(folder, subject).certificateFile, 'utf8')
const leaf = makeNodeCertificate(folder, subject)
const keys = { cert: readFileSync(leaf.certificateFile), key: readFileSync(leaf.keyFile) }
rmSync(folder, { recursive: true })

/** One server plays all hosts, on both addresses. A request's path says if it meets trouble. */
async function startHosts(t: TestContext) {
  const hosts = {
    nowMs: 0,
    arrivals: [] as { task: string; attempt: number; address: string | undefined }[],
    sockets: [] as { host: string; unread: string }[],
    slowAnswers: [] as { atMs: number; socket: Socket }[],
  }
  const tcpSockets = new Map<string, Socket>()
  const nameOf = (socket: Socket): string => `${socket.localAddress} ${socket.remotePort}`
  const server = createServer(keys, (socket: TLSSocket) => {
    const state = { host: String(socket.servername), unread: '' }
    const [kind, tcp] = [kindOf(state.host), tcpSockets.get(nameOf(socket))]
    const address = socket.localAddress
    let usedMs = hosts.nowMs
    hosts.sockets.push(state)
    socket.on('error', () => {})
    socket.on('data', (chunk) => {
      state.unread += String(chunk)
      const request = /^POST \/(\S+)\/(\w+) .*task-attempt: (\d+).*\r\n\r\n\{"n":1\}$/s.exec(
        state.unread,
      )
      if (request === null) return
      state.unread = ''
      if (kind === 'forgets' && hosts.nowMs - usedMs >= 7_000) return void tcp?.resetAndDestroy()
      usedMs = hosts.nowMs
      hosts.arrivals.push({ task: request[1] ?? '', attempt: Number(request[3]), address })
      const manner = request[2] === 'trouble' ? kind : ''
      if (manner === 'slow') hosts.slowAnswers.push({ atMs: usedMs + 2_000, socket })
      else if (manner === 'resets') tcp?.resetAndDestroy()
      else if (manner === 'closes') socket.end(ok())
      else if (manner === 'announces-close') socket.end(ok('connection: close\r\n'))
      else if (manner !== 'swallows' && socket.writable) socket.write(ok())
    })
  })
  let port = 0
  const quiets: (() => Promise<void>)[] = []
  for (const host of addresses) {
    const front = createTcpServer((socket) => {
      tcpSockets.set(nameOf(socket), socket)
      server.emit('connection', socket)
    })
    const listening = await listen(t, front, { host, port })
    port = listening.port
    quiets.push(listening.quiet)
  }
  return Object.assign(hosts, { port, quiet: () => Promise.all(quiets.map((quiet) => quiet())) })
}

async function play(t: TestContext, seed: number): Promise<void> {
  const random = createPrng(seed)
  const hosts = await startHosts(t)
  const kinds = [...healthy, ...sick, ...Array.from({ length: 12 }, () => random.pick(sick))]
  const names = kinds.map((kind, at) => `${kind}-${at}.shop.test`)
  const isCrowded = seed % 4 !== 0
  const moveRound = random.range(1, 4)
  let round = 0
  const addressOf = (host: string): string =>
    addresses[Number(kindOf(host) === 'moves' && round >= moveRound)] ?? ''
  const executor = testExecutor(t, {
    concurrency: 1_000,
    connectionsPerOrigin: random.pick([1, 2, 64]),
    crowdHostsMin: isCrowded ? 1 : Infinity,
    certificateAuthority,
    clock: { ...systemClock, monotonicMs: () => hosts.nowMs },
    resolve: (host, resolved) =>
      process.nextTick(resolved, null, [{ address: addressOf(host), family: 4 }], 0),
  })
  const onceOnly = new Set<string>()

  /** Retries as a shard does: an attempt that was not sent keeps its number. */
  async function runTask(host: string, task: string): Promise<void> {
    const kind = kindOf(host)
    const attemptsMax = kind === 'steady' ? 3 : random.pick([1, 3, 3])
    const fates = Array.from({ length: attemptsMax }, () => random.pick(['trouble', 'calm']))
    if (attemptsMax === 1) onceOnly.add(task)
    let needsNewConnection = false
    for (let attempt = 1; attempt <= attemptsMax;) {
      const url = `https://${host}:${hosts.port}/${task}/${fates[attempt - 1]}`
      const isRepeatable = attempt < attemptsMax
      const ended: AttemptReport = await report(
        executor,
        buildAttempt(url, { attempt, isRepeatable, needsNewConnection, timeoutMs: 4_000 }),
      )
      const arrival = hosts.arrivals.find((one) => one.task === task && one.attempt === attempt)
      if (ended.outcome === 'SUCCEEDED') return assert.equal(arrival?.address, addressOf(host))
      assert.ok(sick.includes(kind), `${task}: ${ended.error}`)
      assert.ok(!(arrival && ended.error.startsWith('never sent')), `${task} has arrived`)
      if (isStaleConnection(ended)) {
        assert.ok(!needsNewConnection, `${task} met two stale connections (REUSE-5)`)
        assert.ok(
          kind !== 'forgets' || (isCrowded && isRepeatable),
          `${task} took a risk (REUSE-1)`,
        )
        needsNewConnection = true
      }
      // After another task has failed the test, the stopped executor would refuse this for ever.
      assert.ok(executor.room > 0, 'the executor has stopped')
      if (ended.outcome !== 'NOT_SENT') attempt += 1
    }
  }

  for (; round < 4; round += 1) {
    const ahead = names.slice(1).filter(() => random.range(0, 8) === 0)
    executor.connectAhead(
      ahead.map((host) => buildAttempt(`https://${host}:${hosts.port}/`, { isRepeatable: true })),
    )
    // The pool may be in any stage of connecting ahead when the tasks come.
    await pause(random.range(0, 60))
    const runs = names.toReversed().map((host) => {
      const tasks = Array.from({ length: random.range(1, 4) }, (_, at) => `${host}-${round}-${at}`)
      return Promise.all(tasks.map((task) => runTask(host, task)))
    })
    const ended = Promise.all(runs).then(() => true)
    // Time stands still until the healthy hosts are done, so they cannot wait for a timeout.
    await Promise.race([ended, Promise.all(runs.slice(-healthy.length))])
    const fromMs = hosts.nowMs
    while (!(await Promise.race([ended, pause(20, false)]))) {
      hosts.nowMs += 500
      assert.ok(hosts.nowMs - fromMs < 300_000, 'a task never ends')
      while ((hosts.slowAnswers[0]?.atMs ?? Infinity) <= hosts.nowMs)
        hosts.slowAnswers.shift()?.socket.write(ok())
    }
    hosts.nowMs += random.pick([7_000, 30_000])
  }
  await executor.stop(0)
  await hosts.quiet()
  assert.deepEqual(
    hosts.sockets.filter(({ unread }) => unread !== ''),
    [],
    'each request is whole',
  )
  const keys = hosts.arrivals.map(({ task, attempt }) =>
    onceOnly.has(task) ? task : `${task} ${attempt}`,
  )
  assert.deepEqual(keys, [...new Set(keys)], 'nothing arrives twice')
  const steady = hosts.sockets.filter(({ host }) => kindOf(host) === 'steady')
  if (isCrowded) assert.equal(steady.length, 1, 'a healthy host keeps its connection (REUSE-2)')
  assert.equal(executor.connections.count, 0)
}

for (const seed of listSeeds(4))
  test(`every host sees an ordinary client, whatever the others do (SEED=${seed})`, (t) =>
    play(t, seed))
