// The conformance suite for jobs: every producer against every worker, on one real node. The
// workers take turns, since they serve the same queues.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { SchedulerClient } from '#sdk'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { DriverProcess } from './driver-process.ts'
import { waitMsMax } from './event-log.ts'
import { type RealNode, rootKey } from './real-node.ts'
import { groupPairCases, groupProducerCases, groupWorkerCases } from './job-group-cases.ts'
import { producerCases } from './job-producer-cases.ts'
import { type Cases, Producer, type Program, type CaseContext } from './job-program.ts'
import { pairCases, workerCases } from './job-worker-cases.ts'
import { stepCases } from './job-step-cases.ts'

export type { Program }

const namespace = 'shop'

interface Stage {
  readonly admin: SchedulerClient
  readonly producers: readonly Producer[]
  readonly start: (program: Program) => DriverProcess
}

export async function runJobConformance(
  t: TestContext,
  { cluster, admin: root }: RealNode,
  programs: readonly Program[],
): Promise<void> {
  await root.namespaces.create({ namespace })
  const { endpoints } = cluster
  const admin = new SchedulerClient({ endpoints, namespace, apiKey: rootKey, deadlineMs: 60_000 })
  t.after(() => admin.close())
  await admin.queues.create({ queueId: 'billing' })
  const start: Stage['start'] = (program) => {
    const env = {
      ...program.env,
      SCHEDD_ENDPOINTS: `http://${cluster.nodes[0]?.admin}`,
      SCHEDD_API_KEY: rootKey,
      SCHEDD_NAMESPACE: namespace,
    }
    const started = new DriverProcess({ ...program, env })
    t.after(() => started.kill())
    return started
  }
  const producers = programs.map((program) => new Producer(program, start(program)))
  // These cases take turns. Together, their large groups would keep a slow node busy for longer
  // than the clients' default deadline.
  await t.test('producers', async (group) => {
    const cases = { ...producerCases, ...groupProducerCases }
    await Promise.all(producers.map((producer) => run(group, cases, { producer, admin })))
  })
  for (const producer of producers) {
    await t.test(`the ${producer.program.language} worker`, { concurrency: true }, (group) =>
      runWorker(group, producer, { admin, producers, start }),
    )
    const { language, env, withProcesses } = producer.program
    if (withProcesses === undefined) continue
    // Only the worker differs, so the producers of the other languages would find nothing new.
    const stage: Stage = {
      admin,
      producers: [producer],
      start: (program) => start({ ...program, env: { ...env, ...withProcesses } }),
    }
    await t.test(`the ${language} worker with processes`, { concurrency: true }, (group) =>
      runWorker(group, producer, stage),
    )
  }
}

let caseCount = 0

async function run<In extends Omit<CaseContext, 'unique'>>(
  t: TestContext,
  cases: Cases<In & CaseContext>,
  scene: In,
): Promise<void> {
  const chosen = Object.entries(cases).filter(([name]) => name.includes(process.env['CASES'] ?? ''))
  await Promise.all(
    chosen.map(([name, one]) => {
      caseCount += 1
      const unique = `case-${caseCount}`
      return t.test(`${scene.producer.program.language}: ${name}`, () => one({ ...scene, unique }))
    }),
  )
}

async function runWorker(t: TestContext, own: Producer, stage: Stage): Promise<void> {
  const { admin, producers } = stage
  const application = `conformance-${own.program.language}`
  const taskTemplate = { target: { worker: { handler: 'gone' } } }
  const schedule = { scheduleId: `${application}:gone`, spec: { cron: ['@yearly'] }, taskTemplate }
  const older = { namespace, application, revision: 'older', resources: [{ schedule }] }
  await admin.call('DeclareApplication', older)
  const worker = stage.start(own.program)
  worker.work()
  const listed = await eventually('the worker is listed', async () => {
    const { workers } = await admin.call('ListWorkers', { namespace })
    return workers.find(({ labels }) => labels['schedd/application'] === application) ?? 'not yet'
  })
  await t.test('has declared its schedule, and removed one that its code has no more', async () => {
    assert.match(listed.labels['schedd/revision'] ?? '', /^[0-9a-f]{16}$/)
    const { cron, timeZone, shortMonths, task } = await admin.schedules.get(`${application}:ping`)
    assert.deepEqual([cron, timeZone, shortMonths], [['0 9 31 * *'], 'Europe/Berlin', 'LAST_DAY'])
    assert.deepEqual([task.worker?.handler, task.payload.length], ['ping', 0])
    await assert.rejects(admin.schedules.get(schedule.scheduleId), { code: 'SCHEDULE_NOT_FOUND' })
  })
  const failureOf = async (taskId: string) => ({
    ...(await worker.events.find(`the failure handler of ${taskId}`, (event) => {
      return 'taskId' in event && event.taskId === taskId
    })),
  })
  await Promise.all([
    run(t, workerCases, { producer: own, admin, failureOf }),
    ...producers.map((producer) => run(t, pairCases, { producer, admin, failureOf })),
  ])
  await Promise.all([
    run(t, groupWorkerCases, { producer: own, admin, failureOf }),
    ...producers.map((producer) => run(t, groupPairCases, { producer, admin })),
  ])
  const scripts = own.program.language === 'python' ? ['script', 'async-script'] : ['script']
  for (const handler of scripts) await run(t, stepCases, { producer: own, admin, handler })
  await t.test('finishes its job after SIGTERM, and exits with 0', async () => {
    const taskId = await own.enqueue('report', { millis: 2_500 })
    await own.ask('watch', 'report', { taskId, lines: 2 })
    assert.equal(await within(waitMsMax, 'the exit', worker.signal('SIGTERM')), 0)
    const { state, attemptCount } = await admin.getTask(taskId)
    assert.deepEqual([state, attemptCount], ['COMPLETED', 1])
  })
  await worker.kill()
}
