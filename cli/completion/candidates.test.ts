// Tests the candidates for tab completion. A failure means that invalid words are offered, valid
// ones are missing, or the shell receives text that was not meant to be typed.
// Run: slow

import assert from 'node:assert/strict'
import { after, before, beforeEach, test } from 'node:test'
import { FakeNode } from '#sdk/fake-node'
import { createProgram } from '../whole-program.ts'
import { omitDefaults, task } from '../testing/schedctl-process.ts'
import { type Candidates, findCandidates } from './candidates.ts'

// Ignore the developer's own configuration, which may point at a real cluster.
process.env['SCHEDCTL_CONFIG'] = '/nowhere/config.yaml'

const node = new FakeNode()
before(() => node.start())
after(() => node.stop())
beforeEach(() => {
  process.env['SCHEDCTL_COMPLETION_TIMEOUT'] = '30s'
  node.calls.length = 0
  node.answers = {}
})

/** Returns the candidates for the word after the last space of the line. */
const offered = async (line: string): Promise<Candidates> =>
  await findCandidates(createProgram(), line.split(' '))

async function texts(line: string): Promise<string[]> {
  const found = await offered(line)
  assert.notEqual(found, 'files')
  return (found as Exclude<Candidates, 'files'>).map(({ text }) => text)
}

/** Completes the line with the fake node as its endpoint. */
const ids = (line: string): Promise<string[]> => texts(`-e ${node.address} -n shop ${line}`)

test('commands, also behind global options, an alias and help', async () => {
  assert.deepEqual(await texts('ta'), ['task', 'target'])
  assert.deepEqual(await texts('-o json --verbose task can'), ['cancel'])
  assert.deepEqual(await texts('conn te'), ['test'])
  assert.deepEqual(await texts('help schedule cr'), ['create'])
  assert.deepEqual(await texts('__'), [])
  assert.deepEqual(await texts('completion '), ['bash', 'zsh', 'fish'])
})

test('options of the command and of all; given ones if they can be repeated', async () => {
  assert.deepEqual(await texts('schedule create --dst'), ['--dst-gap', '--dst-overlap'])
  assert.deepEqual(await texts('schedule create --name'), ['--namespace'])
  assert.deepEqual(await texts('task create --method PUT --header a=b --me'), [
    '--message',
    '--metadata',
  ])
  assert.deepEqual(await texts('task create --header a=b --hea'), ['--header'])
  node.answers = { ListTasks: { tasks: [task('--force')] } }
  assert.deepEqual(await ids('task get -- --'), ['--force'])
})

test('values by their option, joined by "=" or not, and each of a list', async () => {
  assert.deepEqual(await texts('-o j'), ['json', 'jsonl'])
  assert.deepEqual(await texts('task list --output=y'), ['--output=yaml'])
  assert.deepEqual(await texts('task list --state failed,re'), ['failed,ready', 'failed,retrying'])
  assert.deepEqual(await texts('schedule list --state pa'), ['paused'])
  assert.deepEqual(await texts('schedule create --overlap buffer-'), ['buffer-one', 'buffer-all'])
  assert.equal(await offered('apply -f '), 'files')
})

test('ids that the command can take, by what is written of them', async () => {
  node.answers = { ListTasks: { tasks: [task('mail-1'), task('mail-2')] } }
  assert.deepEqual(await ids('task cancel mail-1 ma'), ['mail-2'])
  const { filter, namespace } = omitDefaults(node.calls[0]?.request) as Record<string, unknown>
  assert.equal(namespace, 'shop')
  const liveStates = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING']
  assert.deepEqual(filter, {
    taskIdPrefix: 'ma',
    states: [...liveStates, 'FAILED'].map((state) => `TASK_STATE_${state}`),
  })
  node.answers = { ListQueues: { queues: [{ queueId: 'mail' }, { queueId: 'sms' }] } }
  assert.deepEqual(await ids('task list --queue=sms,'), ['--queue=sms,mail', '--queue=sms,sms'])
  node.answers = { ListNodes: { nodes: [{ nodeId: 3, alive: true }] } }
  assert.deepEqual(await ids('shard transfer-leader 1 --to '), ['3'])
})

test('create commands complete no ids', async () => {
  node.answers = { ListQueues: { queues: [{ queueId: 'mail' }] } }
  assert.deepEqual(await ids('queue create m'), [])
  assert.equal(node.calls.length, 0)
})

test('nothing that a shell would run, nor an option that is an id', async () => {
  const tasks = ['$(reboot)', 'a;b', '--force', '~root', 'fine'].map((id) => task(id))
  node.answers = { ListTasks: { tasks } }
  assert.deepEqual(await ids('task delete '), ['fine'])
  const credentials = [{ credentialId: 'shop', description: 'of\n$(reboot)\t\u001b[31mshops' }]
  node.answers = { ListCredentials: { credentials } }
  assert.deepEqual(await offered(`-e ${node.address} credential get `), [
    { text: 'shop', about: 'of $(reboot) [31mshops' },
  ])
})

test('secrets are offered by name, dead letters without what their receiver said', async () => {
  const deadTask = task('a', { lastError: { kind: 'FAILURE_KIND_TIMEOUT', message: 'token=t0p' } })
  node.answers = {
    ListWebhookSecrets: { webhookSecrets: [{ secretId: 'shop', fingerprint: 'e3b0c442' }] },
    ListDeadLetters: { deadLetters: [{ task: deadTask }] },
  }
  const line = `-e ${node.address}`
  assert.deepEqual(await offered(`${line} secret get `), [{ text: 'shop', about: '' }])
  assert.deepEqual(await offered(`${line} dlq get `), [{ text: 'a', about: 'timeout' }])
})

test('a silent, absent or unwilling cluster, or wrong settings: nothing, and soon', async () => {
  delete process.env['SCHEDCTL_COMPLETION_TIMEOUT']
  node.answers = { ListTasks: 'hang' }
  const startedAt = performance.now()
  assert.deepEqual(await ids('task get '), [])
  const tookMs = performance.now() - startedAt
  // The deadline is 700 ms; the rest is for a slow machine.
  assert.ok(tookMs < 3_000, `it took ${tookMs} ms`)
  node.answers = {}
  assert.deepEqual(await ids('task get '), [])
  assert.deepEqual(await texts('-e 127.0.0.1:1 task get '), [])
  assert.deepEqual(await texts('-e nonsense task get '), [])
  assert.deepEqual(await texts('--api-key-file /nowhere/key task get '), [])
})
