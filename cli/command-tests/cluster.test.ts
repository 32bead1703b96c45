// Tests the commands for nodes and shards. A failure means that they print wrong information or
// send the wrong request.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exitCodes } from '../process/exit-codes.ts'
import { omitDefaults, lines, setUpSchedctl } from '../testing/schedctl-process.ts'

const { node, run } = setUpSchedctl()

const lastOf = (method: string): unknown =>
  omitDefaults(node.calls.findLast((call) => call.method === method)?.request)

const shard = (shardId: number, more: object = {}): object => ({
  shardId,
  leaderNodeId: 1,
  term: 4,
  commitIndex: 90,
  available: true,
  wellPlaced: true,
  replicas: [
    { nodeId: 1, role: 'REPLICA_ROLE_LEADER', alive: true, matchIndex: 90 },
    { nodeId: 2, role: 'REPLICA_ROLE_FOLLOWER', alive: true, matchIndex: 88, lagEntries: 2 },
  ],
  ...more,
})

test('nodes are shown with their resources', async () => {
  const one = { nodeId: 1, alive: true, zone: 'a', clientAddress: 'h1:7400', leaderCount: 2 }
  const attempts = { attemptCount: 12, attemptsForOthers: 3, attemptSlots: 512 }
  const more = {
    ...attempts,
    state: 'NODE_STATE_ACTIVE',
    memoryBytes: 300_000_000,
    diskFreeBytes: 2 ** 40,
  }
  node.answers = { ListNodes: { nodes: [{ ...one, ...more }] } }
  assert.deepEqual(lines((await run(['node', 'list'])).stdout), [
    'NODE  ALIVE  ZONE  ADDRESS  LEADS  REPLICAS  ATTEMPTS  CLOCK  VERSION  STATE   MEMORY   ' +
      'DISK FREE',
    '1     yes    a     h1:7400  2      0         12                        ACTIVE  286 MiB  ' +
      '1.0 TiB',
  ])
  node.answers = { GetNode: { node: { ...one, ...more } } }
  const { stdout } = await run(['node', 'get', '1'])
  assert.match(stdout, /12 of 512 in flight, 3 of them for other leaders/)
})

test('all pages of shards, and their problems', async () => {
  const ailing = shard(2, {
    replicas: [{ nodeId: 1, role: 'REPLICA_ROLE_LEADER', alive: true }, { nodeId: 2 }],
    wellPlaced: false,
  })
  node.answers = {
    ListShards: [{ shards: [shard(1)], nextPageToken: 'x' }, { shards: [ailing] }],
  }
  const ran = await run(['shard', 'list', '--node', '2', '--unhealthy'])
  const rows = lines(ran.stdout)
  assert.equal(rows.length, 3)
  assert.match(rows[1] ?? '', /^1 .*OK$/)
  assert.match(rows[2] ?? '', /^2 .*replica missing, zones$/)
  assert.partialDeepStrictEqual(lastOf('ListShards'), { nodeId: 2, onlyUnhealthy: true })
})

test('a leadership is moved, a node is drained', async () => {
  node.answers = {
    TransferLeader: { shard: shard(7, { leaderNodeId: 2 }) },
    DrainNode: { operation: { operationId: 'op1', state: 'OPERATION_STATE_SUCCEEDED' } },
    UndrainNode: { node: { nodeId: 2, state: 'NODE_STATE_ACTIVE' } },
  }
  const moved = await run(['shard', 'transfer-leader', '7', '--to', '2'])
  assert.equal(moved.stdout, 'shard/7 is led by node 2\n')
  assert.partialDeepStrictEqual(lastOf('TransferLeader'), { shardId: 7, targetNodeId: 2 })
  const drained = await run(['node', 'drain', '2', '--reason', 'new disk', '--wait'])
  assert.equal(drained.code, exitCodes.ok)
  assert.partialDeepStrictEqual(lastOf('DrainNode'), { nodeId: 2, reason: 'new disk' })
  assert.equal((await run(['node', 'undrain', '2'])).stdout, 'node/2 may lead again\n')
})

