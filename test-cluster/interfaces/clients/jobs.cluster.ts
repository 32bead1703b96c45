// Runs the conformance suite for jobs in every client language. A failure means that a job behaves
// differently in one of them.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { all, application, job } from '#sdk'
import { RealNode, rootKey } from '../conformance/real-node.ts'
import { clientFor } from '#test-cluster/rig/cluster-fixture'
import { type Program, runJobConformance } from '../conformance/job-suite.ts'
import { buildGoDriver, findPythonDriver, isChosen, typescriptDriver } from './drivers.ts'

/**
 * Prepares a language's driver program. If its tools are missing, it skips the test and returns
 * undefined.
 */
type Prepare = (t: TestContext) => Promise<Omit<Program, 'language'> | undefined>

const languages: Readonly<Record<string, Prepare>> = {
  typescript: () => Promise.resolve({ ...typescriptDriver, withProcesses: { PROCESSES: '3' } }),
  async go(t) {
    const driver = await buildGoDriver(t)
    return driver && { ...driver, isTyped: true }
  },
  python: (t) => findPythonDriver(t),
}

test('the job layers pass the conformance suite', async (t) => {
  const programs: Program[] = []
  for (const [language, prepare] of Object.entries(languages)) {
    if (!isChosen(language)) continue
    await t.test(`the ${language} driver is available`, async (own) => {
      const program = await prepare(own)
      if (program !== undefined) programs.push({ ...program, language })
    })
  }
  const real = await RealNode.start(t)
  await runJobConformance(t, real, programs)
  await t.test('a key with the worker role reads results, but cannot start jobs', (own) =>
    checkWorkerRole(own, real),
  )
})

async function checkWorkerRole(t: TestContext, { cluster, admin }: RealNode): Promise<void> {
  const namespace = 'roles'
  await admin.namespaces.create({ namespace })
  const grants = [{ namespace, role: 'ROLE_WORKER' as const }]
  const { key } = await admin.call('CreateApiKey', { apiKey: { grants } })
  const clientOf = (apiKey: string) =>
    clientFor(t, cluster, { apiKey, namespace, deadlineMs: 60_000 })
  const part = job('part', { run: () => 7 })
  const last = job('last', { run: (_: void, { awaited }) => awaited.result(part, '#0') })
  const starter = job('starter', {
    retry: { after: [] },
    run: (_: void, { start }) => void start(part.with()),
  })
  const app = application({ name: 'shop', jobs: [part, last, starter], client: clientOf(key) })
  await using _worker = await app.start({ declare: false, onHandlerError() {} })
  app.use(clientOf(rootKey))
  assert.equal(await (await all([part.with()]).next(last.with()).enqueue()).result(), 7)
  await assert.rejects((await starter.enqueue()).result(), {
    name: 'JobFailed',
    message: /editor/i,
  })
}
