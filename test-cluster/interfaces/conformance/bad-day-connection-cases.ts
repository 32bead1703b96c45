// Cases about how a client reaches a node on a bad day: a name with dead addresses, an API key that
// is replaced, and a worker that has to say why it cannot work. A failure means that a program
// stops working although a healthy node could serve it, or that it misleads its operator.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '#engine/kernel/free-ports'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type Death, nameOf, occupyAddresses } from './dead-addresses.ts'
import { waitMsMax } from './event-log.ts'
import type { Commands } from './protocol.ts'
import { rootKey } from './real-node.ts'
import type { ScriptedNode } from './scripted-node.ts'
import type { Case, Session } from './session.ts'

type Settings = Commands['connect']

const live = '127.0.0.1'

/** One silent address would not show a client that divides its timeout among the addresses. */
const deadHosts: Readonly<Record<Death, readonly string[]>> = {
  refusing: ['127.0.0.2', '127.0.0.3'],
  silent: ['127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5', '127.0.0.6'],
  frozen: ['127.0.0.2'],
}

const portOf = (address: string): number => Number(address.split(':').at(-1))

function listPorts(s: Session): [grpc: number, rest: number] {
  const { grpc, rest } = s.nodes[0] as ScriptedNode
  return [portOf(grpc), portOf(rest)]
}

function buildSettings(s: Session, host: string, [grpc, rest] = listPorts(s)): Settings {
  const endpoints = { grpc: [`${host}:${grpc}`], rest: [`http://${host}:${rest}`] }
  const limits = { deadlineMs: 45_000, attemptTimeoutMs: 20_000 }
  return { ...endpoints, ...limits, namespace: s.namespace, apiKey: rootKey }
}

/** A client that speaks gRPC also takes an admin port's URL, and asks it for the gRPC addresses. */
const bothWays = (settings: Settings): Settings[] => [
  { ...settings, grpc: settings.rest },
  settings,
]

async function reconnect(s: Session, settings: Settings): Promise<void> {
  await s.ok('close', {})
  await s.ok('connect', settings)
}

/** Has the session's client create a task, and its worker run it. */
async function assertRunsTask(s: Session, taskId: string): Promise<void> {
  const position = s.runs.length + 1
  await s.ok('createTask', { taskId, payload: 'hi' })
  await s.finish(await s.started(position), { type: 'return', text: 'done' })
  assert.equal((await s.ended(taskId)).state, 'COMPLETED')
}

const nameCases = (['refusing', 'silent', 'frozen'] as const).map(
  (death): Case => ({
    name: `names: calls and workers get past a ${death} address`,
    async run(s) {
      await using _ = await occupyAddresses(death, deadHosts[death], listPorts(s))
      const settings = buildSettings(s, nameOf([...deadHosts[death], live]))
      // Only a timeout shows that a node is frozen.
      const limits = death === 'frozen' ? { attemptTimeoutMs: 1_000 } : {}
      for (const way of bothWays({ ...settings, ...limits })) {
        await reconnect(s, way)
        await s.ok('createTask', { payload: 'later', dueMs: 2_000_000_000_000 })
      }
      await s.ok('startWorker', { concurrency: 1, leaseTtlMs: 15_000 })
      await assertRunsTask(s, 'a')
      assert.equal((await s.taskIds()).length, 3)
    },
  }),
)

const neverSentCases = (['refusing', 'silent', 'slow to resolve'] as const).map(
  (fault): Case => ({
    name: `names: a write to a name that is ${fault} is not reported as sent`,
    async run(s) {
      const isSlow = fault === 'slow to resolve'
      const hosts = isSlow ? ['slow', live] : deadHosts.refusing
      await using _ = isSlow ? undefined : await occupyAddresses(fault, hosts, listPorts(s))
      for (const way of bothWays(buildSettings(s, nameOf(hosts)))) {
        await reconnect(s, way)
        const write = { payload: 'hi', deadlineMs: 700 }
        const { message } = await s.fails('createTask', write, 'UNAVAILABLE yes')
        // On a busy machine, the last try may run out of time before it is refused.
        if (fault === 'refusing') assert.match(message, /refused|call failed|in time|timed out/i)
      }
      assert.deepEqual(s.script.calls('create'), [])
    },
  }),
)