test('the cluster is paused and resumed; nodes that did not confirm are named', async () => {
  node.answers = { PauseCluster: { unheardNodeIds: [3] }, ResumeCluster: {} }
  const given = ['--reason', 'bank', '--until', '2099-01-01T00:00:00Z']
  const paused = await run(['cluster', 'pause', ...given])
  assert.match(paused.stdout, /^cluster paused until 2099-\S+; attempts in flight continue\n$/)
  assert.match(paused.stderr, /^node 3 did not confirm the pause/)
  assert.partialDeepStrictEqual(lastOf('PauseCluster'), { reason: 'bank' })
  const { until } = lastOf('PauseCluster') as { until: { seconds: string } }
  assert.ok(Number(until.seconds) > 4_000_000_000)
  assert.match((await run(['cluster', 'resume'])).stdout, /^cluster resumed/)
})

test('an upgrade is not ended by a variable that is empty', async () => {
  const refused = await run(['cluster', 'finalize', '--to', ''])
  assert.match(refused.stderr, /--to is empty/)
  assert.equal(refused.code, exitCodes.usage)
})

test('an upgrade is ended', async () => {
  node.answers = { FinalizeUpgrade: { clusterVersion: '0.2.0' } }
  const ended = await run(['cluster', 'finalize', '--to', '0.2.0', '--request-id', 'up'])
  assert.equal(ended.stdout, 'the cluster now uses the features of schedd 0.2.0\n')
  assert.partialDeepStrictEqual(lastOf('FinalizeUpgrade'), { version: '0.2.0', requestId: 'up' })
})

test('an upgrade is ended for the newest version that a node runs', async () => {
  const nodes = [{ version: '0.10.0' }, { version: '0.9.0' }]
  node.answers = { GetClusterStatus: { nodes }, FinalizeUpgrade: {} }
  await run(['cluster', 'finalize'])
  assert.partialDeepStrictEqual(lastOf('FinalizeUpgrade'), { version: '0.10.0' })
})

test('replica changes show their plan and their outcome', async () => {
  const reason = 'shard 1 has 3 of 5 replicas'
  const moves = [
    { shardId: 1, toNodeId: 4, reason },
    { shardId: 2, fromNodeId: 3, reason: 'shard 2 has 6 of 5 replicas' },
    { shardId: 3, fromNodeId: 1, toNodeId: 4, reason: 'zones' },
  ]
  node.answers = {
    ChangeReplicationFactor: { moves },
    RemoveReplica: { shard: shard(7) },
    AddReplica: { operation: { operationId: 'op1', state: 'OPERATION_STATE_SUCCEEDED' } },
  }
  const planned = await run(['cluster', 'replicas', '5', '--dry-run'])
  assert.deepEqual(lines(planned.stdout), [
    `shard 1: add a replica on node 4 (${reason})`,
    'shard 2: remove the replica on node 3 (shard 2 has 6 of 5 replicas)',
    'shard 3: replica from node 1 to node 4 (zones)',
  ])
  const asked = { replicationFactor: 5, dryRun: true, maxParallel: 1 }
  assert.partialDeepStrictEqual(lastOf('ChangeReplicationFactor'), asked)
  const gone = await run(['shard', 'remove-replica', '7', '--from', '4'])
  assert.equal(gone.stdout, 'shard/7 has left node 4\n')
  const slow = await run(['shard', 'remove-replica', '7', '--from', '2'])
  assert.equal(slow.stdout, 'shard/7 is still leaving node 2\n')
  assert.equal((await run(['shard', 'add-replica', '7', '--on', '4'])).code, exitCodes.ok)
  assert.partialDeepStrictEqual(lastOf('AddReplica'), { shardId: 7, nodeId: 4 })
})

