// Scripts workers against a small simulated cluster. A test chooses the shard of each job, sees the
// calls that gateways make to shards, and can delay or fail them as a network would.

import assert from 'node:assert/strict'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { createPrng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Lease } from '#machine'
import { type MessageInputs, type MessageOutputs, shardOf } from '#proto'
import { playScene, type Scene, type SceneOptions, type SceneTask } from '#test-cluster/sim/scene'
import { VirtualStream } from '#test-cluster/sim/virtual-stream'

const callNames = ['awaitWork', 'leaseWork', 'touchWork'] as const
/** Leases and attempts outlast every test, unless it sets its own times. */
const tenMinutes = toDuration(600_000)

export const noLeader = new SchedulerError('NO_LEADER', 'the shard has no leader')

export interface ShardCall {
  readonly name: (typeof callNames)[number]
  readonly node: number
  readonly shard: number
  /** A test may replace the request before it arrives, and the answer before it returns. */
  request: Record<string, unknown>
  answer?: Record<string, unknown>
}

/** A job as a worker has received it. */
export interface Start {
  readonly name: string
  readonly atMs: number
  readonly report: { readonly taskId: string; readonly leaseToken: string }
}

export interface Job extends SceneTask {
  readonly shard?: number
  readonly count?: number
  readonly handler?: string
  /** The job is due this long after its creation has begun. */
  readonly inMs?: number
}

type Hop = (call: ShardCall) => Promise<void> | false | void

export const namesOf = (starts: readonly Start[]): string => starts.map((one) => one.name).join(' ')

/** Runs `script` on a new cluster, which has one node and two shards by default. */
export function playGateway(
  script: (rig: GatewayRig) => Promise<void>,
  { nodes = 1, shards = 2, ...settings }: SceneOptions = {},
): Promise<void> {
  return playScene({ nodes, shards, ...settings }, async (scene) => {
    await scene.call('CreateQueue', { queue: { queueId: 'jobs', slowStart: toDuration(0) } })
    // A new cluster moves its leaders to balance them, which must not fall into the test.
    if (nodes > 1) await scene.pass(5)
    await script(new GatewayRig(scene, shards))
  })
}

export class GatewayRig {
  readonly scene: Scene
  /** The calls since the last `countCalls` began, or since the start. */
  calls: ShardCall[] = []
  /** Runs before a call reaches its shard. It may wait or throw. */
  onRequest: Hop = () => {}
  /** Runs before an answer reaches its gateway. It may wait or throw. */
  onAnswer: Hop = () => {}
  readonly #shardCount: number
  readonly #prng = createPrng(1)
  #serial = 0

  constructor(scene: Scene, shardCount: number) {
    this.scene = scene
    this.#shardCount = shardCount
    for (const { id, process } of scene.cluster.machines) {
      const { router } = defined(process?.node, 'the nodes have started')
      const send = router.call.bind(router)
      router.call = async (shard, name, request, deadlineMs) => {
        const known = callNames.find((one) => one === name)
        if (known === undefined) return await send(shard, name, request, deadlineMs)
        const call: ShardCall = { name: known, node: id, shard, request: { ...request } }
        this.calls.push(call)
        await this.onRequest(call)
        const answer: object = await send(shard, name, call.request as never, deadlineMs)
        call.answer = { ...answer }
        await this.onAnswer(call)
        return call.answer as never
      }
    }
  }

  get nowMs(): number {
    return this.scene.nowMs
  }

  pass(ms: number): Promise<void> {
    return this.scene.pass(ms / 1_000)
  }

  /** Delays every further call of this kind to one shard. */
  delay(name: ShardCall['name'], shard: number, ms: number): void {
    this.onRequest = (call) => call.name === name && call.shard === shard && this.pass(ms)
  }

  /** Returns how many calls of each kind begin during `act`. A refresh is a poll without a wait. */
  async countCalls(act: () => Promise<unknown>) {
    this.calls = []
    await act()
    const count = (name: string): number => this.calls.filter((call) => call.name === name).length
    const refreshes = this.calls.filter(({ request }) => request['waitMs'] === 0).length
    const polls = count('awaitWork') - refreshes
    return { polls, refreshes, leases: count('leaseWork'), touches: count('touchWork') }
  }

  async updateQueue(queue: MessageInputs['Queue'], path: string): Promise<void> {
    const updateMask = { paths: [path] }
    await this.scene.call('UpdateQueue', { queue: { queueId: 'jobs', ...queue }, updateMask })
  }

