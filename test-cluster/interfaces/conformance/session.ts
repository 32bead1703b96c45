// The environment of one conformance case: its own namespace, three scripted nodes that inject
// faults in front of the real node, and the client under test, which runs in a driver process.

import assert from 'node:assert/strict'
import { freePorts } from '#engine/kernel/free-ports'
import { SchedulerClient, type Task } from '#sdk'
import type { DriverProcess } from './driver-process.ts'
import { waitMsMax } from './event-log.ts'
import type { Commands, Failure, HandlerEvent, Op, Outcome, Reply, ResultOf } from './protocol.ts'
import { type RealNode, rootKey } from './real-node.ts'
import { Script } from './script.ts'
import { ScriptedNode } from './scripted-node.ts'

export interface Case {
  readonly name: string
  /** Changes to the settings of the client under test. */
  readonly client?: Partial<Commands['connect']>
  readonly needs?: 'abort'
  readonly run: (session: Session) => Promise<void>
}

const nodeCount = 3
let sessionCount = 0

export class Session {
  readonly namespace: string
  readonly script = new Script()
  readonly nodes: ScriptedNode[] = []
  readonly real: RealNode
  /** A client that talks to the real node directly, in the namespace of the case. */
  readonly admin: SchedulerClient
  private readonly driver: DriverProcess

  constructor(real: RealNode, driver: DriverProcess) {
    sessionCount += 1
    this.namespace = `case-${sessionCount}`
    const { endpoints } = real.cluster
    this.real = real
    this.driver = driver
    this.admin = new SchedulerClient({
      endpoints,
      namespace: this.namespace,
      apiKey: rootKey,
      deadlineMs: waitMsMax,
    })
  }

  /** Runs a case in a new session. Rejects if the client fails the case. */
  static async run(one: Case, real: RealNode, driver: DriverProcess): Promise<void> {
    await using session = new Session(real, driver)
    await session.open(one.client)
    await one.run(session)
  }

  async open(settings?: Case['client']): Promise<void> {
    const { namespace, script, real, nodes } = this
    await real.admin.namespaces.create(namespace)
    const ports = await freePorts(2 * nodeCount)
    const shardMap = (): object => this.shardMap()
    for (let id = 1; id <= nodeCount; id += 1) {
      const [grpcPort = 0, restPort = 0] = ports.splice(0, 2)
      nodes.push(new ScriptedNode({ id, grpcPort, restPort, script, real, shardMap }))
    }
    await Promise.all(nodes.map((node) => node.start()))
    await this.ok('connect', {
      grpc: nodes.map((node) => node.grpc),
      rest: nodes.map((node) => node.rest),
      namespace,
      apiKey: rootKey,
      deadlineMs: 45_000,
      attemptTimeoutMs: 20_000,
      ...settings,
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The nodes are closed first, so that a stopping worker need not wait for its long poll.
    for (const node of this.nodes) node.close()
    this.admin.close()
    await this.ok('close', {})
  }

  private shardMap(): object {
    const routes = [{ shardId: 1, leaderNodeId: this.script.leader, term: '1' }]
    const nodes = this.nodes.map(({ id, grpc }) => ({
      nodeId: id,
      clientAddress: grpc,
      alive: true,
    }))
    return { shardMap: { mapVersion: '1', shardCount: 1, routes, nodes } }
  }

  send<O extends Op>(
    op: O,
    fields: Commands[O],
    timeoutMs?: number,
  ): { id: number; reply: Promise<Reply> } {
    return this.driver.send({ op, session: this.namespace, ...fields }, timeoutMs)
  }

  /** Sends a command that has to succeed, and returns its result. */
  async ok<O extends Op>(op: O, fields: Commands[O], timeoutMs?: number): Promise<ResultOf<O>> {
    return await this.driver.ask(op, { session: this.namespace, ...fields }, timeoutMs)
  }

  /**
   * Sends a command that has to fail. `expected` is the code and `tryAgain`, as in `TASK_EXISTS
   * no`.
   */
  async fails<O extends Op>(op: O, fields: Commands[O], expected: string): Promise<Failure> {
    return assertFailure(await this.send(op, fields).reply, expected)
  }

  /** Reads the ids of all tasks from the real node. */
  async taskIds(): Promise<string[]> {
    const ids: string[] = []
    for await (const { taskId } of this.admin.tasks()) ids.push(taskId)
    return ids.sort()
  }

  /** Waits until the task has ended on the real node, and returns it. */
  ended(taskId: string): Promise<Task> {
    return this.admin.waitTask(taskId, { timeoutMs: waitMsMax })
  }

  /** The calls of this session's handlers so far. */
  get runs(): HandlerEvent[] {
    return this.events.filter(({ event }) => event === 'started')
  }

  get events(): HandlerEvent[] {
    const { all } = this.driver.events
    return all.filter(({ session, event }) => session === this.namespace && event !== 'said')
  }

  /** Waits for the handler call with this number, counting from 1. */
  started(position = 1): Promise<HandlerEvent> {
    const isIt = (event: HandlerEvent): boolean => event === this.runs[position - 1]
    return this.driver.events.find(`call ${position} of the handler`, isIt)
  }

  /** Waits until a handler is told to stop, and returns the cause. */
  async aborted({ run }: HandlerEvent): Promise<string | undefined> {
    const isIt = (event: HandlerEvent): boolean => event.event === 'aborted' && event.run === run
    return (await this.driver.events.find('the abort of the handler', isIt)).cause
  }

  async finish({ run }: HandlerEvent, outcome: Outcome): Promise<void> {
    await this.ok('finish', { run, outcome })
  }
}

export function assertFailure({ error }: Reply, expected: string): Failure {
  assert.ok(error !== undefined, `the call succeeded, instead of failing with ${expected}`)
  const actual = `${error.code} ${error.tryAgain}`
  assert.equal(actual, expected, `${actual} instead of ${expected}: ${error.message}`)
  return error
}
