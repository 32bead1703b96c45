// Tests the test kit's npm package. A failure means that the tarball of @schedd/testing does not
// work in an application: as one kind of module, or with the guide's examples for a test framework.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { version } from '#engine/kernel/version'
import { parsePage } from '#test-cluster/interfaces/manual/page'
import { Application, canInstall } from './application.ts'
import { root, tarball, withBuild } from './built.ts'
import { formatImports, loadBuild, moduleKinds } from './installed.ts'
import { assertRefusesOlderNode } from './older-node.ts'

/** A process that a closed cluster keeps alive never ends, and so fails the test. */
const program = `
async function main() {
  const schedd = await testCluster()
  const { client, clock } = schedd
  const { secret } = await client.secrets.create()
  const receiver = createReceiver({ secrets: [secret], store: memoryStore(), handle() {} })
  await schedd.handle('https://app.example.com/', receiver.fetch)
  await schedd.startWorker({ handlers: { fail() { throw new Error('no') } } })
  const task = { webhook: 'https://app.example.com/' }
  await client.schedules.create({ scheduleId: 's', cron: '@daily', task })
  await client.createTask({ taskId: 'w', worker: {}, retry: { maxAttempts: 5 } })
  await clock.advance('5d')
  const { count } = await client.countTasks({ states: ['COMPLETED'] })
  const { reason } = await client.getDeadLetter('w')
  const error = await client.getTask('missing').catch((thrown) => thrown)
  const { status } = await fetch(schedd.url + '/v1/openapi.json')
  console.log(count, reason, error instanceof SchedulerError, status)
  await schedd.close()
}
main()`

const imported = {
  '@schedd/testing': '{ testCluster }',
  '@schedd/client': '{ SchedulerError }',
  '@schedd/client/receiver': '{ createReceiver, memoryStore }',
}

const typed = `import { type TestCluster, testCluster } from '@schedd/testing'
export async function run(): Promise<Date | undefined> {
  await using schedd: TestCluster = await testCluster({ startTime: new Date() })
  await schedd.handle('https://app.example.com/', (request) => request.json())
  // @ts-expect-error
  await schedd.client.createTask({ delayMs: 'soon' })
  return (await schedd.client.getTask('a')).endTime
}`

/** Runs the manual's example, which the application has compiled. */
const billingProgram = `
async function main() {
  const schedd = await testCluster({ startTime: '2030-01-10T00:00:00Z', attemptWait: '1h' })
  const note = async (what) => console.log(schedd.clock.now().toISOString().slice(5, 10), what)
  const { app, subscribe } = billing({
    ledger: { open: async () => ({ id: 'a', isPaid: false, declineCount: 0 }) },
    provider: { async findPayment() { throw new Error('the provider is down') } },
    mail: () => note('reminded'),
  })
  await schedd.work(app, { onHandlerError() {} })
  const trialEnd = new Date('2030-02-04T00:00:00Z')
  await subscribe({ customer: 'ada', cents: 900, timeZone: 'UTC', trialEnd })
  await schedd.clock.advanceTo('2030-02-08T00:00:00Z')
  const february = app.jobs.charge.handle('charge-ada@20300204T000000.000Z')
  const error = await february.result().catch((e) => e)
  console.log(error instanceof JobFailed, error.endReason)
  await schedd.close()
}
main()`

const fakesEverything = `const { testCluster } = require('@schedd/testing')
test('warns', async () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation()
  jest.useFakeTimers()
  const schedd = await testCluster()
  jest.useRealTimers()
  await schedd.close()
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('doNotFake'))
})`

test('an application tests with the tarball of @schedd/testing', withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const application = new Application(t)
  // One command has built both tarballs, as the guide tells the user.
  const testing = await tarball('schedd-testing')
  await application.install(join(dirname(testing), `schedd-client-${version}.tgz`), testing)

  await t.test('it brings no native module', () => {
    const native = '**/{*.node,binding.gyp}'
    assert.deepEqual(globSync(native, { cwd: application.folder }), [])
  })

  for (const kind of moduleKinds) {
    await t.test(`main.${kind} runs a cluster`, async () => {
      application.write(`main.${kind}`, formatImports(imported, kind) + program)
      const output = await application.run(['node', `main.${kind}`], loadBuild(kind))
      assert.equal(output, '5 MAX_ATTEMPTS true 200\n')
    })
  }

  await t.test('its server starts', async () => {
    const server = await application.start(['npx', '--no', 'schedd-testing'])
    const { url } = JSON.parse(await server.says(/\}\n/)) as { readonly url: string }
    assert.equal((await fetch(`${url}/v1/testing/clock`)).status, 200)
  })

  await t.test('its server refuses an older Node', (t) =>
    assertRefusesOlderNode(t, application.folder, [['node_modules/.bin/schedd-testing', '--help']]),
  )

  await application.install('jest@30.5.2', 'vitest@5.1.2')
  application.link('@types/node', 'zod')
  const guide = parsePage(readFileSync(join(root, 'docs/guides/testing.md'), 'utf8'))
  for (const step of guide.steps) if (step.type === 'file') application.write(step.name, step.code)
  application.write('warning.jest.test.js', fakesEverything)
  const frameworks = [
    ['node', '--test', 'reports.test.mjs'],
    ['node_modules/.bin/jest', '--testTimeout=120000', '-i', 'jest.test'],
    ['node_modules/.bin/vitest', 'run', '--testTimeout=120000', 'vitest.test'],
  ]
  for (const command of frameworks) {
    await t.test(`the guide's test passes in ${command[0]}`, async () => {
      await application.run(command)
    })
  }

  await t.test(
    'TypeScript finds its types, and the billing example compiles and runs',
    async () => {
      const example = readFileSync(join(root, 'examples/billing/billing.ts'), 'utf8')
      const billing = example.replace('#sdk', '@schedd/client')
      const files = ['billing.mts', 'billing.cts', 'typed.mts', 'typed.cts']
      for (const file of files) application.write(file, file.startsWith('typed') ? typed : billing)
      await application.compile(files, { declaration: true })
      const needs = {
        '@schedd/testing': '{ testCluster }',
        '@schedd/client': '{ JobFailed }',
        './billing.cjs': '{ billing }',
      }
      application.write('bill.cjs', formatImports(needs, 'cjs') + billingProgram)
      const output = await application.run(['node', 'bill.cjs'], loadBuild('cjs'))
      assert.equal(output, '02-01 reminded\ntrue MAX_AGE\n')
    },
  )
})
