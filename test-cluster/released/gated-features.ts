// Checks the features that a particular release lacks, at the stages of an upgrade from it. They
// must neither rule out the rollback nor lose what the release has stored.

import assert from 'node:assert/strict'
import { globSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient } from '#sdk'
import { backUp, patiently, reload, schedctl } from '../operations/backup/operator.ts'
import { clientFor, clusterFor, eventually } from '../rig/cluster-fixture.ts'
import { prepareBrokerChecks } from './broker-checks.ts'
import type { Step } from './fill/step.ts'
import { level12Namespace } from './fill/level-12.ts'
import { level13Namespace } from './fill/level-13.ts'
import { level14Namespace } from './fill/level-14.ts'
import { level15Namespace } from './fill/level-15.ts'
import { useLevel12 } from './checks/level-12.ts'
import { useLevel13 } from './checks/level-13.ts'
import { useLevel14 } from './checks/level-14.ts'
import { useLevel15 } from './checks/level-15.ts'
import { checkLimits, createLimitedQueues } from './limit-checks.ts'
import { type MixedCluster, placeLeaders } from './mixed-cluster.ts'
import { rootKey } from './node-at.ts'
import {
  firstRelease,
  lastBeforeLevel10,
  lastBeforeLevel11,
  lastBeforeLevel12,
  lastBeforeLevel13,
  lastBeforeLevel14,
  lastBeforeLevel15,
  type Release,
} from './released-program.ts'
import { ask } from './rest.ts'

export interface StageChecks {
  /** Only node 1 runs the new version. */
  mixed?(): Promise<void>
  /** Node 1 runs the release again, and leads everything. */
  rolledBack?(): Promise<void>
  /** All nodes run the new version. The rollback follows. */
  upgraded?(): Promise<void>
  /** No rollback follows any more. */
  beforeFinalizing?(): Promise<void>
  finalized?(): Promise<void>
}

/** Call this while all nodes run the release, and before any task is created. */
export async function prepareStageChecks(
  t: TestContext,
  release: Release,
  mixed: MixedCluster,
): Promise<StageChecks> {
  const client = clientFor(t, mixed.cluster, {
    apiKey: rootKey,
    deadlineMs: 60_000,
    onWarning() {},
  })
  if (release === firstRelease) return await prepareBackups(t, mixed, client)
  if (release === lastBeforeLevel10) return await prepareProblems(mixed)
  if (release === lastBeforeLevel11) return await prepareJobs(mixed, client)
  if (release === lastBeforeLevel12) return await prepareLimitsAndBroker(t, mixed, client)
  if (release === lastBeforeLevel13) return await prepareLevel12(mixed)
  if (release === lastBeforeLevel14) return await prepareLevel(mixed, level13Namespace, useLevel13)
  if (release === lastBeforeLevel15) return await prepareLevel(mixed, level14Namespace, useLevel14)
  return await prepareLevel(mixed, level15Namespace, useLevel15)
}

/** A new node refuses nothing that came with the release, and the release reads what it stores. */
async function prepareLevel(
  { cluster }: MixedCluster,
  namespace: Step,
  useLevel: (address: string, stage: string) => Promise<void>,
): Promise<StageChecks> {
  const admin = cluster.nodes[0]?.admin ?? ''
  await ask(admin, namespace.call, namespace.body)
  return {
    mixed: () => useLevel(admin, 'mixed'),
    upgraded: () => useLevel(admin, 'upgraded'),
    rolledBack: () => useLevel(admin, 'rolled-back'),
  }
}

/** A new node refuses nothing that came with level 12, and shares limits with the old nodes. */
async function prepareLevel12(mixed: MixedCluster): Promise<StageChecks> {
  const admin = mixed.cluster.nodes[0]?.admin ?? ''
  await ask(admin, level12Namespace.call, level12Namespace.body)
  await createLimitedQueues(mixed.client)
  return {
    async mixed() {
      await useLevel12(admin, 'mixed')
      await checkLimits(mixed)
    },
    upgraded: () => useLevel12(admin, 'upgraded'),
  }
}

async function prepareLimitsAndBroker(
  t: TestContext,
  mixed: MixedCluster,
  client: SchedulerClient,
): Promise<StageChecks> {
  const [limits, broker] = [await prepareLimits(mixed), await prepareBrokerChecks(t, client)]
  return {
    ...limits,
    upgraded: async () => await broker?.upgraded(),
    async finalized() {
      await limits.finalized?.()
      await broker?.finalized()
    },
  }
}

/** Limits hold while the versions are mixed, and while permits replace allowances. */
async function prepareLimits(mixed: MixedCluster): Promise<StageChecks> {
  await createLimitedQueues(mixed.client)
  let isFinalized = false
  let checking: Promise<void> | undefined
  return {
    mixed: () => checkLimits(mixed),
    async beforeFinalizing() {
      checking = checkLimits(mixed, () => isFinalized)
    },
    async finalized() {
      isFinalized = true
      await checking
    },
  }
}

