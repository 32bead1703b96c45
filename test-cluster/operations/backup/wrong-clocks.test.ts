// Runs clusters in virtual time under clocks that jump, and restores what they have backed up. A
// failure means that a restore silently drops everything since a clock was wrong (BACKUP-22), or
// that it reports a time which the archive does not cover (ARCHIVE-14). A server that was reverted
// to a snapshot of its disk leaves similar backups, but there the dates are right (BACKUP-31).
// Run: slow

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { systemClock } from '#base/clock'
import { createPrng } from '#base/prng'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { restoreBackup, type RestoreRequest } from '#engine/node/backup/restore-backup'
import { scratchConfig } from '#engine/node/backup/verify-backup'
import { readIntactManifests } from '#engine/node/restore/backup-chain'
import { ArchivedMoment } from '#engine/node/undelete/archived-moment'
import { decodeMeta } from '#engine/shard/codec/record-codec'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { keys, openStateStore } from '#storage'
import { epochMs } from '#test-cluster/sim/machine-clock'
import { VirtualCluster } from '#test-cluster/sim/virtual-cluster'
import { type Files, VirtualLocation } from '#test-cluster/sim/virtual-location'
import { timestamp } from '#test-cluster/sim/workload/wire'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
const shards = 2
const schedctl = join(import.meta.dirname, '../../../bin/schedctl')
/** A restore under this clock finds no date in the future that would give a fast clock away. */
const monthsLater = { ...systemClock, wallMs: () => epochMs + 60 * dayMs }
const idleExecutor = { inFlight: 0, room: 0, stop: async () => {}, start: () => ({ cut() {} }) }

/**
 * Creates a task before, one during and two after a period in which all clocks are off. `moments`
 * has the true time shortly after each task's creation.
 */
async function play(t: TestContext, nodeCount: number, errorMs: number, isCorrected = true) {
  const virtual = new VirtualLocation(createPrng(1), Infinity)
  const cluster = new VirtualCluster(nodeCount, () => idleExecutor, shards, { location: virtual })
  const nowMs = (): number => epochMs + Math.floor(cluster.queue.nowMs)
  const setClocks = (aheadMs: number): Promise<void> => {
    for (const { clock } of cluster.machines) clock.set(aheadMs, 1)
    return cluster.until(cluster.now + 15)
  }
  const moments: number[] = []
  const createTask = async (): Promise<void> => {
    const target = { webhook: { url: 'http://receiver/' } }
    const task = { taskId: `t${moments.length}`, target, scheduleTime: timestamp(90 * dayMs) }
    await cluster.call('TaskService/CreateTask', { task })
    await cluster.until(cluster.now + 5)
    moments.push(nowMs())
    await cluster.until(cluster.now + 20)
  }
  await cluster.runScript(async () => {
    await cluster.call('TaskService/ListTasks', {})
    await cluster.until(15)
    await createTask()
    await setClocks(errorMs)
    await createTask()
    if (isCorrected) await setClocks(0)
    await createTask()
    await createTask()
  })
  assert.deepEqual(cluster.violations, [])

  const lostMs = nowMs()
  const archivedMs = cluster.machines.map(({ process }) => process?.node?.archiver.completeMs ?? 0)
  return { ...openLocation(t, virtual.files, lostMs), moments, lostMs, archivedMs }
}

/**
 * Plays one future of a server whose disk was copied after its first task. The simulation is
 * deterministic, so two calls share their past. The server is off until the first of `timesMs`,
 * finds `files` at the location, and creates a task at each of these times.
 */
async function playBranch(
  files: Files,
  timesMs: readonly (number | 'restart')[],
  continuous = true,
) {
  const virtual = new VirtualLocation(createPrng(1), Infinity)
  Object.assign(virtual.config, { continuous })
  const cluster = new VirtualCluster(1, () => idleExecutor, shards, { location: virtual })
  const machine = defined(cluster.machines[0], 'there is one server')
  const createTask = async (taskId: string): Promise<void> => {
    await cluster.until(cluster.now + 10)
    const target = { webhook: { url: 'http://receiver/' } }
    const task = { taskId, target, scheduleTime: timestamp(90 * dayMs) }
    await cluster.call('TaskService/CreateTask', { task })
    await cluster.until(cluster.now + 10)
  }
  await cluster.runScript(async () => {
    await createTask('common')
    machine.end('killed')
    for (const [name, bytes] of files) virtual.files.set(name, bytes)
    machine.startLater(0)
    for (const timeMs of timesMs) {
      if (timeMs === 'restart') {
        machine.end('killed')
        machine.startLater(0)
        continue
      }
      machine.clock.set(timeMs, 1)
      await createTask(`at-${timeMs}`)
    }
  })
  assert.deepEqual(cluster.violations, [])
  return { files: virtual.files, lostMs: machine.clock.wallMs() }
}