test('a shard is compacted and scrubbed, and damage ends a script', async () => {
  const error = { code: 15, message: 'a record does not match its checksum' }
  const failures = [{ resourceId: 'node 2: state/000005.ldb', error }]
  const ended = { operationId: 'op1', state: 'OPERATION_STATE_SUCCEEDED', failedCount: 1, failures }
  node.answers = {
    CompactShard: { compactedIndex: 812 },
    ScrubShard: { operation: { ...ended, kind: 'OPERATION_KIND_SCRUB' } },
  }
  const compacted = await run(['shard', 'compact', '7', '--node', '2'])
  assert.equal(compacted.stdout, 'the log of shard/7 starts after entry 812\n')
  assert.partialDeepStrictEqual(lastOf('CompactShard'), { shardId: 7, nodeId: 2 })
  const scrubbed = await run(['shard', 'scrub', '7', '--wait'])
  assert.equal(scrubbed.code, exitCodes.failed)
  assert.match(scrubbed.stderr, /node 2: state\/000005.ldb: a record does not match its checksum/)
})

test('replicas that differ end a script', async () => {
  const replicas = [{ nodeId: 1, digest: 'aa' }, { nodeId: 2, digest: 'bb' }, { nodeId: 3 }]
  node.answers = { CompareShardDigests: { equal: false, index: 12, replicas } }
  const ran = await run(['shard', 'compare', '3'])
  assert.equal(ran.code, exitCodes.failed)
  assert.deepEqual(lines(ran.stdout), [
    'node 1  aa',
    'node 2  bb',
    'node 3  not comparable',
    'DIFFERENT at index 12',
  ])
})

test('invalid numbers are refused before any request', async () => {
  for (const args of [
    ['node', 'get', 'two'],
    ['node', 'drain', '0'],
    ['shard', 'get', '-1'],
    ['shard', 'transfer-leader', '1', '--to', 'x'],
  ]) {
    const ran = await run(args)
    assert.equal(ran.code, exitCodes.usage, args.join(' '))
    assert.equal(node.calls.length, 0)
  }
})

test('health reports each check, and sets the exit code', async () => {
  const alive = { alive: true, version: '1.0', diskUsedBytes: 1, diskFreeBytes: 2 ** 40 }
  const nodes = [1, 2].map((nodeId) => ({ ...alive, nodeId }))
  const well = { replicationFactor: 2, nodes, directory: shard(0), shards: [shard(1)] }
  node.answers = { GetClusterStatus: well }
  const calm = await run(['cluster', 'health'])
  assert.equal(calm.code, exitCodes.ok)
  assert.deepEqual(
    lines(calm.stdout).map((line) => line.slice(0, 12).trim()),
    ['majority', 'replicas', 'nodes', 'versions', 'clocks', 'disks'].map((word) => `ok  ${word}`),
  )
  const findings = [{ check: 'access', message: 'everybody may do everything at node 2' }]
  node.answers = { GetClusterStatus: { ...well, findings } }
  const open = await run(['cluster', 'health'])
  assert.equal(open.code, exitCodes.ok, 'nobody waits for it')
  assert.match(open.stdout, /^! {3}access {4}everybody may do everything at node 2$/m)
  const [leader] = [{ nodeId: 1, role: 'REPLICA_ROLE_LEADER', alive: true }]
  const behind = { nodeId: 2, role: 'REPLICA_ROLE_FOLLOWER', alive: true, lagEntries: 20_000 }
  const faultTolerance = { summary: 'nothing may fail', advice: 'add machines' }
  node.answers = { GetClusterStatus: { ...well, faultTolerance } }
  const small = await run(['cluster', 'health'])
  assert.equal(small.code, 0)
  assert.equal(lines(small.stdout).at(-1), '!   tolerance nothing may fail; add machines')
  const ill = {
    ...well,
    nodes: [
      { ...alive, nodeId: 1, diskFreeBytes: 2 ** 20, diskWantedFreeBytes: 2 ** 30 },
      { ...alive, nodeId: 2, zone: 'b', version: '1.1', clockOffset: { seconds: -2 } },
      { nodeId: 3 },
    ],
    shards: [shard(1, { replicas: [leader, behind], clockLag: { seconds: 90 } })],
  }
  node.answers = { GetClusterStatus: ill }
  const sick = await run(['cluster', 'health'])
  assert.equal(sick.code, exitCodes.failed)
  assert.deepEqual(lines(sick.stdout), [
    'ok  majority  the metadata group and all 1 shards have one, and a leader',
    '!!  replicas  shard 1 on node 2 is more than 10000 entries behind',
    '!!  nodes     node 3 is down',
    '?   versions  unknown for node 3; on the others, ' +
      'an upgrade is under way: 1.0 on node 1; 1.1 on node 2',
    '!!  clocks    node 2 (b) is -2000 ms off: check its time synchronization',
    '!!  clocks    shard 1 is 1m30s late',
    '!!  disks     node 1 has 1 MiB left: free some, or it will stop',
  ])
  node.answers = { GetClusterStatus: { ...well, shards: [shard(1, { available: false })] } }
  const lost = await run(['cluster', 'health'])
  assert.equal(lost.code, exitCodes.unavailable)
  assert.match(lost.stdout, /!! {2}majority {2}shard 1 has none/)
  // The fake node picks its answer by the number of calls so far.
  node.calls.length = 0
  node.answers = { GetClusterStatus: [ill, ill, well] }
  const waited = await run(['cluster', 'health', '--wait', '20s'])
  assert.equal(waited.code, exitCodes.ok)
  assert.equal(waited.stderr, 'waiting: shard 1 on node 2 is more than 10000 entries behind\n')
})

