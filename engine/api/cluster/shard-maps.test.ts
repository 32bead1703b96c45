// Tests watching the shard map. A failure means that clients send tasks to former leaders, or are
// flooded with updates.

import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import test, { type TestContext } from 'node:test'
import { FrozenClock, until } from '#engine/testing/solo-raft-group'
import { ShardMaps } from './shard-maps.ts'

const noShards = { shardCount: 0, routes: [], nodes: [], clusterId: '' }

interface Told {
  readonly leader: number
  readonly mapVersion: string
}

class Reader extends EventEmitter {
  readonly told: Told[] = []
  readonly cancelled = false
  readonly request: { readonly knownMapVersion: string }
  isSlow = false

  constructor(known = '0') {
    super()
    this.request = { knownMapVersion: known }
  }

  write({ shardMap }: { readonly shardMap: Told }): boolean {
    this.told.push(shardMap)
    return !this.isSlow
  }

  get leaders(): readonly number[] {
    return this.told.map(({ leader }) => leader)
  }
}

function start(t: TestContext) {
  const clock = new FrozenClock()
  const map = { leader: 1 }
  let looks = 0
  const read = () => {
    looks += 1
    return { ...noShards, ...map }
  }
  const maps = new ShardMaps({ self: 1, clock, read })
  t.after(() => maps.stop())
  const open = (reader: Reader): Promise<void> => maps.watch(reader as never)
  const looked = async (): Promise<void> => {
    const before = looks
    await until(() => looks > before + 1)
  }
  return { clock, map, maps, open, looked }
}

test('the map comes at once, and again when it changes, in the same millisecond too', async (t) => {
  const { map, maps, open, looked } = start(t)
  const reader = new Reader()
  const ended = open(reader)
  assert.deepEqual(reader.leaders, [1])
  await looked()
  assert.deepEqual(reader.leaders, [1], 'nothing has changed')
  map.leader = 2
  await until(() => reader.told.length > 1)
  assert.deepEqual(reader.leaders, [1, 2])
  const [first, second] = reader.told.map(({ mapVersion }) => Number(mapVersion))
  assert.ok((second as number) > (first as number), 'versions grow')
  reader.emit('cancelled')
  await ended
  map.leader = 3
  assert.equal(reader.told.length, 2)
  maps.stop()
})

test('a known version gets only newer maps; a foreign version always gets one', async (t) => {
  const { clock, map, maps, open, looked } = start(t)
  const known = maps.get({ knownMapVersion: '0' }) as { shardMap: { mapVersion: string } }
  const { mapVersion } = known.shardMap
  assert.deepEqual(maps.get({ knownMapVersion: mapVersion }), { shardMap: null })
  const reader = new Reader(mapVersion)
  // This node has the same clock, but does not know the leader yet.
  const behind = new ShardMaps({ self: 2, clock, read: () => ({ ...noShards, leader: 0 }) })
  const stale = behind.get({ knownMapVersion: '0' }) as typeof known
  const stranger = new Reader(stale.shardMap.mapVersion)
  const ended = [open(reader), open(stranger)]
  await looked()
  assert.deepEqual([reader.leaders, stranger.leaders], [[], [1]])
  map.leader = 2
  await until(() => reader.told.length > 0)
  assert.deepEqual(reader.leaders, [2])
  maps.stop()
  await Promise.all(ended)
})

test('a slow reader gets the newest map, not those that it missed', async (t) => {
  const { map, maps, open } = start(t)
  const [slow, quick] = [new Reader(), new Reader()]
  slow.isSlow = true
  const ended = [open(slow), open(quick)]
  for (const leader of [2, 3, 4]) {
    map.leader = leader
    await until(() => quick.leaders.at(-1) === leader)
  }
  assert.deepEqual(slow.leaders, [1])
  slow.isSlow = false
  slow.emit('drain')
  await until(() => slow.told.length > 1)
  assert.deepEqual(slow.leaders, [1, 4])
  maps.stop()
  await Promise.all(ended)
})
