// A simulated node with sixteen shards, which a test reaches in JSON or with the real `schedctl`.
// Its time passes only during a call, so a seed replays however long a command takes.

import assert from 'node:assert/strict'
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { toRichStatus } from '#engine/api/request/status'
import { RestGateway } from '#engine/api/rest/gateway'
import { Routes } from '#engine/api/rest/routes'
import { serviceNames } from '#engine/server/server'
import { latestLevel } from '#base/feature-levels'
import { SchedulerError } from '#engine/kernel/errors'
import { fromJson, type JsonValue, type MessageOutputs, toJson } from '#proto'
import type { Message } from '#proto/fields'
import { type FakeCall, Refusal } from '#sdk/fake-node'
import { type MethodName, methodOf } from '../../../sdk/calls/methods.ts'
import { Scene } from '#test-cluster/sim/scene'

export type Operation = MessageOutputs['Operation']

const routes = new Routes(serviceNames)

export class DrivenNode {
  readonly #scene = new Scene({ nodes: 1, shards: 16 })
  readonly #requestIds: unknown[] = []
  #lastTurn: Promise<unknown> = Promise.resolve()
  #started: Operation | undefined

  async start(): Promise<void> {
    const { cluster } = this.#scene
    await cluster.runScript(() => this.#scene.pass(0).then(() => this.#scene.start()))
  }

  /** Formats the time that is this many seconds ahead. */
  formatTime(seconds: number): string {
    const atMs = (Math.ceil(this.#scene.nowMs / 1_000) + seconds) * 1_000
    return new Date(atMs).toISOString().replace('.000', '')
  }

  pass(seconds: number): Promise<void> {
    return this.#drive(() => this.#scene.pass(seconds))
  }

  async call<M extends MethodName>(method: M, json: object): Promise<Message<`${M}Response`>> {
    const name: MethodName = method
    const response = await this.#send(name, fromJson(`${name}Request`, json as JsonValue))
    return toJson(`${name}Response`, response as never) as Message<`${M}Response`>
  }

  /** Sends a bulk request through the REST gateway, which has its own checks of filters. */
  async post(method: MethodName, json: object): Promise<void> {
    const route = routes.all.find(
      (one) => one.request === `${method}Request` && one.fields.length === 1,
    )
    const request = Object.assign(Readable.from([Buffer.from(JSON.stringify(json))]), {
      method: 'POST',
      url: route?.path.replace('{namespace}', 'default'),
      headers: { 'content-type': 'application/json' },
      socket: {},
    })
    const answer = (_: string, message: object) => this.#send(method, message)
    const gateway = new RestGateway({
      routes,
      answer,
      onError: (_, error) => assert.ifError(error),
    })
    const { status, body } = await gateway.handle(request as unknown as IncomingMessage)
    if (status === 400) throw new SchedulerError('INVALID_ARGUMENT', body)
    assert.equal(status, 200, body)
  }

  /** Answers a gRPC call. The shard map is left empty, because its addresses are simulated. */
  async answer({ method, request }: FakeCall): Promise<object> {
    try {
      if (method === 'GetShardMap') return { featureLevel: latestLevel }
      return await this.#send(method as MethodName, this.#withStableIds(request))
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
      throw new Refusal(toRichStatus(error).code, error.code, error)
    }
  }

  /** Waits for the operation that the last request or command has started, if there is one. */
  async finishOperation(): Promise<Operation | undefined> {
    const operation = this.#started
    this.#started = undefined
    return operation && (await this.#drive(() => this.#scene.awaitOperation({ operation })))
  }

  async #send(method: MethodName, request: object): Promise<object> {
    const response: object = await this.#drive(() => this.#scene.call(method, request))
    if (methodOf(method).isWrite && 'operation' in response && response.operation)
      this.#started = response.operation as Operation
    return response
  }

  /** Replaces the random request ids of `schedctl`, from which the ids of copies are derived. */
  #withStableIds(request: FakeCall['request']): object {
    const { requestId: given, options } = request
    if (options) return { ...request, options: this.#withStableIds({ ...options }) }
    if (!given) return request
    if (!this.#requestIds.includes(given)) this.#requestIds.push(given)
    return { ...request, requestId: `command-${this.#requestIds.indexOf(given)}` }
  }

  /** Runs the simulation until `act` has finished. Concurrent calls take turns. */
  #drive<Result>(act: () => Promise<Result>): Promise<Result> {
    const { cluster } = this.#scene
    const turn = this.#lastTurn.then(async () => {
      let isOver = false
      const result = act()
      void Promise.allSettled([result]).then(() => (isOver = true))
      await cluster.runUntil(() => isOver)
      assert.deepEqual(cluster.violations, [])
      return await result
    })
    this.#lastTurn = Promise.allSettled([turn])
    return turn
  }
}