/** A file with an API key that may do everything in the session's namespace. */
class KeyFile implements Disposable {
  readonly #folder = mkdtempDisposableSync(join(tmpdir(), 'schedd-key-'))
  readonly #session: Session
  readonly path = join(this.#folder.path, 'api.key')

  constructor(session: Session) {
    this.#session = session
  }

  /** Puts a new key in the file, and returns a function that revokes it. */
  async renew(): Promise<() => Promise<unknown>> {
    const { namespace, admin } = this.#session
    const grants = (['ROLE_ADMIN', 'ROLE_WORKER'] as const).map((role) => ({ namespace, role }))
    const { key, apiKey } = await admin.call('CreateApiKey', { apiKey: { grants } })
    writeFileSync(`${this.path}.new`, `${key}\n`)
    renameSync(`${this.path}.new`, this.path)
    return () => admin.call('DeleteApiKey', { apiKeyId: apiKey?.apiKeyId ?? '' })
  }

  [Symbol.dispose](): void {
    this.#folder.remove()
  }
}

function listRealPorts({ real }: Session): [grpc: number, rest: number] {
  const [node] = real.cluster.nodes
  return [portOf(node?.client ?? ''), portOf(node?.admin ?? '')]
}

/** Passes connections on to the real node. The scripted nodes cannot take a declaration. */
async function openRelay(port: number, target: number, stack: DisposableStack): Promise<void> {
  const sockets: Socket[] = []
  const server = createServer((socket) => {
    const upstream = connect(target, live)
    sockets.push(socket.on('error', () => upstream.destroy()))
    sockets.push(upstream.on('error', () => socket.destroy()))
    socket.pipe(upstream).pipe(socket)
  })
  stack.defer(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  await once(server.listen(port, live), 'listening')
}

/** Waits until `/readyz` gives this reason, or none, and then checks both endpoints. */
async function awaitReason(port: number, status: RegExp, reason?: RegExp): Promise<void> {
  const ask = async (path: string) => {
    const response = await fetch(`http://${live}:${port}${path}`)
    return { code: response.status, body: (await response.json()) as Record<string, string> }
  }
  const isIt = ({ status: shown = '', reason: why }: Record<string, string>): boolean =>
    status.test(shown) && (reason === undefined ? why === undefined : reason.test(why ?? ''))
  const askUntilItIs = async () => {
    const answer = await ask('/readyz').catch(() => undefined)
    return answer !== undefined && isIt(answer.body) ? answer : `it says ${JSON.stringify(answer)}`
  }
  const ready = await eventually(`/readyz: ${reason ?? status}`, askUntilItIs, {
    timeoutMs: waitMsMax,
  })
  assert.equal(ready.code, reason === undefined ? 200 : 503)
  const alive = await ask('/healthz')
  assert.equal(alive.code, status.test('stuck') ? 503 : 200)
  assert.deepEqual(Object.keys(alive.body), ['status', 'running', 'concurrency'])
}

export const connectionCases: readonly Case[] = [
  {
    name: 'readiness: /readyz says why a worker cannot work, and /healthz does not',
    async run(s) {
      using stack = new DisposableStack()
      const keyFile = stack.use(new KeyFile(s))
      const revoke = await keyFile.renew()
      const [grpc = 0, rest = 0, healthPort = 0] = await freePorts(3)
      const settings = { ...buildSettings(s, live, [grpc, rest]), deadlineMs: 1_500 }
      await s.ok('startApplication', { ...settings, apiKeyFile: keyFile.path, healthPort })
      const unreachable = `^no node accepts the worker: UNAVAILABLE: .*${live}:(${grpc}|${rest})`
      await awaitReason(healthPort, /starting|disconnected/, new RegExp(unreachable))
      const [realGrpc, realRest] = listRealPorts(s)
      await Promise.all([openRelay(grpc, realGrpc, stack), openRelay(rest, realRest, stack)])
      await awaitReason(healthPort, /ready/)

      await revoke()
      await awaitReason(
        healthPort,
        /disconnected/,
        /^no node accepts the worker: UNAUTHENTICATED: ./,
      )
      await keyFile.renew()
      await awaitReason(healthPort, /ready/)

      await s.admin.createTask({ worker: { handler: 'hold' }, attemptTimeoutMs: 1_000 })
      const stuck = /^handlers that ignore their abort hold all slots of a pool$/
      await awaitReason(healthPort, /stuck/, stuck)
      const stopped = s.ok('stopApplication', {})
      await awaitReason(healthPort, /stopping/, /^the worker is stopping, and takes no new tasks$/)
      await s.ok('releaseJobs', {})
      await stopped
    },
  },
  {
    name: 'rotation: a client and its worker take the next API key from their function',
    async run(s) {
      using keyFile = new KeyFile(s)
      const revoke = await keyFile.renew()
      await reconnect(s, { ...buildSettings(s, live, listRealPorts(s)), apiKeyFile: keyFile.path })
      await s.ok('startWorker', { concurrency: 1, leaseTtlMs: 5_000 })
      await assertRunsTask(s, 'before')
      await keyFile.renew()
      await revoke()
      await assertRunsTask(s, 'after')
    },
  },
  ...nameCases,
  ...neverSentCases,
]
