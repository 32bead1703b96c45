// Tests the wait of a changed at-most-once task for the archive (ARCHIVE-11). A failure means that
// a restored cluster may run such a task again, or that tasks wait without need.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hourMs, MemoryShard, TestTime } from '#engine/testing/memory-shard'
import type { TaskRecord } from '#machine'
import { ArchiveWait, archiveWaitMsMax } from './archive-wait.ts'

function createWait() {
  const time = new TestTime()
  const shard = new MemoryShard(time)
  const log = { isOn: true, appliedIndex: 10, archivedIndex: 9, wakeInMs: Infinity }
  const wait = new ArchiveWait({
    archive: { isOn: () => log.isOn, requestUpTo: (index) => index <= log.archivedIndex },
    appliedIndex: () => log.appliedIndex,
    wakeIn: (ms) => (log.wakeInMs = ms),
  })
  shard.create('once', 1, { guarantee: 'AT_MOST_ONCE' })
  const changed: TaskRecord = { ...shard.read('once-0'), version: 2 }
  const findList = (fields: Partial<TaskRecord> = {}): string | undefined =>
    wait.waitListFor({ ...changed, ...fields }, time.nowMs)
  return { time, log, wait, changed, findList }
}

test('a changed task waits until the archive has its last change, and no later entry', () => {
  const { log, wait, findList } = createWait()
  const waitList = findList() ?? assert.fail()
  assert.equal(wait.roomAt(waitList), 0)
  assert.ok(log.wakeInMs <= 100, 'no event tells the leader of an upload')
  Object.assign(log, { archivedIndex: 10, appliedIndex: 20 })
  assert.equal(wait.roomAt(waitList), Infinity)
  assert.equal(findList(), undefined)
  assert.equal(findList({ version: 3 }), waitList)
})

test('the wait ends after its longest time, or when continuous backup is turned off', () => {
  const { time, log, wait, findList } = createWait()
  const waitList = findList() ?? assert.fail()
  log.isOn = false
  assert.deepEqual([wait.roomAt(waitList), findList()], [Infinity, undefined])
  log.isOn = true
  wait.expire((time.nowMs += archiveWaitMsMax - 1))
  assert.equal(wait.roomAt(waitList), 0)
  wait.expire((time.nowMs += 1))
  assert.deepEqual([wait.roomAt(waitList), findList(), wait.isInUse], [Infinity, undefined, false])
})

test('a second of changes makes only a few wait lists for each pass to visit', () => {
  const { time, findList } = createWait()
  const lists = Array.from({ length: 1_000 }, (_, at) => findList({ updatedAtMs: time.nowMs - at }))
  assert.ok(new Set(lists).size <= 5)
})

test('a task does not wait if it is unchanged, repeatable, or was changed by a wrong clock', () => {
  const { time, changed, findList } = createWait()
  const definition = { ...changed.definition, guarantee: 'AT_LEAST_ONCE' } as const
  for (const fields of [{ version: 1 }, { definition }, { updatedAtMs: time.nowMs + hourMs }])
    assert.equal(findList(fields), undefined)
})

test('a manual run waits only if it stands for a future occurrence', () => {
  const { time, findList } = createWait()
  const waits = (source: string, nominalMs: number): boolean => {
    const origin = { nominalMs, run: { source } } as TaskRecord['origin']
    return findList({ version: 1, origin }) !== undefined
  }
  assert.equal(waits('MANUAL', time.nowMs + hourMs), true)
  assert.equal(waits('MANUAL', time.nowMs), false)
  assert.equal(waits('SCHEDULE', time.nowMs + hourMs), false)
})
