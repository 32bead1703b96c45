// A cluster of fake nodes with a shard map and scriptable answers. By default it keeps the
// real server's promise about request ids: a task id that is sent again with the same request id is
// created only once. It does not run, store or replicate tasks.

import { status } from '@grpc/grpc-js'
import { shardOf, statusObject } from '../../proto/index.ts'
import { FakeNode, Refusal } from './fake-node.ts'

export interface ScriptedTask {
  readonly taskId: string
  readonly namespace?: string
  readonly [field: string]: unknown
}

interface ScriptedRequest {
  readonly requestId?: string
  readonly requestIds?: readonly string[]
  readonly taskId?: string
  readonly task?: ScriptedTask
  readonly tasks?: readonly ScriptedTask[]
  readonly returnTasks?: boolean
  readonly [field: string]: unknown
}

export interface SeenCall {
  readonly node: number
  readonly method: string
  readonly request: ScriptedRequest
}

/**
 * Computes a response. It throws a {@link Refusal} to refuse the call, or never resolves to
 * simulate a hung node.
 */
type Answer = (request: ScriptedRequest, node: FakeNode) => object | Promise<object>

export const notLeader = (leader: number): Refusal =>
  new Refusal(status.UNAVAILABLE, 'NOT_LEADER', {
    tryAgain: 'yes',
    metadata: { leader: String(leader) },
  })

export const outcomeUnknown = (): Refusal =>
  new Refusal(status.DEADLINE_EXCEEDED, 'OUTCOME_UNKNOWN', { tryAgain: 'sameRequestId' })

export const taskExists = (): Refusal =>
  new Refusal(status.ALREADY_EXISTS, 'TASK_EXISTS', { tryAgain: 'no' })

export class ScriptedCluster {
  readonly nodes: FakeNode[] = []
  readonly shardCount: number
  /** Every call but GetShardMap, in the order of arrival. */
  readonly calls: SeenCall[] = []
  /** Maps each task id to the request id that created the task. */
  readonly tasks = new Map<string, string>()
  private readonly answers = new Map<string, Answer>()
  private readonly waiting: { method: string; count: number; resolve: () => void }[] = []
  /** The node id of each shard's leader. Index 0 is shard 1. */
  leaders: number[]

  private constructor(nodeCount: number, shardCount: number) {
    this.shardCount = shardCount
    this.leaders = Array.from({ length: shardCount }, (_, i) => (i % nodeCount) + 1)
    for (let id = 1; id <= nodeCount; id += 1) {
      const node: FakeNode = new FakeNode({
        id,
        answer: ({ method, request }) => this.handle(node, method, request),
      })
      this.nodes.push(node)
    }
  }

  static async start(nodeCount = 3, shardCount = 6): Promise<ScriptedCluster> {
    const cluster = new ScriptedCluster(nodeCount, shardCount)
    await Promise.all(cluster.nodes.map((node) => node.start()))
    return cluster
  }

  get endpoints(): string[] {
    return this.nodes.map((node) => node.address)
  }

  leaderOf(taskId: string, namespace = 'default'): number {
    return this.leaders[shardOf(namespace, taskId, this.shardCount) - 1] as number
  }

  /** Replaces the answer to a method from now on. */
  on(method: string, answer: Answer): void {
    this.answers.set(method, answer)
  }

  /**
   * Uses these answers for the next calls, one per call, and then returns to the previous
   * behaviour.
   */
  script(method: string, ...script: readonly Answer[]): void {
    const usual = this.answers.get(method)
    const left = [...script]
    this.on(method, (request, node) => {
      const next = left.shift() ?? usual ?? this.defaultAnswer(method)
      return next(request, node)
    })
  }

  of(method: string): SeenCall[] {
    return this.calls.filter((call) => call.method === method)
  }

  /** Resolves once a total of `count` calls of the method have arrived. */
  async waitForCalls(method: string, count: number): Promise<void> {
    if (this.of(method).length >= count) return
    await new Promise<void>((resolve) => this.waiting.push({ method, count, resolve }))
  }

  stop(): void {
    for (const node of this.nodes) node.stop()
  }

  private handle(node: FakeNode, method: string, request: ScriptedRequest): Promise<object> {
    if (method === 'GetShardMap') return Promise.resolve(this.shardMap())
    this.calls.push({ node: node.id, method, request })
    for (const one of this.waiting) {
      if (one.method === method && this.of(method).length >= one.count) one.resolve()
    }
    const answer = this.answers.get(method) ?? this.defaultAnswer(method)
    return Promise.resolve().then(() => answer(request, node))
  }

  defaultAnswer(method: string): Answer {
    switch (method) {
      case 'CreateTask':
        return ({ task, requestId = '' }) => this.create(task as ScriptedTask, requestId)
      case 'BatchCreateTasks':
        return (request) => this.batchCreate(request)
      case 'GetTask':
        return ({ taskId }) => ({ task: { taskId, state: 'TASK_STATE_PENDING' } })
      default:
        return () => {
          throw new Refusal(status.UNIMPLEMENTED, 'UNIMPLEMENTED', { tryAgain: 'no' })
        }
    }
  }

  create(task: ScriptedTask, requestId: string): { task: ScriptedTask; existing: boolean } {
    const creator = this.tasks.get(task.taskId)
    if (creator !== undefined && creator !== requestId) throw taskExists()
    this.tasks.set(task.taskId, requestId)
    return { task, existing: creator !== undefined }
  }

  batchCreate(request: ScriptedRequest): { results: object[] } {
    const { tasks = [], requestId = '', requestIds = [], returnTasks = false } = request
    const results = tasks.map((task, i) => {
      try {
        const { existing } = this.create(task, requestIds[i] || requestId)
        return { taskId: task.taskId, existing, task: returnTasks ? task : null }
      } catch (error) {
        return itemRefused(task.taskId, error as Refusal)
      }
    })
    return { results }
  }

  private shardMap(): object {
    return {
      shardMap: {
        mapVersion: '1',
        shardCount: this.shardCount,
        routes: this.leaders.map((leaderNodeId, i) => ({
          shardId: i + 1,
          leaderNodeId,
          term: '1',
        })),
        nodes: this.nodes.map((node) => ({
          nodeId: node.id,
          clientAddress: node.address,
          alive: true,
        })),
      },
    }
  }
}

export function itemRefused(taskId: string, refusal: Refusal): object {
  return { taskId, error: statusObject(refusal.rich), existing: false, task: null }
}
