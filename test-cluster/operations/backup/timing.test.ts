// Tests in virtual time when a cluster makes, checks and replaces its backups. A failure means that
// its health stays green while nothing can be restored, that a corrected setting has to wait
// (BACKUP-21), or that an unreachable location holds a task back for good (ARCHIVE-11).
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '#base/assert'
import type { Clock } from '#base/clock'
import { createPrng } from '#base/prng'
import { readBackupSchedule } from '#engine/catalog/backup-schedule'
import type { Executor } from '#engine/delivery/attempt'
import { archiveWaitMsMax } from '#engine/dispatch/pass/archive-wait'
import { buildReport } from '#test-cluster/sim/receivers'
import { VirtualCluster } from '#test-cluster/sim/virtual-cluster'
import { VirtualLocation } from '#test-cluster/sim/virtual-location'
import type { VirtualMachine } from '#test-cluster/sim/virtual-machine'
import { timestamp } from '#test-cluster/sim/workload/wire'

const createExecutor = (clock: Clock): Executor => ({
  inFlight: 0,
  room: 1_000,
  stop: async () => {},
  start: (_, done) => {
    const startedAtMs = clock.wallMs()
    clock.after(1, () => done(buildReport('answers', { startedAtMs, endedAtMs: clock.wallMs() })))
    return { cut: () => {} }
  },
})

function createRig(nodeCount = 3) {
  const location = new VirtualLocation(createPrng(1), Infinity)
  const cluster = new VirtualCluster(nodeCount, createExecutor, 1, { location })
  const within = async (seconds: number, holds: () => boolean | Promise<boolean>) => {
    for (
      const last = cluster.now + seconds;
      !(await holds());
      await cluster.until(cluster.now + 1)
    ) {
      assert.ok(cluster.now < last, `after ${seconds} s, this is still false: ${String(holds)}`)
    }
  }
  const findProof = () => cluster.machines.map(proofOf).find((proof) => proof !== undefined)
  const firstNode = () => defined(cluster.machines[0]?.process?.node, 'node 1 runs')
  return {
    location,
    cluster,
    within,
    findProof,
    readSchedule: () => readBackupSchedule(firstNode().resources.table),
    listBackups: () => [...location.files.keys()].filter((path) => path.endsWith('/manifest.json')),
    listProblems: async () =>
      JSON.stringify(await cluster.call('NotificationService/ListProblems', { namespace: '-' })),
    warnsWithin: (seconds: number, wanted: RegExp) =>
      within(seconds, async () =>
        wanted.test(
          (await cluster.call('ClusterService/GetClusterStatus', {})).backupWarnings.join(),
        ),
      ),
    /** Waits until the leader has proved that the present moment can be restored. */
    awaitProof: async (): Promise<void> => {
      const nowMs = firstNode().clock.wallMs()
      await within(90, () => (findProof()?.restorableMs ?? 0) > nowMs)
    },
    run: async (script: () => Promise<void>): Promise<void> => {
      await cluster.runScript(() => cluster.call('TaskService/ListTasks', {}).then(script))
      assert.deepEqual(cluster.violations, [])
    },
  }
}

const proofOf = ({ process }: VirtualMachine) => process?.node?.leaderWork?.backups.proof

function reload({ process }: VirtualMachine, change: object = {}): void {
  const node = defined(process?.node, 'the node runs')
  process?.enter(() =>
    node.reconfigure({ ...node.config, backup: { ...node.config.backup, ...change } }),
  )
}

test("a failed backup is reported with its reason, and a follower's reload ends the backoff", () => {
  const { location, cluster, findProof, warnsWithin, awaitProof, run } = createRig()
  location.fault = 'down'
  return run(async () => {
    await warnsWithin(60, /the last scheduled backup failed.*the location is down/)
    assert.equal(findProof()?.restorableMs, 0)
    location.fault = 'none'
    reload(
      defined(
        cluster.machines.find((one) => proofOf(one) === undefined),
        'a node follows',
      ),
    )
    await warnsWithin(10, /^$/)
    await awaitProof()
  })
})

