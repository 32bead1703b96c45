// Tests the SDK's webhook receiver. A failure means that it accepts unsigned requests, handles a
// task twice, or reports the wrong outcome.

import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { createServer, request as httpRequest, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import { wallMs } from '../base/clock.ts'
import type { Delivery } from './delivery.ts'
import { memoryStore } from './memory-store.ts'
import { createReceiver, type Receiver, type ReceiverOptions } from './receiver.ts'

const key = Buffer.alloc(32, 5)
const secret = `whsec_${key.toString('base64')}`

interface Sent {
  readonly id?: string
  readonly attempt?: number
  readonly token?: number
  readonly body?: string
  readonly headers?: Record<string, string>
}

/** Builds a signed request as schedd would send it. */
function signed({ id = 'task-1', attempt = 1, token = 10, body = '{"a":1}', headers }: Sent) {
  const seconds = `${Math.floor(wallMs() / 1_000)}`
  const signature = createHmac('sha256', key).update(`${id}.${seconds}.${body}`).digest('base64')
  return {
    method: 'POST',
    body,
    headers: {
      'webhook-id': id,
      'webhook-timestamp': seconds,
      'webhook-signature': `v1,${signature}`,
      'idempotency-key': id,
      'task-attempt': `${attempt}`,
      'task-fencing-token': `${token}`,
      'scheduled-time': '2026-03-01T00:00:00.000Z',
      'content-type': 'application/json',
      ...headers,
    },
  }
}

type Options = Partial<ReceiverOptions<undefined>> & Pick<ReceiverOptions<undefined>, 'handle'>

const receiverOf = (options: Options): Receiver =>
  createReceiver({ secrets: [secret], store: memoryStore(), ...options })

type Send = (sent?: Sent) => Promise<{ readonly status: number; readonly text: string }>

/** The same receiver, behind Node's server and behind Fetch. */
async function adapters(t: TestContext, receiver: Receiver): Promise<Record<string, Send>> {
  const url = await listen(t, createServer(receiver.node))
  const answer = async (response: Response) => ({
    status: response.status,
    text: await response.text(),
  })
  return {
    node: async (sent = {}) => answer(await fetch(url, signed(sent))),
    fetch: async (sent = {}) => answer(await receiver.fetch(new Request(url, signed(sent)))),
  }
}

async function listen(t: TestContext, server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.after(() => {
    server.closeAllConnections()
    server.close()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`
}

test('a handler gets the delivery once, and later attempts get its stored answer', async (t) => {
  const deliveries: Delivery[] = []
  const receiver = receiverOf({
    handle: (delivery) => {
      deliveries.push(delivery)
      return { status: 201, headers: { 'x-mine': 'yes' }, body: { sum: 3 } }
    },
  })
  for (const [name, send] of Object.entries(await adapters(t, receiver))) {
    const id = `report@2026-03-01T00:00:00Z ${name}`
    const headers = { 'schedule-id': 'report' }
    const first = await send({ id, headers })
    assert.deepEqual(first, { status: 201, text: '{"sum":3}' })
    assert.deepEqual(await send({ id, headers, attempt: 2, token: 11 }), first)
    const delivery = deliveries.pop()
    assert.equal(deliveries.length, 0, `${name}: the second attempt worked, too`)
    assert.equal(delivery?.id, id)
    assert.equal(delivery.attempt, 1)
    assert.equal(delivery.fencingToken, 10)
    assert.equal(delivery.scheduleId, 'report')
    assert.equal(delivery.contentType, 'application/json')
    assert.equal(delivery.scheduledTime?.getTime(), Date.parse('2026-03-01T00:00:00Z'))
    assert.deepEqual(delivery.json(), { a: 1 })
    assert.equal(delivery.text(), '{"a":1}')
  }
})

test('a handler that returned has done the work, whatever it returned (RECEIVER-9)', async (t) => {
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  const headers = { 'x-odd': 'a\nb', 'Content-Length': '7', Connection: 'close', 'x-fine': 'yes' }
  const upstream = { 'content-encoding': 'gzip', 'content-type': 'text/csv' }
  const returned: Record<string, readonly [answer: unknown, status: number, text: RegExp]> = {
    bigint: [{ body: { rows: 12n } }, 200, /^\{"rows":12\}$/],
    cycle: [{ body: cycle }, 200, /left out: .*circular/],
    function: [{ body: () => 1 }, 200, /left out: a function/],
    status: [{ status: 'paid', order: 7 }, 204, /^$/],
    early: [{ status: 100, body: 'ok' }, 200, /^ok$/],
    text: ['ok', 204, /^$/],
    long: [{ body: 'x'.repeat(70_000) }, 200, /^x{65540}$/],
    headers: [{ headers, body: 'ok' }, 200, /^ok$/],
    many: [{ headers: { 'x-long': 'x'.repeat(20_000) }, body: 'ok' }, 200, /^ok$/],
    response: [() => new Response('a,b', { headers: upstream }), 200, /^a,b$/],
    failure: [() => Response.json({ why: 'busy' }, { status: 503 }), 503, /busy/],
    stream: [() => ({ body: new Blob(['streamed']).stream() }), 200, /^streamed$/],
  }
  const calls: string[] = []
  const receiver = receiverOf({
    onError: () => {
      throw new Error('it fails, too')
    },
    handle: ({ id }) => {
      calls.push(id)
      const [answer] = returned[id.split(' ')[0] ?? ''] ?? []
      return (typeof answer === 'function' ? answer() : answer) as never
    },
  })
  for (const [adapter, send] of Object.entries(await adapters(t, receiver))) {
    for (const [name, [, status, text]] of Object.entries(returned)) {
      const id = `${name} ${adapter}`
      for (const attempt of status < 300 ? [1, 2] : [1]) {
        const answer = await send({ id, attempt, token: attempt })
        assert.equal(answer.status, status, id)
        assert.match(answer.text, text, id)
      }
      assert.deepEqual(calls.splice(0), [id])
    }
  }
})

test('a handler that answered 202 runs again on the next attempt', async (t) => {
  const seen: unknown[] = []
  const receiver = receiverOf({
    handle: ({ id, attempt, reportToken }) => {
      seen.push([id, attempt, reportToken])
      return { status: 202, headers: { 'Task-Report-Within': '60' } }
    },
  })
  const { node = () => assert.fail('a adapter') } = await adapters(t, receiver)
  for (const attempt of [1, 2]) {
    const headers = { 'task-report-token': `t${attempt}` }
    assert.equal((await node({ id: 'a%2Eb', attempt, token: attempt, headers })).status, 202)
  }
  assert.deepEqual(seen, [
    ['a.b', 1, 't1'],
    ['a.b', 2, 't2'],
  ])
})

test('a request with a bad signature reaches no handler', async (t) => {
  const receiver = receiverOf({ handle: () => assert.fail('it was handled') })
  for (const [name, send] of Object.entries(await adapters(t, receiver))) {
    const forged = await send({ headers: { 'webhook-id': 'task-2' } })
    assert.deepEqual(forged, { status: 401, text: 'no signature matches any of the secrets' }, name)
  }
})

test('an oversized body is refused before it has fully arrived', async (t) => {
  const receiver = receiverOf({ bodyBytesMax: 1_000, handle: () => undefined })
  for (const send of Object.values(await adapters(t, receiver))) {
    assert.equal((await send({ body: 'x'.repeat(1_000) })).status, 204)
    const refused = await send({ id: 'long', body: 'x'.repeat(1_001) })
    assert.deepEqual(refused, { status: 413, text: 'the body is longer than 1000 bytes' })
  }
})

test('a failed handler runs again, and only onError sees the cause', async (t) => {
  const told: unknown[] = []
  let calls = 0
  const receiver = receiverOf({
    onError: (error, id) => told.push(`${id}: ${String(error)}`),
    handle: () => {
      calls += 1
      if (calls === 1) throw new Error('the password is 1234')
      if (calls === 2) return { status: 429, headers: { 'retry-after': '7' }, body: 'later' }
      return { body: 'done' }
    },
  })
  const send = (await adapters(t, receiver))['node'] as Send
  assert.deepEqual(await send(), { status: 500, text: 'the work failed; it can be tried again' })
  assert.deepEqual(told, ['task-1: Error: the password is 1234'])
  assert.deepEqual(await send({ token: 11 }), { status: 429, text: 'later' })
  assert.deepEqual(await send({ token: 12 }), { status: 200, text: 'done' })
  assert.deepEqual(await send({ token: 13 }), { status: 200, text: 'done' })
  assert.equal(calls, 3)
})

test('a concurrent attempt waits for the running one and gets its answer, or is told to retry', async (t) => {
  const begun = Promise.withResolvers<void>()
  const end = Promise.withResolvers<{ body: string }>()
  const handle = (): Promise<{ body: string }> => {
    begun.resolve()
    return end.promise
  }
  const store = memoryStore()
  const patient = (await adapters(t, receiverOf({ store, handle })))['node'] as Send
  const hasty = (await adapters(t, receiverOf({ store, handle, waitMsMax: 0 })))['node'] as Send
  const first = patient()
  await begun.promise
  const second = patient({ attempt: 2, token: 11 })
  const third = await hasty({ attempt: 2, token: 11 })
  assert.deepEqual(third, { status: 503, text: 'another attempt is at work' })
  end.resolve({ body: 'once' })
  assert.deepEqual(await Promise.all([first, second]), [
    { status: 200, text: 'once' },
    { status: 200, text: 'once' },
  ])
})

test('a sender that hangs up does not undo the work', async (t) => {
  const begun = Promise.withResolvers<void>()
  const end = Promise.withResolvers<{ body: string }>()
  let calls = 0
  const receiver = receiverOf({
    handle: () => {
      calls += 1
      begun.resolve()
      return end.promise
    },
  })
  const closed = Promise.withResolvers<void>()
  const server = createServer((request, response) => {
    response.once('close', () => closed.resolve())
    receiver.node(request, response)
  })
  const url = await listen(t, server)
  const { body, ...head } = signed({})
  const request = httpRequest(url, head)
  request.on('error', () => {})
  request.end(body)
  await begun.promise
  request.destroy()
  await closed.promise
  end.resolve({ body: 'done all the same' })
  const again = await fetch(url, signed({ attempt: 2, token: 11 }))
  assert.equal(await again.text(), 'done all the same')
  assert.equal(calls, 1)
})

test('work that takes too long is told to stop, and tried again', async (t) => {
  let calls = 0
  const stopped = Promise.withResolvers<unknown>()
  const receiver = receiverOf({
    store: memoryStore({ leaseMs: 1_000 }),
    workMsMax: 100,
    onError: () => {},
    handle: ({ signal }) => {
      calls += 1
      if (calls > 1) return { body: 'second' }
      signal.addEventListener('abort', () => stopped.resolve(signal.reason))
      return new Promise(() => {})
    },
  })
  const send = (await adapters(t, receiver))['node'] as Send
  assert.equal((await send()).status, 500)
  assert.match(String(await stopped.promise), /longer than 100 ms/)
  assert.deepEqual(await send({ token: 11 }), { status: 200, text: 'second' })
})

test('a generator function is a failure, since none of its code would run', async (t) => {
  const told: unknown[] = []
  const handle = function* (): Generator {} as never
  const receiver = receiverOf({ handle, onError: (error) => void told.push(error) })
  const url = await listen(t, createServer(receiver.node))
  assert.equal((await fetch(url, signed({}))).status, 500)
  assert.match(told.join(), /is a generator function/)
})

test('requests beyond the concurrency limit are told to retry later', async (t) => {
  const begun = Promise.withResolvers<void>()
  const end = Promise.withResolvers<undefined>()
  const handle = (): Promise<undefined> => {
    begun.resolve()
    return end.promise
  }
  const receiver = receiverOf({ requestsMax: 1, handle })
  const url = await listen(t, createServer(receiver.node))
  const first = fetch(url, signed({}))
  await begun.promise
  const second = await fetch(url, signed({ id: 'task-2' }))
  assert.equal(second.status, 503)
  assert.equal(second.headers.get('retry-after'), '1')
  end.resolve(undefined)
  assert.equal((await first).status, 204)
})

test('behind a body parser, a request is accepted only if its raw bytes were kept', async (t) => {
  const receiver = receiverOf({ handle: ({ id }) => ({ body: id }) })
  const behind = (parse: (text: string) => object) =>
    createServer((request, response) => {
      let text = ''
      request.on('data', (chunk) => {
        text += String(chunk)
      })
      request.on('end', () => {
        Object.assign(request, parse(text))
        receiver.node(request, response, (error) => {
          response.statusCode = 500
          response.end(String(error))
        })
      })
    })
  const raw = await listen(
    t,
    behind((text) => ({ body: Buffer.from(text) })),
  )
  assert.equal(await (await fetch(raw, signed({ id: 'raw' }))).text(), 'raw')
  const kept = await listen(
    t,
    behind((text) => ({ body: JSON.parse(text), rawBody: text })),
  )
  assert.equal(await (await fetch(kept, signed({ id: 'kept' }))).text(), 'kept')
  const parsed = await listen(
    t,
    behind((text) => ({ body: JSON.parse(text) })),
  )
  const refused = await fetch(parsed, signed({ id: 'parsed' }))
  assert.equal(refused.status, 500)
  assert.match(await refused.text(), /before express\.json\(\)/)
})

test('with UNSIGNED, a request needs no signature but still needs an id', async (t) => {
  const receiver = receiverOf({ secrets: 'UNSIGNED', handle: ({ id }) => ({ body: id }) })
  const url = await listen(t, createServer(receiver.node))
  const answer = await fetch(url, { method: 'POST', headers: { 'webhook-id': 'a' } })
  assert.equal(await answer.text(), 'a')
  assert.equal((await fetch(url, { method: 'POST' })).status, 400)
})

test('equal ids of two namespaces are distinct in one store', async (t) => {
  const store = memoryStore()
  const handled: string[] = []
  for (const scope of ['billing/', 'reports/']) {
    const handle = ({ id }: Delivery): undefined => void handled.push(`${scope}${id}`)
    const send = (await adapters(t, receiverOf({ store, scope, handle })))['node'] as Send
    await send()
    await send({ token: 11 })
  }
  assert.deepEqual(handled, ['billing/task-1', 'reports/task-1'])
})