/** The release's backup can be restored, and scheduled backups wait for the finalization. */
async function prepareBackups(
  t: TestContext,
  { cluster }: MixedCluster,
  client: SchedulerClient,
): Promise<StageChecks> {
  const [old, location] = [temporaryDirectory(t), temporaryDirectory(t)]
  const task = { webhook: 'http://127.0.0.1:1/', payload: 'old', delayMs: 3_600_000 }
  await client.createTask({ ...task, taskId: 'old' })
  const id = await backUp(client, old)
  const verified = await schedctl(t, 'backup', 'verify', id, '-d', old, '--offline')
  assert.match(verified.text, /tasks: +1 \(1 PENDING\)/)
  const restored = await clusterFor(t, { nodes: 1, shards: 2, name: 'restored' })
  await schedctl(t, 'backup', 'restore', id, '-d', old, '-c', restored.process(1).configPath)
  await restored.start()
  assert.equal(
    new TextDecoder().decode((await clientFor(t, restored).getTask('old')).payload),
    'old',
  )
  await restored.killAll()
  return {
    async beforeFinalizing() {
      reload(cluster, { location, every: '360d' })
      const isRefusal = (line: object): boolean => /can not start/.test(JSON.stringify(line))
      await Promise.any(cluster.processes.map((node) => node.event('warning', isRefusal)))
      assert.deepEqual(readdirSync(location), [])
      await assert.rejects(
        client.call('CreateBackup', { location: 's3://bucket' }),
        /not finalized/,
      )
    },
    async finalized() {
      await eventually(
        'a scheduled backup',
        async () => globSync(join(location, '*/manifest.json')).length > 0 || 'there is none',
        patiently,
      )
    },
  }
}

/** A new node lists the problems that it can see, and says that older nodes were not checked. */
async function prepareProblems({ cluster, client }: MixedCluster): Promise<StageChecks> {
  await client.queues.create({ queueId: 'night' })
  await client.queues.pause('night')
  await client.createTask({ queue: 'night', worker: { handler: 'h' } })
  const call = (line: string, body?: object) =>
    ask(cluster.nodes[0]?.admin ?? '', line.replace(' ', ' /v1/namespaces/default/'), body)
  return {
    async mixed() {
      await eventually('the problems', async () => {
        const said = JSON.stringify(await call('GET problems'))
        return (
          (said.includes('"queue-paused/night"') && said.includes('"unchecked/version"')) || said
        )
      })
      const problem = { problemId: 'queue-paused/night' }
      await assert.rejects(call('POST problems:acknowledge', problem), /NODE_TOO_OLD/)
      const rule = { ruleId: 'r', channels: ['team'], missedRuns: {} }
      await assert.rejects(call('POST notificationRules', { rule }), /NODE_TOO_OLD/)
    },
  }
}

/** Declared jobs wait for the finalization, and an open dedupe window outlasts every stage. */
async function prepareJobs(
  { cluster }: MixedCluster,
  client: SchedulerClient,
): Promise<StageChecks> {
  const taskTemplate = { attemptTimeout: { seconds: 100 } }
  const jobs = ['mail', 'invoice'].map((jobId) => ({ jobId, taskTemplate }))
  const declare = () =>
    client.call('DeclareApplication', { application: 'shop', revision: '1', jobs })
  const enqueue = (handler: string) => {
    const dedupe = { key: 'order-7', windowMs: 3_600_000, onConflict: 'RETURN_EXISTING' } as const
    return client.createTask({ worker: { handler }, dedupe })
  }

  assert.equal((await declare()).knowsJobs, false)
  const { taskId } = await enqueue('mail')
  return {
    async upgraded() {
      const { knowsJobs, warnings } = await declare()
      assert.deepEqual([knowsJobs, warnings[0]?.code], [false, 'UPGRADE_NOT_FINALIZED'])
      assert.deepEqual((await client.call('ListJobs', {})).jobs, [])
    },
    rolledBack: async () => assert.equal((await enqueue('mail')).taskId, taskId),
    async finalized() {
      await eventually('the jobs are stored', async () => (await declare()).knowsJobs || 'not yet')
      assert.equal((await enqueue('mail')).taskId, taskId)
      const other = await enqueue('invoice')
      assert.notEqual(other.taskId, taskId)
      assert.equal(other.attemptTimeoutMs, 100_000)
      await cluster.process(1).kill()
      await cluster.restart(1)
      await placeLeaders(client, [1, 1, 1])
      assert.equal((await enqueue('invoice')).taskId, other.taskId)
    },
  }
}