function openLocation(t: TestContext, files: Files, lostMs: number) {
  const location = temporaryDirectory(t)
  for (const [name, bytes] of files) {
    mkdirSync(dirname(join(location, name)), { recursive: true })
    writeFileSync(join(location, name), bytes)
  }
  const restore = async (request: Partial<RestoreRequest> = {}) => {
    const scratch = temporaryDirectory(t)
    const config = scratchConfig({ scratch, s3: { addressing: 'path' }, shards, name: 'restored' })
    const clock = { ...systemClock, wallMs: () => lostMs + 60_000 }
    const { point } = await restoreBackup({ config, location, clock, ...request })
    const store = await openStateStore(join(config.node.dataDirectory, 'state'))
    const counts = [1, 2].map((shard) => {
      const meta = defined(store.get(keys.metaKey(shard as RaftGroupId)), 'the shard is restored')
      return decodeMeta(meta).shard.taskCount
    })
    await store.close()
    return { ...point, taskCount: counts.reduce((sum, count) => sum + count) }
  }
  const backupIds = [...files.keys()].filter((name) => name.endsWith('/manifest.json'))
  return { location, restore, backupIds: backupIds.map(dirname) }
}

/** Returns the id of the backup from which an undelete at this time starts. */
async function findUndeleteBase(
  t: TestContext,
  location: string,
  atMs = 0,
  backupId?: string,
): Promise<string> {
  const source = new DirectoryStore(location)
  const clusterName = (await readIntactManifests(source))[0]?.clusterName ?? ''
  let said = ''
  const say = (message: string): void => void (said += message)
  const scratch = temporaryDirectory(t)
  const request = { source, identities: undefined, clusterName, atMs, scratch, say, backupId }
  await (await ArchivedMoment.open(request)).close()
  return /backup\/(\S+)/.exec(said)?.[1] ?? said
}

function assertJustBefore(ms: number, lostMs: number): void {
  assert.ok(ms <= lostMs && ms >= lostMs - 10_000, `${ms - lostMs} ms from the loss`)
}

const errors = [
  { name: '30 days fast', nodes: 1, errorMs: 30 * dayMs, backupCount: 3 },
  { name: '30 days fast', nodes: 3, errorMs: 30 * dayMs, backupCount: 3 },
  { name: 'two hours fast', nodes: 3, errorMs: 2 * hourMs, backupCount: 1 },
  { name: '30 days slow', nodes: 3, errorMs: -30 * dayMs, backupCount: 3 },
]
for (const { name, nodes, errorMs, backupCount } of errors) {
  test(`nothing is lost after a cluster of ${nodes} was ${name}`, async (t) => {
    const { location, restore, moments, lostMs, archivedMs, backupIds } = await play(
      t,
      nodes,
      errorMs,
    )
    assert.equal(backupIds.length, backupCount)
    const latest = await restore({ stoppedMs: lostMs })
    assert.equal(latest.taskCount, 4)
    for (const ms of [latest.completeMs, latest.endMs, ...archivedMs]) assertJustBefore(ms, lostMs)
    assert.equal((await restore({ clock: monthsLater })).taskCount, 4)
    assert.equal((await restore({ toMs: moments[0] })).taskCount, 1)
    assert.equal((await restore({ toMs: moments[2] })).taskCount, 3)
    await assert.rejects(restore({ toMs: lostMs + 30_000 }), /complete only until/)
    assert.equal(await findUndeleteBase(t, location, moments[0]), backupIds[0])
    assert.equal(await findUndeleteBase(t, location, moments[2]), backupIds.at(-1))
    for (const backupId of backupIds) assert.equal((await restore({ backupId })).taskCount, 4)
  })
}