test("health and drain follow the server's findings, also those of a newer server", async () => {
  const note = { check: 'future', message: 'a note' }
  const obstacle = { check: 'memory', message: 'it is full', nodeId: 2, blocksRestart: true }
  node.answers = { GetClusterStatus: { findings: [note] } }
  const noted = await run(['cluster', 'health'])
  assert.deepEqual([noted.code, lines(noted.stdout)[0]], [0, '!   future    a note'])
  const DrainNode = { operation: { operationId: 'op1', state: 'OPERATION_STATE_SUCCEEDED' } }
  node.answers = { GetClusterStatus: { findings: [note, obstacle] }, DrainNode }
  assert.equal((await run(['cluster', 'health'])).code, exitCodes.failed)
  assert.match((await run(['node', 'drain', '1'])).stderr, /may be unsafe \(memory\): it is full/)
})

test('a node that is down is one line, and versions that differ are no trouble', async () => {
  // Otherwise a rolling upgrade would wait forever, and a single cause would be buried in 17 lines.
  const alive = { alive: true, diskUsedBytes: 1, diskFreeBytes: 2 ** 40 }
  const nodes = [
    { ...alive, nodeId: 1, version: '0.10.0' },
    { ...alive, nodeId: 2, version: '0.9.0' },
  ]
  const replicas = [1, 2, 3].map((nodeId) => ({
    nodeId,
    alive: nodeId !== 3,
    role: nodeId === 1 ? 'REPLICA_ROLE_LEADER' : 'REPLICA_ROLE_FOLLOWER',
  }))
  const shards = Array.from({ length: 16 }, (_, i) => shard(i + 1, { replicas }))
  const status = { replicationFactor: 3, directory: shard(0, { replicas }), shards }
  const third = { ...alive, nodeId: 3, version: '0.9.0', zone: 'c' }
  node.answers = { GetClusterStatus: { ...status, nodes: [...nodes, { ...third, alive: false }] } }
  const away = await run(['cluster', 'health'])
  assert.equal(away.code, exitCodes.failed)
  const troubles = lines(away.stdout).filter((line) => line.startsWith('!!'))
  assert.deepEqual(troubles, ['!!  nodes     node 3 (c) is down: 16 shards lack a replica'])
  const whole = shards.map((one) => ({ ...one, replicas: replicas.slice(0, 2) }))
  const mixed = { ...status, directory: shard(0), shards: whole, replicationFactor: 2, nodes }
  node.answers = { GetClusterStatus: mixed }
  const upgrade = await run(['cluster', 'health', '--wait', '1s'])
  assert.equal(upgrade.code, exitCodes.ok, upgrade.stdout)
  assert.match(upgrade.stdout, /ok {2}versions {2}.*: 0\.9\.0 on node 2; 0\.10\.0 on node 1/)
})

