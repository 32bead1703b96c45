// Tests how the metadata group stores the catalog. A failure means that a restart, a rollback or a
// restore loses resources, or that each small change rewrites the whole catalog.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import { pack, unpack } from 'msgpackr'
import type { LogIndex, Term } from '#base/brand'
import { putClusterVersion } from '#engine/catalog/cluster-version'
import { type ResourceChange, resourceLimits } from '#engine/catalog/resource-table'
import { soloMembership } from '#engine/testing/solo-raft-group'
import { temporaryStore } from '#engine/testing/solo-shard'
import type { RaftGroupHandle } from '#raft/host'
import { keys, type StateStore } from '#storage'
import {
  encodeMetadataCommand,
  MetadataMachine,
  writeRestoredMetadata,
} from './metadata-machine.ts'
import { emptyTopology, metadataGroupId } from './topology.ts'

const nothing = (): void => {}

async function open(store: StateStore): Promise<MetadataMachine> {
  const listeners = { onChange: nothing, onResources: nothing, onFatal: nothing }
  const settings = { store, bootstrap: soloMembership, auditKeptDays: 1, wallMs: () => 0 }
  const machine = await MetadataMachine.open({ ...settings, ...listeners })
  const handle: Partial<RaftGroupHandle> = { appliedMeta: () => machine.durable, flushed: nothing }
  machine.bind(handle as RaftGroupHandle)
  return machine
}

function apply(machine: MetadataMachine, change: ResourceChange): void {
  const index = (machine.appliedIndex + 1) as LogIndex
  const set = { changes: [change], requestHash: 1e9 - index, atMs: index }
  const payload = encodeMetadataCommand({ type: 'ChangeResources', set })
  machine.apply([{ index, term: 1 as Term, kind: 'command', payload }], [])
}

/** Writes a job of this size, or removes it if no size is given. */
function setJob(machine: MetadataMachine, key: string, bytes?: number): void {
  const expected = machine.resources.get('job', key) === undefined ? 'absent' : 'any'
  const value = bytes === undefined ? undefined : Buffer.alloc(bytes, key)
  apply(machine, { kind: 'job', key, expected, value })
}

function finalize(machine: MetadataMachine, level: number): void {
  apply(machine, putClusterVersion(machine.resources, { version: '', level }))
}

async function start(t: TestContext, level: number) {
  const store = await temporaryStore(t)
  const machine = await open(store)
  finalize(machine, level)
  for (const key of ['a', 'b', 'c']) setJob(machine, key, 10_000)
  await machine.flush()
  return { store, machine }
}

async function restart(store: StateStore, machine: MetadataMachine): Promise<MetadataMachine> {
  await machine.flush()
  const restarted = await open(store)
  assert.ok(pack(restarted.resources.toStored()).equals(pack(machine.resources.toStored())))
  return restarted
}

test('the catalog stays in the meta row until finalize, and then only changes are written', async (t) => {
  let { store, machine } = await start(t, 11)
  const head = unpack(store.get(keys.metaKey(metadataGroupId)) ?? assert.fail())
  assert.ok(
    pack(head.resources).equals(pack(machine.resources.toStored())),
    'older versions read it',
  )
  machine = await restart(store, machine)
  finalize(machine, 12)
  machine = await restart(store, machine)
  const write = t.mock.method(store, 'write')
  setJob(machine, 'a', 10)
  assert.equal(machine.resources.get('job', 'a')?.value.buffer.byteLength, 10)
  await machine.flush()
  setJob(machine, 'b')
  await restart(store, machine)
  assert.deepEqual(
    write.mock.calls.map(({ arguments: [batch] }) => batch.bytes < 2_000),
    [true, true],
  )
})

test('remembered requests keep their order, and evicted ones leave the disk (RESOURCE-3)', async (t) => {
  const { store, machine } = await start(t, 12)
  for (let n = 2; n < resourceLimits.requestsRememberedMax; n++) setJob(machine, 'a', 1)
  await restart(store, machine)
})

test('a catalog that is too large for one row is stored even before finalize', async (t) => {
  const { store, machine } = await start(t, 11)
  for (let n = 0; n < 65; n++) setJob(machine, `job-${n}`, resourceLimits.valueBytesMax)
  await restart(store, machine)
})

for (const level of [11, 12]) {
  test(`a snapshot and a restore carry the catalog of level ${level}`, async (t) => {
    const { machine: leader } = await start(t, level)
    const { store, machine } = await start(t, level)
    setJob(leader, 'a')
    const cut = (await leader.cutSnapshot()) ?? assert.fail()
    const { meta } = cut
    await machine.stageSnapshot({
      meta,
      term: meta.term,
      name: 'one',
      first: 0,
      chunks: cut.chunks(0),
    })
    await cut.close()
    await machine.installSnapshot(meta)
    for (const one of [leader, machine]) setJob(one, 'b', 5)
    await machine.flush()
    await writeRestoredMetadata(store, { meta, state: emptyTopology }, (old) => ({
      ...old,
      records: old.records.filter(({ key }) => key !== 'c'),
    }))
    assert.deepEqual((await open(store)).resources.list('job'), [leader.resources.get('job', 'b')])
  })
}
