// Tests how the metadata group admits a starting node. A failure means that a node that lost its
// disk keeps its old identity, or that its replicas are never rebuilt (NODE-2).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ResourceTable } from '#engine/catalog/resource-table'
import { Packr } from 'msgpackr'
import type { MetadataCommand, MetadataOutcome } from '../metadata/metadata-machine.ts'
import { type AdmissionCommand, applyTopology } from '../metadata/topology-commands.ts'
import { type AdmissionOutcome, emptyTopology, type Topology } from '../metadata/topology.ts'
import { type CheckIn, serveCheckIn } from './admission-handler.ts'

const packr = new Packr({ useRecords: false })
const address = { client: 'c:1', peer: 'p:1', admin: 'a:1' }

/** Creates a handler for a cluster of three nodes and one shard. */
function handler(
  placement = [[1, 2, 3]],
  version = '0.5.0',
): (request: CheckIn) => Promise<AdmissionOutcome> {
  let state: Topology = {
    ...emptyTopology,
    clusterName: 'test',
    shards: 1,
    replicationFactor: 3,
    nodes: [1, 2, 3].map((id) => ({ id, zone: `z${id}`, ...address })),
    placement,
    foundedBy: { version, level: 9 },
  }
  let index = 0
  const propose = async (command: MetadataCommand): Promise<MetadataOutcome> => {
    index += 1
    const change = applyTopology(state, command as AdmissionCommand, index)
    state = change.state
    return change.outcome
  }
  return async (request) =>
    packr.unpack(
      await serveCheckIn(
        { propose, wallMs: () => 0, topology: state, table: new ResourceTable() },
        {
          body: packr.pack({ version: '0.12.0', ...request }),
          from: request.node,
          deadlineMs: 1_000,
        },
      ),
    ) as AdmissionOutcome
}

const numbersIn = ({ numbers }: AdmissionOutcome): readonly number[] =>
  numbers.map(({ number }) => number)

test('a node with data keeps its member numbers; an empty one gets new ones', async () => {
  const ask = handler()
  const asIt = await ask({ node: 3, incarnation: 70, isNew: false, lost: [] })
  assert.deepEqual([asIt.admission, numbersIn(asIt)], ['welcome', [0, 0]])
  const anew = await ask({ node: 3, incarnation: 71, isNew: true, replaces: 70, lost: [] })
  assert.deepEqual([anew.admission, numbersIn(anew)], ['welcome', [1, 1]])
  const old = await ask({ node: 3, incarnation: 70, isNew: false, lost: [] })
  assert.equal(old.admission, 'replaced')
})

test('a shard’s only node is not replaced by an empty disk', async () => {
  const ask = handler([[1, 2, 3], [3]])
  const asIt = await ask({ node: 3, incarnation: 70, isNew: false, lost: [] })
  assert.equal(asIt.admission, 'welcome')
  const anew = await ask({ node: 3, incarnation: 71, isNew: true, lost: [] })
  assert.equal(anew.admission, 'irreplaceable')
  const again = await ask({ node: 3, incarnation: 70, isNew: true, lost: [] })
  assert.equal(again.admission, 'welcome', 'it was taken in before, and did not hear it')
  const other = await ask({ node: 2, incarnation: 72, isNew: true, lost: [] })
  assert.equal(other.admission, 'welcome')
})

test('every replica that is lost is renewed, under its own number', async () => {
  const ask = handler()
  const lost = [
    { group: 0, number: 0 },
    { group: 1, number: 0 },
  ]
  const answer = await ask({ node: 3, incarnation: 70, isNew: false, lost })
  assert.deepEqual([answer.admission, numbersIn(answer)], ['welcome', [1, 1]])
  const again = await ask({ node: 3, incarnation: 70, isNew: false, lost })
  assert.deepEqual(numbersIn(again), [1, 1], 'a second time changes nothing')
})

test('a node that is older than the cluster is not admitted', async () => {
  const ask = handler(undefined, '0.13.0')
  const empty = { node: 3, incarnation: 71, isNew: true, lost: [] }
  await assert.rejects(ask(empty), { code: 'NODE_TOO_OLD' })
  await assert.rejects(ask({ ...empty, version: '0.9.0' }), /runs 0.9.0, but the cluster uses 0.13/)
  assert.equal((await ask({ ...empty, version: '0.13.0' })).admission, 'welcome')
})

test('a node before 0.12.0 is not admitted, even to a cluster of its own version', async () => {
  const empty = { node: 3, incarnation: 71, isNew: true, lost: [], version: '0.11.0' }
  await assert.rejects(handler(undefined, '0.11.0')(empty), /works only beside 0\.12\.0 or later/)
})
