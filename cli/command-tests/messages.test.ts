// Tests the commands for broker messages and connections. A failure means that a message goes to
// the wrong destination, or that an update clears a field that it did not name.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()

interface Asked {
  readonly task: { readonly target: { readonly queue: Readonly<Record<string, unknown>> } }
}

test('a destination is one text: connection, kind, place', async () => {
  node.answers = { CreateTask: { task: { taskId: 'a' } } }
  const places: readonly (readonly [string, string, object])[] = [
    ['mq:rabbitmq:shop/a.b', 'rabbitmq', { exchange: 'shop', routingKey: 'a.b', transient: false }],
    ['mq:nats:a.b', 'nats', { subject: 'a.b' }],
    ['mq:sqs:https://sqs/1/q', 'sqs', { queueUrl: 'https://sqs/1/q', messageGroupId: '' }],
  ]
  for (const [text, kind, place] of places) {
    const ran = await run(['task', 'create', '--message', text, '--header', 'x-a=b'])
    assert.equal(ran.code, exitCodes.ok, ran.stderr)
    const asked = node.calls.at(-1)?.request as unknown as Asked
    const { connection, headers, [kind]: destination } = asked.task.target.queue
    assert.deepEqual(
      [connection, headers, { ...(destination as object) }],
      ['mq', { 'x-a': 'b' }, place],
    )
  }
  const wrong = await run(['task', 'create', '--message', 'orders'])
  assert.equal(wrong.code, exitCodes.usage)
  assert.match(wrong.stderr, /is not <connection>:<kind>:<destination>/)
  const both = await run(['task', 'create', '--message', 'a:nats:b', '--url', 'http://x/'])
  assert.match(both.stderr, /--url and --message are two targets/)
})

test('a connection is changed where the options say, and tested', async () => {
  const connection = { connectionId: 'mq', kind: 'CONNECTION_KIND_NATS', addresses: ['a:1'] }
  node.answers = {
    UpdateConnection: { connection },
    TestConnection: { error: { code: 14, message: 'a:1 refused the connection' } },
  }
  const changed = await run(['connection', 'update', 'mq', '--address', 'a:1', '--no-tls'])
  assert.equal(changed.code, exitCodes.ok, changed.stderr)
  const request = node.calls.at(-1)?.request as {
    readonly updateMask: { readonly paths: string[] }
  }
  assert.deepEqual(request.updateMask.paths, ['addresses', 'tls'])
  const tested = await run(['conn', 'test', 'mq'])
  assert.equal(tested.code, exitCodes.failed)
  assert.match(tested.stdout, /connection\/mq fails: a:1 refused the connection/)
  const unknown = await run(['conn', 'create', 'x', '--kind', 'mqtt', '--address', 'a:1'])
  assert.match(unknown.stderr, /"mqtt" is not a valid value/)
})
