// Tests what `schedctl secret` and `credential` send and print. A failure means that a secret is
// visible in the process list, or is printed without being requested.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()
const webhookSecret = { secretId: 'default', fingerprint: 'abcd1234' }

test('a new secret is printed once; a script gets it as a field', async () => {
  node.answers = { CreateWebhookSecret: { webhookSecret, secret: 'whsec_x' } }
  const made = await run(['secret', 'create', '--algorithm', 'ed25519'])
  assert.equal(made.code, exitCodes.ok)
  assert.equal(made.stdout, 'whsec_x\n')
  assert.match(made.stderr, /^secret\/default created[^\n]*\n$/)
  assert.equal(node.calls[0]?.request['algorithm'], 'SIGNING_ALGORITHM_ED25519')
  const json = await run(['secret', 'create', '-o', 'json'])
  assert.equal(JSON.parse(json.stdout).secret, 'whsec_x')
})

test('a rotation names its overlap', async () => {
  node.answers = { RotateWebhookSecret: { webhookSecret, secret: 'whsec_y' } }
  const ran = await run(['secret', 'rotate', 'default', '--overlap', '2h', '--secret-file', '-'], {
    input: 'whsec_mine\n',
  })
  assert.match(ran.stdout, /whsec_y/)
  const request = node.calls[0]?.request as { secret: string; overlap: { seconds: string } }
  assert.deepEqual([request.secret, request.overlap.seconds], ['whsec_mine', '7200'])
})

test('the secret part of a credential comes from a file or stdin, and is not printed', async () => {
  node.answers = { CreateCredential: { credential: { credentialId: 'mail' } } }
  const args = ['credential', 'create', 'mail', '--basic', 'me', '--allow-host', '*.example.com']
  const ran = await run(args, { input: 'hidden\n' })
  assert.equal(ran.code, exitCodes.ok, ran.stderr)
  assert.equal(ran.stdout, 'credential/mail created\n')
  const sent = node.calls[0]?.request as { credential: Record<string, unknown> } | undefined
  const credential = sent?.credential ?? {}
  assert.deepEqual(credential['basic'], { username: 'me', password: 'hidden' })
  assert.deepEqual(credential['allowedHosts'], ['*.example.com'])
  assert.equal(ran.stderr, '')
  const missing = await run(['credential', 'create', 'a', '--bearer', '--secret-file', '/none'])
  assert.equal(missing.code, exitCodes.usage)
  assert.match(missing.stderr, /\/none cannot be read/)
})

test('two kinds, none, and an update of nothing are refused before anything is sent', async () => {
  for (const args of [
    ['create', 'a', '--bearer', '--basic', 'me'],
    ['create', 'a', '--description', 'd'],
    ['update', 'a'],
  ]) {
    const ran = await run(['credential', ...args], { input: 'x' })
    assert.equal(ran.code, exitCodes.usage, args.join(' '))
  }
  assert.equal(node.calls.length, 0)
})

test('an update without a kind needs no secret', async () => {
  node.answers = { UpdateCredential: { credential: { credentialId: 'a' } } }
  const ran = await run(['credential', 'update', 'a', '--description', 'd'])
  assert.equal(ran.code, exitCodes.ok, ran.stderr)
  const sent = node.calls[0]?.request as { updateMask: { paths: string[] } } | undefined
  assert.deepEqual(sent?.updateMask.paths, ['description'])
})

test('an option that the kind of credential would not use is refused', async () => {
  for (const [line, message] of [
    ['create a --bearer --scope read', /--scope needs --oauth/],
    ['create a --bearer --session-token-file f', /--session-token-file needs --aws/],
    ['create a --aws id --session-token-file -', /both come from stdin/],
    ['update a --description d --region eu', /--region needs --aws/],
    ['update a --description d --secret-file -', /--secret-file needs a kind/],
  ] as const) {
    const ran = await run(['credential', ...line.split(' ')], { input: 'hidden\n' })
    assert.equal(ran.code, exitCodes.usage, line)
    assert.match(ran.stderr, message)
  }
  assert.equal(node.calls.length, 0)
})

test("the node's role reads no secret, and a NATS file is one", async () => {
  node.answers = { CreateCredential: { credential: { credentialId: 'a' } } }
  for (const [line, credential] of [
    ['--aws-node-role --region eu-west-1', { aws: { nodeRole: true, secretAccessKey: '' } }],
    ['--nats', { nats: { credentials: 'hidden' } }],
  ] as const) {
    await run(['credential', 'create', 'a', ...line.split(' ')], { input: 'hidden\n' })
    assert.partialDeepStrictEqual(node.calls.at(-1)?.request, { credential })
  }
})