test('health tells a pending finalization from a node that went back too late', async () => {
  const healthWith = (clusterVersion: string, ...versions: string[]) => {
    const nodes = versions.map((version, at) => ({ nodeId: at + 1, alive: true, version }))
    const groups = { replicationFactor: 2, directory: shard(0), shards: [shard(1)] }
    node.answers = { GetClusterStatus: { ...groups, nodes, clusterVersion } }
    return run(['cluster', 'health'])
  }
  const pending = await healthWith('0.9.0', '0.10.0', '0.10.0')
  assert.equal(pending.code, exitCodes.ok)
  assert.match(pending.stdout, /^! {3}versions .*finalize" ends the upgrade from 0\.9\.0$/m)
  const late = await healthWith('0.10.0', '0.10.0', '0.9.0')
  assert.equal(late.code, exitCodes.failed)
  assert.match(late.stdout, /^!! {2}versions {2}node 2 runs 0\.9\.0, but the cluster uses 0\.10/m)
})

test('health names nothing destructive, and speaks only for nodes that answer', async () => {
  const healthWith = async (isUp: (nodeId: number) => boolean, more: object = {}) => {
    const disk = { diskUsedBytes: 1, diskFreeBytes: 2 ** 40 }
    const nodes = [1, 2, 3].map((nodeId) => {
      return { nodeId, alive: isUp(nodeId), version: nodeId === 3 ? '0.1.0' : '0.5.0', ...disk }
    })
    const replicas = [1, 2, 3].map((nodeId) => {
      return { nodeId, role: 'REPLICA_ROLE_FOLLOWER', alive: nodeId === 1 }
    })
    const [directory, ...shards] = Array.from({ length: 17 }, (_, id) =>
      shard(id, { replicas, available: false }),
    )
    node.answers = { GetClusterStatus: { nodes, directory, shards, answeringNodeId: 1, ...more } }
    return (await run(['cluster', 'health'])).stdout
  }
  const alone = await healthWith((nodeId) => nodeId === 1, { clusterVersion: '0.5.0' })
  assert.match(alone, /majority +the metadata group and 16 shards have none: start node 2, 3, or/)
  assert.match(alone, /^\? +disks +unknown for node 2, 3;/m)
  assert.match(alone, /^!! +versions +node 3 runs 0.1.0, but the cluster uses 0.5.0/m)
  const starting = await healthWith(() => true)
  assert.match(starting, /have none: no leader is elected yet/)
  assert.match(starting, /the metadata group and 16 shards on node 3 are not answering/)
  assert.doesNotMatch(alone + starting, /recover/)
})

test('a recovery shows the possible loss, and requires --accept-loss', async () => {
  const groups = [
    { shardId: 0, nodeId: 3, rebuiltNodeIds: [4], loss: 'changes' },
    { shardId: 2, nodeId: 4, empty: true, loss: 'everything' },
  ]
  node.answers = { RecoverCluster: { groups } }
  const refused = await run(['cluster', 'recover', '--lost', '1,2'])
  assert.equal(refused.code, exitCodes.usage)
  assert.match(refused.stderr, /--dry-run, then pass --accept-loss/)
  const planned = await run(['cluster', 'recover', '--lost', '1,2', '--dry-run'])
  assert.deepEqual(lines(planned.stdout), [
    'the metadata group: continues from node 3, rebuilt on node 4; may be lost: changes',
    'shard 2: starts empty on node 4; may be lost: everything',
  ])
  assert.partialDeepStrictEqual(lastOf('RecoverCluster'), { lostNodeIds: [1, 2], dryRun: true })
  await run(['cluster', 'recover', '--lost', '1,2', '--accept-loss'])
  assert.partialDeepStrictEqual(lastOf('RecoverCluster'), { lostNodeIds: [1, 2], acceptLoss: true })
})

test('a pause that should refuse writes fails unless every node has confirmed that', async () => {
  for (const [unheardNodeIds, why] of [
    [[3], /node 3 did not/],
    [[], /resumed meanwhile/],
  ] as const) {
    node.answers = { PauseCluster: { unheardNodeIds }, GetClusterStatus: {} }
    const { code, stderr } = await run(['cluster', 'pause', '--refuse-writes'])
    assert.equal(code, 1)
    assert.match(stderr, why)
  }
})
