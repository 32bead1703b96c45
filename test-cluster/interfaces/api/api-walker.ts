// A bare gRPC client that remembers which methods it has called, so that a test can prove that it
// has covered the whole API.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Client, credentials, Metadata } from '@grpc/grpc-js'
import { serviceNames } from '#engine/server/server'
import { serviceDefinition } from '#proto'
import {
  type MethodName,
  methodOf,
  type RequestOf,
  type ResponseOf,
} from '../../../sdk/calls/methods.ts'

const timeoutMs = 60_000

type StartedOperation = Pick<ResponseOf<'GetOperation'>, 'operation'>

export class ApiWalker {
  readonly #client: Client
  readonly #metadata = new Metadata()
  readonly #uncalled = new Set(serviceNames.flatMap((one) => Object.keys(serviceDefinition(one))))

  constructor(address: string, apiKey: string) {
    this.#metadata.set('authorization', `Bearer ${apiKey}`)
    const options = { 'grpc.enable_http_proxy': 0, 'grpc.max_receive_message_length': -1 }
    this.#client = new Client(address, credentials.createInsecure(), options)
  }

  listUncalledMethods(): string[] {
    return [...this.#uncalled]
  }

  async call<M extends MethodName>(name: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
    this.#uncalled.delete(name)
    const { path, serialize, deserialize } = methodOf(name)
    const options = { deadline: Date.now() + timeoutMs }
    const response = await new Promise<unknown>((resolve, reject) => {
      const done = (error: Error | null, answer?: object): void =>
        error ? reject(new Error(`${name}: ${error.message}`)) : resolve(answer)
      const metadata = this.#metadata
      this.#client.makeUnaryRequest(path, serialize, deserialize, request, metadata, options, done)
    })
    return response as ResponseOf<M>
  }

  /** Makes a call that the node must refuse for the given reason. */
  async refuse<M extends MethodName>(name: M, request: RequestOf<M>, why: RegExp): Promise<void> {
    await assert.rejects(this.call(name, request), why)
  }

  /** Waits until an operation has succeeded, and returns its id. */
  async finish(started: Promise<StartedOperation>): Promise<string> {
    let { operation } = await started
    const operationId = operation?.operationId ?? ''
    while (!operation?.endTime) ({ operation } = await this.call('WaitOperation', { operationId }))
    assert.equal(operation.state, 'OPERATION_STATE_SUCCEEDED', JSON.stringify(operation))
    return operationId
  }

  /** Opens a stream, and closes it after the first response. */
  async open(name: Parameters<typeof methodOf>[0], request: object): Promise<void> {
    this.#uncalled.delete(name)
    const { path, serialize, deserialize } = methodOf(name)
    const stream = this.#client.makeBidiStreamRequest(path, serialize, deserialize, this.#metadata)
    stream.write(request)
    // The server calls the handler of a single request only once the client has finished sending.
    if (name.startsWith('Watch')) stream.end()
    await once(stream, 'data')
    stream.on('error', () => {}).cancel()
  }

  close(): void {
    this.#client.close()
  }
}
