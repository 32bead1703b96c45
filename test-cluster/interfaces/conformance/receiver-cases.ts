// Cases for webhook receivers: the shared vectors, attempts that overlap, and a real delivery.

import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { systemClock } from '#base/clock'
import type { Commands, Outcome } from './protocol.ts'
import type { Case, Session } from './session.ts'

type SignatureVector = Commands['verify'] & { readonly name: string; readonly expect: string }

interface Attempt {
  readonly id: string
  readonly token: number
  /** If true, the request is signed with a secret that the receiver does not have. */
  readonly forged?: boolean
  readonly stamp?: string
  /** The stamp that was signed, if somebody has changed it since. */
  readonly signedStamp?: string
  readonly attempt?: number
}

interface Expected {
  readonly status: number
  readonly text?: string
  readonly headers?: Readonly<Record<string, string>>
}

interface DedupeVector {
  readonly name: string
  /** `handler` is what the handler does. If it is missing, the handler must not be called. */
  readonly attempts: readonly (Attempt & { handler?: Outcome; expect: Expected })[]
}

const readVectors = (name: string): unknown =>
  JSON.parse(readFileSync(new URL(`vectors/${name}.json`, import.meta.url), 'utf8'))

const key = Buffer.alloc(32, 1)
const secret = `whsec_${key.toString('base64')}`
const secrets = [secret]
const payload = '{ "spaces":  "are signed too" }'
const respond = (text: string): Outcome => ({ type: 'respond', status: 200, headers: {}, text })

async function deliver(url: string, sent: Attempt): Promise<Required<Expected>> {
  const { id, token, forged, stamp, signedStamp = stamp, attempt = 1 } = sent
  const seconds = Math.floor(systemClock.wallMs() / 1_000)
  const hmac = createHmac('sha256', forged === true ? Buffer.alloc(32, 2) : key)
  const stampHmac = createHmac('sha256', key).update(`${id}.stamp-${seconds}.${signedStamp}`)
  const stamped = {
    'task-stamp': stamp ?? '',
    'task-stamp-signature': `v1,${stampHmac.digest('base64')}`,
  }
  const headers = {
    ...(stamp === undefined ? {} : stamped),
    'task-attempt': `${attempt}`,
    'content-type': 'application/json',
    'webhook-id': id,
    'webhook-timestamp': `${seconds}`,
    'webhook-signature': `v1,${hmac.update(`${id}.${seconds}.${payload}`).digest('base64')}`,
    'task-fencing-token': `${token}`,
    'task-awaited': 'failed=2, completed=48, cancelled=1, unfinished=3',
  }
  const response = await fetch(url, { method: 'POST', headers, body: payload, redirect: 'manual' })
  const text = await response.text()
  return { status: response.status, text, headers: Object.fromEntries(response.headers) }
}

async function checkAttempts(s: Session, { attempts }: DedupeVector): Promise<void> {
  const { url } = await s.ok('startReceiver', { secrets, waitMs: 10_000 })
  for (const [at, { handler, expect, ...attempt }] of attempts.entries()) {
    const runCount = s.runs.length
    const answered = deliver(url, attempt)
    const next = s.started(runCount + 1)
    const first = await Promise.race([answered, next])
    const what = `attempt ${at + 1}`
    assert.equal('run' in first, handler !== undefined, `${what}: whether the handler is called`)
    if ('run' in first && handler !== undefined) {
      assert.deepEqual([first.payload, first.fencingToken], [payload, attempt.token])
      assert.deepEqual(first.awaited, [48, 2, 1, 3])
      await s.finish(first, handler)
    }
    assert.partialDeepStrictEqual(await answered, expect)
  }
}

export const receiverCases: readonly Case[] = [
  {
    name: 'signatures: the shared vectors',
    async run(s) {
      for (const { name, expect, ...fields } of readVectors('signatures') as SignatureVector[]) {
        const { ok, error } = await s.send('verify', fields).reply
        assert.equal(`${name}: ${error?.code ?? 'VALID'}`, `${name}: ${expect}`)
        if (error === undefined) assert.deepEqual(ok, { id: fields.headers['webhook-id'] })
        for (const secret of fields.secrets) assert.ok(!error?.message.includes(secret), name)
      }
    },
  },
  ...(readVectors('deduplication') as DedupeVector[]).map(
    (vector): Case => ({
      name: `deduplication: ${vector.name}`,
      run: (s) => checkAttempts(s, vector),
    }),
  ),
  {
    name: 'deduplication: an attempt is put off while another runs',
    async run(s) {
      const { url } = await s.ok('startReceiver', { secrets, waitMs: 50 })
      const first = deliver(url, { id: 'a', token: 1 })
      const run = await s.started()
      const second = await Promise.race([deliver(url, { id: 'a', token: 2 }), s.started(2)])
      assert.partialDeepStrictEqual(second, { status: 503, headers: { 'retry-after': '1' } })
      await s.finish(run, respond('first'))
      assert.equal((await first).text, 'first')
    },
  },
  {
    name: 'deduplication: attempts that arrive together share one answer',
    async run(s) {
      const { url } = await s.ok('startReceiver', { secrets, waitMs: 45_000 })
      const answers = Promise.all([1, 2, 3, 4].map(() => deliver(url, { id: 'a', token: 1 })))
      await s.finish(await s.started(), respond('once'))
      for (const { status, text } of await answers) assert.deepEqual([status, text], [200, 'once'])
      assert.equal(s.runs.length, 1)
    },
  },
  {
    name: 'webhooks: one from the real node is verified and handled',
    async run(s) {
      await s.admin.call('CreateWebhookSecret', { namespace: s.namespace, secret })
      const { url } = await s.ok('startReceiver', { secrets, waitMs: 10_000 })
      // The node escapes full stops in the header that carries the id.
      await s.admin.createTask({ taskId: 'a.b', webhook: url, payload: 'ü' })
      const run = await s.started()
      assert.deepEqual([run.taskId, run.attempt, run.payload], ['a.b', 1, 'ü'])
      await s.finish(run, respond('thanks'))
      assert.equal((await s.ended('a.b')).state, 'COMPLETED')
      // A new task with that id is no repeat.
      await s.admin.deleteTask('a.b')
      await s.admin.createTask({ taskId: 'a.b', webhook: url, payload: 'ü' })
      await s.finish(await s.started(2), respond('thanks again'))
      assert.equal((await s.ended('a.b')).state, 'COMPLETED')
    },
  },
]
