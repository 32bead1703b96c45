// Checks that a real node implements every method of the API.

import assert from 'node:assert/strict'
import test from 'node:test'
import { Client, credentials, status } from '@grpc/grpc-js'
import { loadSchedV1 } from '#proto'
import { startFixture } from '../rig/cluster-fixture.ts'

/** The deadline of each call. It leaves time for a rejection, and cuts off calls that block. */
const callMs = 5_000

interface Called {
  readonly name: string
  readonly path: string
  readonly requestStream: boolean
  readonly responseStream: boolean
  readonly requestSerialize: (request: object) => Buffer
  readonly responseDeserialize: (bytes: Buffer) => object
}

/** Every method of every service: `Service/Method`. */
function everyMethod(): Called[] {
  return Object.entries(loadSchedV1())
    .filter(([service]) => service.endsWith('Service'))
    .flatMap(([service, methods]) =>
      Object.entries(methods).map(([method, definition]) => {
        const name = `${service.replace('sched.v1.', '')}/${method}`
        return { ...(definition as unknown as Called), name }
      }),
    )
}

/** Returns the status code for an empty request. */
function codeOf(client: Client, method: Called): Promise<number> {
  const { path, requestStream, responseStream, requestSerialize, responseDeserialize } = method
  const how = [path, requestSerialize, responseDeserialize] as const
  const options = { deadline: Date.now() + callMs }
  return new Promise((resolve) => {
    if (!requestStream && !responseStream) {
      client.makeUnaryRequest(...how, {}, options, (error) => resolve(error?.code ?? status.OK))
      return
    }
    const call = requestStream
      ? client.makeBidiStreamRequest(...how, options)
      : client.makeServerStreamRequest(...how, {}, options)
    call.on('error', () => {})
    call.on('data', () => call.cancel())
    call.on('status', ({ code }: { readonly code: number }) => resolve(code))
    // A stream that opens is implemented, because an unimplemented one is rejected immediately.
    call.on('metadata', () => call.cancel())
  })
}

// If this broke, the API would promise what no node does.
test('no method answers UNIMPLEMENTED', async (t) => {
  const { cluster } = await startFixture(t, { cluster: { nodes: 1, shards: 1 } })
  const [endpoint] = cluster.endpoints
  const client = new Client(endpoint as string, credentials.createInsecure())
  t.after(() => client.close())
  const methods = everyMethod()
  assert.ok(methods.length > 100, `${methods.length} methods`)
  const answered = await Promise.all(
    methods.map(async (method) => ({ name: method.name, code: await codeOf(client, method) })),
  )
  const missing = answered.filter(({ code }) => code === status.UNIMPLEMENTED)
  assert.deepEqual(missing, [])
  const internal = answered.filter(({ code }) => code === status.INTERNAL)
  assert.deepEqual(internal, [], 'an empty request is refused by name')
})