  /** Creates jobs by name, in one batch and by default on shard 1. Returns their task ids. */
  async create(jobs: Readonly<Record<string, Job>>): Promise<string[]> {
    const tasks = Object.entries(jobs).flatMap(([name, job]) => {
      const { shard = 1, count = 1, handler = 'job', inMs = 0, ...fields } = job
      const scheduleTime = toTimestamp(this.nowMs + inMs)
      const plain = { queue: 'jobs', target: { worker: { handler } }, attemptTimeout: tenMinutes }
      return Array.from({ length: count }, () => {
        return { ...plain, taskId: this.#findTaskId(name, shard), scheduleTime, ...fields }
      })
    })
    const { results } = await this.scene.call('BatchCreateTasks', { tasks })
    for (const { error } of results) assert.equal(error?.message, undefined)
    return tasks.map(({ taskId }) => taskId)
  }

  /** Reads a job's lease from node 1, including the marks that the API does not show. */
  readLease(taskId: string): Lease | undefined {
    const shard = shardOf('default', taskId, this.#shardCount) as RaftGroupId
    const running = this.scene.cluster.machines[0]?.process?.node?.shards.shards.get(shard)
    return running?.local.replica.machine.readTask(`default/${taskId}`)?.lease
  }

  /** Builds a poll with a new request id. */
  buildPoll(fields: MessageInputs['LeaseTasksRequest'] = {}): MessageInputs['LeaseTasksRequest'] {
    const requestId = `poll-${(this.#serial += 1)}`
    return { workerId: 'poller', queues: ['jobs'], leaseTtl: tenMinutes, requestId, ...fields }
  }

  /** Calls LeaseTasks once, by default for one job and with a wait of a second. */
  async poll(fields: MessageInputs['LeaseTasksRequest'] = {}, node = 1): Promise<Start[]> {
    const { cluster } = this.scene
    const request = this.buildPoll({ wait: toDuration(1_000), ...fields })
    const nodes = cluster.machines.slice(node - 1, node)
    const reply = await cluster.tryCall('WorkerService/LeaseTasks', request, undefined, nodes)
    if (reply instanceof SchedulerError) throw reply
    return reply.assignments.map((one) => toStart(one, this.nowMs))
  }

  /** Polls for one job after the other. */
  async pollEach(count: number): Promise<Start[]> {
    const starts: Start[] = []
    for (let done = 0; done < count; done += 1) starts.push(...(await this.poll()))
    return starts
  }

  /** Connects a streaming worker that has given no credit yet. */
  async connect(hello: MessageInputs['WorkerHello'] = {}, node = 1): Promise<ScriptedWorker> {
    const { queue, machines } = this.scene.cluster
    const worker = new ScriptedWorker(this, (listener) => {
      return new VirtualStream(queue, this.#prng, machines[node - 1]?.process, listener)
    })
    const own = { workerId: `stream-${(this.#serial += 1)}`, queues: ['jobs'], capacity: 100 }
    worker.stream.write({ hello: { ...own, leaseTtl: tenMinutes, ...hello } })
    await this.pass(50)
    return worker
  }

  #findTaskId(name: string, shard: number): string {
    for (;;) {
      const taskId = `${name}-${(this.#serial += 1)}`
      if (shardOf('default', taskId, this.#shardCount) === shard) return taskId
    }
  }
}

/** A streaming worker that sends only what the test tells it to. */
export class ScriptedWorker {
  readonly stream: VirtualStream
  readonly messages: MessageOutputs['PollTasksResponse'][] = []
  readonly starts: Start[] = []
  hasEnded = false
  readonly #rig: GatewayRig

  constructor(
    rig: GatewayRig,
    open: (listener: ConstructorParameters<typeof VirtualStream>[3]) => VirtualStream,
  ) {
    this.#rig = rig
    this.stream = open({
      onMessage: (message) => {
        this.messages.push(message)
        const { assignment, batch } = message
        for (const one of assignment ? [assignment] : (batch?.assignments ?? []))
          this.starts.push(toStart(one, rig.nowMs))
      },
      onEnd: () => (this.hasEnded = true),
    })
  }

  /** The names of the jobs that it has received, in their order. */
  get names(): string {
    return namesOf(this.starts)
  }

  /** Asks for more jobs, and then lets time pass. */
  credit(count: number, waitMs = 50): Promise<void> {
    this.stream.write({ credit: { count } })
    return this.#rig.pass(waitMs)
  }
}

function toStart({ task, attempt }: MessageOutputs['WorkerAssignment'], atMs: number): Start {
  const report = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
  return { name: report.taskId.replace(/-\d+$/, ''), atMs, report }
}
