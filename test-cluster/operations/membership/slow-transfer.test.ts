// Tests in virtual time a move and a backup that take minutes. A failure means that a large shard
// never gets its new replica under load (HOST-13), or that nobody can tell how long it will take.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import type { MessageOutputs } from '#proto'
import { playScene, type Scene } from '#test-cluster/sim/scene'
import { VirtualLocation } from '#test-cluster/sim/virtual-location'

const prng = createPrng(1)
const drawPayload = (): { payload: Buffer } => ({
  payload: Buffer.from(Uint32Array.from({ length: 15_000 }, () => prng.next() & 0x0f0f0f0f).buffer),
})

/** Follows an operation, checks the estimate that it gave half-way, and returns the total bytes. */
async function checkEstimate(
  scene: Scene,
  begun: { readonly operation: MessageOutputs['Operation'] | null },
  eachSecond: () => Promise<void> = async () => {},
): Promise<number> {
  const operationId = begun.operation?.operationId ?? ''
  const seen: (MessageOutputs['TransferProgress'] & { readonly at: number })[] = []
  for (let second = 0; ; second += 1) {
    assert.ok(second < 260, 'the operation ends')
    const { operation } = await scene.call('GetOperation', { operationId })
    if (operation?.state === 'OPERATION_STATE_SUCCEEDED') {
      assert.equal(operation.transfer ?? undefined, undefined)
      break
    }
    if (operation?.transfer) seen.push({ ...operation.transfer, at: scene.cluster.now })
    await Promise.all([eachSecond(), scene.pass(1)])
  }
  const middle = seen[seen.length >> 1] ?? assert.fail('no progress was shown')
  const ratio = Number(middle.timeLeft?.seconds) / (scene.cluster.now - middle.at)
  // The share that has been read lags by up to one page, which is a ninth of so small a shard.
  assert.ok(ratio > 0.6 && ratio < 1.8, `the estimate was ${ratio} of the real time left`)
  return Number(middle.totalBytes)
}

test('a replica needs one snapshot, although the log grows for minutes while it is sent', () =>
  playScene({ nodes: 2, shards: 1, replicationFactor: 1 }, async (scene) => {
    for (const name of 'abcd') await scene.createTasks(name, 40, drawPayload())
    await scene.pass(30)
    const fromNodeId = await scene.leaderOf(1)
    const toNodeId = 3 - fromNodeId
    scene.cluster.network.chunkMs = 4_000
    const move = await scene.call('MoveReplica', { shardId: 1, fromNodeId, toNodeId })
    const receiver = scene.cluster.machines[toNodeId - 1]?.process?.node
    const { silencedGroups } = scene.cluster.network
    let seconds = 0
    await checkEstimate(scene, move, async () => {
      // The load ends before the leader removes itself, which would leave a write in doubt.
      if (receiver?.host.stats().snapshotsReceived !== 0) return silencedGroups.clear()
      seconds += 1
      await scene.createTasks(`load-${seconds}`, 1, { payload: Buffer.alloc(20_000) })
      if (seconds !== 60) return
      const { shard } = await scene.call('GetShard', { shardId: 1 })
      const replica = shard?.replicas.find(({ nodeId }) => nodeId === toNodeId)
      assert.equal(replica?.role, 'REPLICA_ROLE_LEARNER')
      assert.ok(Number(replica.transfer?.doneBytes) > 3e6, JSON.stringify(replica))
      // Like one that installs, the replica now answers no heartbeat.
      silencedGroups.add(1)
    })
    assert.ok(seconds > 140, `it took ${seconds} s`)
    assert.equal(receiver?.host.stats().snapshotsReceived, 1)
    await scene.awaitArrivals('load-', seconds)
  }))

test('a backup is compressed, and predicts its size and its end', () => {
  const location = new VirtualLocation(createPrng(1), Infinity)
  return playScene({ nodes: 1, shards: 2, location }, async (scene) => {
    for (const name of 'ab') await scene.createTasks(name, 50, drawPayload)
    const begun = await scene.call('CreateBackup', { maxBytesPerSecond: '100000' })
    const predicted = await checkEstimate(scene, begun)
    const backupId = begun.backup?.backupId ?? ''
    const files = [...location.files].filter(([path]) => path.startsWith(backupId))
    const size = files.reduce((sum, [, bytes]) => sum + bytes.length, 0)
    assert.ok(size < 4e6, `6 MB of payloads took ${size} bytes`)
    assert.ok(Math.abs(predicted / size - 1) < 0.3, `${predicted} of ${size} bytes were predicted`)
  })
})

test('PEAK-7: a backup takes longer in a peak, and still ends', () => {
  const location = new VirtualLocation(createPrng(1), Infinity)
  return playScene({ nodes: 1, shards: 1, location }, async (scene) => {
    for (const name of 'ab') await scene.createTasks(name, 50, drawPayload)
    const timeBackup = async (): Promise<number> => {
      const fromMs = scene.nowMs
      const { state } = await scene.awaitOperation(await scene.call('CreateBackup', {}))
      assert.equal(state, 'OPERATION_STATE_SUCCEEDED')
      return scene.nowMs - fromMs
    }
    const calmMs = await timeBackup()
    for (const machine of scene.cluster.machines) {
      machine.utilization = 0.7
      // So many late starts keep the node in a peak for several seconds.
      machine.process?.node?.background.load.noteStarts(1e9, 1_000)
    }
    await scene.pass(2)
    const peakMs = await timeBackup()
    assert.ok(peakMs > 6 * calmMs, `${peakMs} ms in the peak, and ${calmMs} ms before`)
  })
})
