// Tests what `schedctl key`, `subject` and `whoami` send and print, and how commands authenticate.
// A failure means that a key gets more rights than requested, or that a command sends no key.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { setUpSchedctl } from '../testing/schedctl-process.ts'

const { home, node, run } = setUpSchedctl()

test('a new key has the roles that were written, and is printed once', async () => {
  node.answers = { CreateApiKey: { apiKey: { apiKeyId: 'abc' }, key: 'schedd_abc_x' } }
  const made = await run(['key', 'create', '--grant', 'shop=editor', '--grant', 'viewer'])
  assert.equal(made.stdout, 'schedd_abc_x\n', made.stderr)
  assert.match(made.stderr, /^key\/abc created[^\n]*\n$/)
  const sent = node.calls[0]?.request['apiKey'] as { readonly grants: readonly object[] }
  assert.deepEqual(sent.grants, [
    { namespace: 'shop', role: 'ROLE_EDITOR' },
    { namespace: '', role: 'ROLE_VIEWER' },
  ])
  // A shell expands "$SHOP=editor" to the second value if SHOP is unset. That must not grant the
  // role in every namespace.
  for (const grant of ['shop=king', '=editor']) {
    const wrong = await run(['key', 'create', '--grant', grant])
    assert.equal(wrong.code, exitCodes.usage)
    assert.match(wrong.stderr, /roles are viewer, editor, admin, operator, worker/)
  }
})

test('the API key comes from a file or the environment, and is sent with every call', async () => {
  node.authorizations.length = 0
  node.answers = { GetCaller: { actor: 'key/abc', grants: [{ role: 'ROLE_VIEWER' }] } }
  const file = join(home, 'api.key')
  writeFileSync(file, 'schedd_file\n')
  const ran = await run(['whoami', '--api-key-file', file])
  assert.match(ran.stdout, /key\/abc\n.*viewer/)
  await run(['whoami'], { env: { SCHEDCTL_API_KEY: 'schedd_env' } })
  assert.deepEqual([...new Set(node.authorizations)], ['Bearer schedd_file', 'Bearer schedd_env'])
  const missing = await run(['whoami', '--api-key-file', '/none'])
  assert.equal(missing.code, exitCodes.usage)
  assert.match(missing.stderr, /\/none cannot be read/)
})

test('a file with more than the key is refused, and not printed', async () => {
  const file = join(home, 'with-a-sentence')
  writeFileSync(file, 'key/abc created; it is shown only now:\nschedd_abc_x\n')
  const { code, stderr } = await run(['whoami', '--api-key-file', file, '-v'])
  assert.equal(code, exitCodes.usage)
  assert.match(stderr, /with-a-sentence/)
  assert.doesNotMatch(stderr, /schedd_abc_x/)
})

test('a key for an application comes with its namespace and its environment', async () => {
  node.answers = {
    ListNodes: { nodes: [{ adminAddress: '10.0.0.1:7402' }, { adminAddress: '10.0.1.1:7402' }] },
    CreateNamespace: {},
    CreateApiKey: { apiKey: { apiKeyId: 'abc' }, key: 'schedd_abc_x' },
  }
  const made = await run(['key', 'create', '--app', 'shop'])
  const lines = [
    'SCHEDD_ENDPOINTS=http://10.0.0.1:7402,http://10.0.1.1:7402',
    'SCHEDD_NAMESPACE=shop',
    'SCHEDD_API_KEY=schedd_abc_x',
  ]
  assert.equal(made.stdout, `${lines.join('\n')}\n`, made.stderr)
  const [, created, key] = node.calls.map(({ request }) => request)
  assert.partialDeepStrictEqual(created, { namespace: { namespace: 'shop' } })
  const grants = ['ROLE_ADMIN', 'ROLE_WORKER'].map((role) => ({ namespace: 'shop', role }))
  assert.partialDeepStrictEqual(key, { apiKey: { grants } })
  // An unset shell variable must not make the application an admin of every namespace.
  assert.equal((await run(['key', 'create', '--app', ''])).code, exitCodes.usage)
})