test('backups and the archive resume by themselves after outages, which are reported', () => {
  const { location, warnsWithin, listProblems, run } = createRig(1)
  location.fault = 'down'
  return run(async () => {
    await warnsWithin(60, /the last scheduled backup failed/)
    location.fault = 'none'
    await warnsWithin(45, /^$/)
    location.fault = 'down'
    await warnsWithin(70, /the continuous backup is 1 min behind/)
    assert.match(await listProblems(), /continuous backup is 1 min behind/)
    location.fault = 'none'
    await warnsWithin(45, /^$/)
  })
})

test('a backup that is moved away is reported and replaced', () => {
  const { location, readSchedule, warnsWithin, listProblems, awaitProof, run } = createRig()
  return run(async () => {
    await awaitProof()
    const id = readSchedule()?.succeededId ?? ''
    for (const path of location.files.keys()) if (path.startsWith(id)) location.files.delete(path)
    await warnsWithin(
      20,
      new RegExp(`a new one has replaced it: .*${id} has been moved or deleted`),
    )
    assert.match(await listProblems(), /backups\/replaced/)
    await awaitProof()
    assert.equal(readSchedule()?.failureCount, 1)
  })
})

test('a restart causes no further backup, but a new location gets one at once', () => {
  const { cluster, within, listBackups, awaitProof, run } = createRig()
  return run(async () => {
    await awaitProof()
    for (const machine of cluster.machines) {
      machine.end('killed')
      machine.startLater(0)
    }
    await cluster.until(cluster.now + 10)
    await awaitProof()
    assert.equal(listBackups().length, 1)
    // Every location of a virtual cluster leads to the same files.
    for (const machine of cluster.machines) reload(machine, { location: '/other' })
    await within(10, () => listBackups().length === 2)
    await awaitProof()
  })
})

test('a past hour of the archive is bundled, and stays restorable', () => {
  const { location, cluster, awaitProof, run } = createRig(1)
  return run(async () => {
    await awaitProof()
    const listFiles = (prefix: string) =>
      [...location.files.keys()].filter((path) => path.startsWith(prefix))
    const [hour] = listFiles('archive-')[0]?.split('/') ?? []
    assert.ok(listFiles(`${hour}/`).length > 1)
    const machine = defined(cluster.machines[0], 'there is a node')
    machine.end('killed')
    machine.startLater(2 * 3_600_000)
    await cluster.until(cluster.now + 2 * 3_600 + 30)
    assert.match(listFiles(`${hour}/`).join(), /^[^,]*\/bundle-[^,]*logs$/)
    await awaitProof()
  })
})

test('without the location, only a changed at-most-once task waits, for a limited time', () => {
  const { location, cluster, awaitProof, run } = createRig(1)
  const once = {
    target: { webhook: { url: 'http://receiver/' } },
    deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
  }
  const read = async (taskId: string) =>
    (await cluster.call('TaskService/GetTask', { taskId })).task
  return run(async () => {
    const task = { ...once, taskId: 'changed', scheduleTime: timestamp(86_400_000) }
    await cluster.call('TaskService/CreateTask', { task })
    await awaitProof()
    location.fault = 'down'
    await cluster.call('TaskService/RunTask', { taskId: 'changed' })
    await cluster.call('TaskService/CreateTask', { task: { ...once, taskId: 'new' } })
    await cluster.until(cluster.now + archiveWaitMsMax / 1_000 - 1)
    assert.equal((await read('new'))?.state, 'TASK_STATE_COMPLETED')
    assert.match(JSON.stringify((await read('changed'))?.blockedBy), /ARCHIVE/)
    await cluster.until(cluster.now + 2)
    assert.equal((await read('changed'))?.state, 'TASK_STATE_COMPLETED')
  })
})