test('a future backup leads to the latest state, even if the one after it is damaged', async (t) => {
  const { restore, location, backupIds, lostMs } = await play(t, 1, 30 * dayMs)
  const [, future, corrected = ''] = backupIds
  assert.equal((await restore()).misdated?.backupId, future)
  rmSync(join(location, corrected, 'manifest.json'))
  const { manifest, taskCount, completeMs } = await restore()
  assert.deepEqual([manifest.backupId, taskCount], [future, 4])
  assertJustBefore(completeMs, lostMs)
})

test('verify and undelete use the backup from a slow clock, which is furthest in the log', async (t) => {
  const { location, backupIds, moments } = await play(t, 1, -30 * dayMs, false)
  const args = ['backup', 'verify', '--offline', '-d', location, '-o', 'name']
  const { stdout } = await promisify(execFile)(schedctl, args)
  assert.equal(stdout.trim(), `backup/${backupIds[1]}`)
  assert.equal(await findUndeleteBase(t, location, (moments[3] ?? 0) - 30 * dayMs), backupIds[1])
})

test('a cluster that is lost under a wrong clock is restored whole', async (t) => {
  const fast = await play(t, 1, 30 * dayMs, false)
  assert.partialDeepStrictEqual(await fast.restore(), { taskCount: 4, isPostdated: true })
  const slow = await play(t, 1, -30 * dayMs, false)
  assert.partialDeepStrictEqual(await slow.restore(), { taskCount: 4, isPostdated: false })
  assert.equal((await slow.restore({ toMs: slow.moments[0] })).taskCount, 1)
})

test('a fast clock that was corrected by a restart is no revert, even after its date', async (t) => {
  const { files, lostMs } = await playBranch(new Map(), [30 * dayMs, 'restart', dayMs, 2 * dayMs])
  assert.equal((await openLocation(t, files, lostMs).restore({ clock: monthsLater })).taskCount, 4)
})

const reverts = [
  { name: 'two minutes after its last write', liveMs: [4 * dayMs + 180_000] },
  { name: 'and then passes some of the abandoned backups', liveMs: [5 * dayMs, 6 * dayMs] },
]
for (const { name, liveMs } of reverts) {
  test(`a restore asks for the live backup if a server is reverted ${name}`, async (t) => {
    const days = [1, 2, 3, 4].map((day) => day * dayMs)
    const abandoned = await playBranch(new Map(), days)
    const { files, lostMs } = await playBranch(abandoned.files, liveMs)
    const { location, restore, backupIds } = openLocation(t, files, lostMs)
    const backupId = backupIds.at(-1)
    for (const request of [{}, { toMs: lostMs - 6_000 }]) {
      await assert.rejects(restore(request), new RegExp(`${backupId} is dated later.*--backup-id`))
      const point = await restore({ ...request, backupId })
      const { manifest, taskCount, completeMs, endMs, archive } = point
      assert.deepEqual([manifest.backupId, taskCount], [backupId, 1 + liveMs.length])
      assert.deepEqual(archive?.problems, [])
      for (const ms of [completeMs, endMs]) assertJustBefore(ms, lostMs)
    }
    await assert.rejects(findUndeleteBase(t, location, lostMs), /is dated later.*--backup-id/)
    assert.equal(await findUndeleteBase(t, location, lostMs, backupId), backupId)
  })
}

test('without an archive, a restore names both backups and stops (BACKUP-32)', async (t) => {
  const abandoned = await playBranch(new Map(), [dayMs, 2 * dayMs], false)
  const { files, lostMs } = await playBranch(abandoned.files, [3 * dayMs], false)
  const { location, restore, backupIds } = openLocation(t, files, lostMs)
  const namesBoth = new RegExp(`${backupIds.at(-1)} .*${backupIds.at(-2)} `)
  await assert.rejects(restore(), namesBoth)
  const args = ['backup', 'verify', '--offline', '-d', location]
  await assert.rejects(promisify(execFile)(schedctl, args), namesBoth)
})

test('a restore stops if a server was reverted because its clock was fast', async (t) => {
  const abandoned = await playBranch(new Map(), [30 * dayMs, 31 * dayMs])
  const { files, lostMs } = await playBranch(abandoned.files, [dayMs])
  await assert.rejects(openLocation(t, files, lostMs).restore(), /is dated in the future/)
})
