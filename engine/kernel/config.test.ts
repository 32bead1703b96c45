// Tests the node's configuration. A failure means that a node starts with unintended settings, or
// refuses to start without saying which setting to fix.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { stringify } from 'yaml'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { ConfigError, loadConfig, type NodeConfig, parseConfig } from './config.ts'

/** Returns a fresh minimal configuration. */
function least(): Record<string, Record<string, unknown>> {
  return {
    node: { id: 1, dataDirectory: '/var/lib/schedd' },
    cluster: { name: 'tests', nodes: [nodeAt(1)], replicationFactor: 1 },
  }
}

function nodeAt(id: number): Record<string, unknown> {
  const address = (port: number): string => `10.0.0.${id}:${port}`
  return { id, client: address(7400), peer: address(7401), admin: address(7402) }
}

function problemsOf(value: unknown): readonly string[] {
  try {
    parseConfig(value, 'schedd.yaml')
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error))
    assert.ok(error.message.startsWith('schedd.yaml: '), 'names the file')
    for (const problem of error.problems) {
      assert.match(problem, /^(\(top level\)|[a-zA-Z0-9.]+): \S/, 'names the field')
      assert.ok(error.message.includes(problem))
    }
    return error.problems
  }
  return []
}

/** Returns the minimal configuration with one setting changed. */
function withSetting(path: string, value: unknown): unknown {
  const config = least()
  const names = path.split('.')
  let place: Record<string, unknown> = config
  for (const name of names.slice(0, -1)) {
    place[name] ??= {}
    place = place[name] as Record<string, unknown>
  }
  place[names.at(-1) as string] = value
  return config
}

test('a minimal configuration is enough; the rest has its defaults', () => {
  const config: NodeConfig = parseConfig(least(), 'schedd.yaml')
  assert.equal(config.cluster.shards, 16)
  assert.equal(config.cluster.nodes[0]?.zone, 'default')
  assert.ok(config.timing.electionTicks > 2 * config.timing.heartbeatTicks)
  assert.equal(config.log.level, 'info')
  assert.equal(config.tasks.payloadBytesMax, 256 * 1_024)
  assert.ok(Object.isFrozen(config))
})

/**
 * Each row has a setting, its extreme valid values, the nearest invalid ones, and the expected
 * advice.
 */
const bounds: readonly (readonly [string, readonly unknown[], readonly unknown[], RegExp])[] = [
  ['node.id', [1], [0, 8_192, 1.5, '1', Number.NaN], /at least 1|at most 8191|number|int/],
  ['node.dataDirectory', ['d'], ['', 7], /at least 1|string/],
  ['cluster.name', ['a', 'a'.repeat(63)], ['', 'a'.repeat(64), 'A', '-a'], /1 to 63 of/],
  ['cluster.shards', [1, 1_024], [0, 1_025], /at (least 1|most 1024)/],
  ['cluster.replicationFactor', [1], [0, 2, 4, 6], /1, 3 or 5/],
  ['cluster.replicationFactor', [], ['1'], /1, 3 or 5; write 1 without quotes/],
  ['cluster.shards', [], ['4'], /write 4 without quotes/],
  ['timing.tickMs', [10, 1_000], [9, 1_001], /at (least 10|most 1000)/],
  ['timing.electionTicks', [5, 100], [3, 101], /at (least 4|most 100)/],
  ['timing.heartbeatTicks', [1, 5], [0, 21], /at (least 1|most 20)/],
  ['raft.retainedBytes', [0, 32 << 20], [-1, (32 << 20) + 1], /at (least 0|most 33554432)/],
  ['timing.sessionTtlMs', [3_000, 600_000], [2_999, 600_001], /at (least 3000|most 600000)/],
  ['timing.stuckAfterMs', [0, 5_000], [4_999, 3_600_001], /at (least 5000|most 3600000)/],
  ['webhook.concurrency', [1, 10_000], [0, 10_001], /at (least 1|most 10000)/],
  ['webhook.connectionsPerOrigin', [1, 1_000], [0, 1_001], /at (least 1|most 1000)/],
  ['webhook.batchSize', [1, 10_000], [0, 10_001], /at (least 1|most 10000)/],
  ['webhook.allowNetworks', [[], ['10.0.0.0/8', 'fd00::/8']], ['10.0.0.0/8'], /list/],
  ['tasks.payloadBytesMax', [1, 1_048_576], [0, 1_048_577], /at (least 1|most 1048576)/],
  ['log.level', ['debug', 'error'], ['loud'], /one of debug, info, warn, error/],
  ['timing.ticks', [], [1], /no setting ticks here/],
  ['colour', [], ['red'], /no setting colour here/],
]

test('each setting has bounds, and an error says which and what to do', () => {
  for (const [path, good, bad, remedy] of bounds) {
    for (const value of good) assert.deepEqual(problemsOf(withSetting(path, value)), [], path)
    for (const value of bad) {
      const problems = problemsOf(withSetting(path, value))
      assert.equal(problems.length, 1, `${path} = ${String(value)}: ${problems.join('; ')}`)
      const field = path.split('.').slice(0, remedy.source.includes('no setting') ? -1 : 9)
      assert.ok(problems[0]?.startsWith(`${field.join('.') || '(top level)'}: `), problems[0])
      assert.match(problems[0] ?? '', remedy)
    }
  }
})

test('a network without its length is named, with an example', () => {
  const [problem, ...more] = problemsOf(withSetting('webhook.allowNetworks', ['::1/128', '10.1']))
  assert.match(
    problem ?? '',
    /^webhook\.allowNetworks\.1: "10\.1" is not a network; write an .*\/8"/,
  )
  assert.deepEqual(more, [])
})

test('addresses are host:port with a port that exists', () => {
  const good = ['localhost:1', '10.0.0.1:65535', '[::1]:7400', 'node-1.example.org:7400']
  const bad = ['', 'localhost', 'localhost:', ':7400', 'localhost:0', 'localhost:65536', 'a b:1']
  for (const client of good) {
    assert.deepEqual(problemsOf(withSetting('cluster.nodes', [{ ...nodeAt(1), client }])), [])
  }
  for (const client of [...bad, '::1:7400', 7400]) {
    const [problem] = problemsOf(withSetting('cluster.nodes', [{ ...nodeAt(1), client }]))
    assert.match(problem ?? '', /^cluster\.nodes\.0\.client: must be/, String(client))
  }
})

test('every problem is reported at once, not one per start', () => {
  const problems = problemsOf({ node: { id: 0 }, cluster: { name: 'A', nodes: [] } })
  const fields = problems.map((problem) => problem.split(':')[0])
  assert.deepEqual(fields, ['node.id', 'node.dataDirectory', 'cluster.name', 'cluster.nodes'])
  assert.match(problems[1] ?? '', /is missing; give a string/)
  assert.match(problemsOf(undefined)[0] ?? '', /\(top level\): is missing/)
  assert.match(problemsOf(null)[0] ?? '', /\(top level\): must be a section/)
})

test('settings that contradict each other are refused', () => {
  const cluster = (nodes: unknown[], more: object = {}): unknown => ({
    ...least(),
    cluster: { name: 'tests', nodes, replicationFactor: 1, ...more },
  })
  const expect = (value: unknown, problem: RegExp): void => {
    const problems = problemsOf(value)
    assert.equal(problems.length, 1, problems.join('; '))
    assert.match(problems[0] ?? '', problem)
  }
  expect(cluster([nodeAt(2), nodeAt(3)]), /^node\.id: 1 is not in cluster\.nodes \(2, 3\); add it/)
  const sameId = { ...nodeAt(2), id: 1 }
  expect(cluster([nodeAt(1), sameId]), /^cluster\.nodes: two nodes have the same id; each/)
  const sameAddress = { ...nodeAt(2), admin: '10.0.0.1:7400' }
  expect(cluster([nodeAt(1), sameAddress]), /address 10\.0\.0\.1:7400 is used twice; each/)
  const two = [nodeAt(1), nodeAt(2)]
  expect(cluster(two, { replicationFactor: 3 }), /^cluster\.replicationFactor: 3 .* there are 2;/)
  assert.deepEqual(problemsOf(cluster([nodeAt(1)], { replicationFactor: 3 })), [], 'a node alone')
  const timing = { electionTicks: 6, heartbeatTicks: 3 }
  expect({ ...least(), timing }, /^timing\.electionTicks: must be more than twice .* \(3\)/)
  const enough = { electionTicks: 7, heartbeatTicks: 3 }
  assert.deepEqual(problemsOf({ ...least(), timing: enough }), [])
})

test('the environment wins over the file, the file over the defaults', (t) => {
  const path = join(temporaryDirectory(t), 'schedd.yaml')
  const nodes = [nodeAt(1), nodeAt(2)]
  const file = { ...least(), cluster: { name: 'tests', nodes, replicationFactor: 1, shards: 3 } }
  writeFileSync(path, stringify(file))
  const plain = loadConfig(path, {})
  assert.equal(plain.node.id, 1)
  assert.equal(plain.cluster.shards, 3)
  const env = { SCHEDD_NODE_ID: '2', SCHEDD_DATA_DIRECTORY: '/data', SCHEDD_LOG_LEVEL: 'warn' }
  const changed = loadConfig(path, env)
  assert.deepEqual(changed.node, { id: 2, dataDirectory: '/data', mayFoundCluster: true })
  assert.equal(changed.log.level, 'warn')
  assert.deepEqual(changed.cluster, plain.cluster)
  for (const id of ['two', '', '1.5']) {
    assert.throws(() => loadConfig(path, { SCHEDD_NODE_ID: id }), /node\.id: /)
  }
})

test('a file that is not there or not YAML is named', (t) => {
  const path = join(temporaryDirectory(t), 'schedd.yaml')
  assert.throws(() => loadConfig(path, {}), /schedd\.yaml: can not be read .*--config/)
  const text = stringify({ ...least(), labels: { city: 'Zürich' } })
  const saved = [Buffer.from(`\uFEFF${text}`, 'utf16le'), text.replaceAll('\n', '\r')]
  for (const content of saved) {
    writeFileSync(path, content)
    assert.throws(() => loadConfig(path, {}), /labels/, 'it is read, and has no such setting')
  }
  writeFileSync(path, text.replace('ü', '\uFFFD'))
  assert.throws(() => loadConfig(path, {}), /labels/, 'a valid file may have that character')
  const inLatin1 = (content: string): void => writeFileSync(path, Buffer.from(content, 'latin1'))
  for (const content of [text, stringify({ ...least(), Städte: 1 })]) {
    inLatin1(content)
    assert.throws(() => loadConfig(path, {}), /schedd\.yaml: line \d+: it is not UTF-8.*iconv/)
  }
  writeFileSync(path, Buffer.from(`\uFEFF# all\n${text}`, 'utf16le').subarray(0, -1))
  assert.throws(
    () => loadConfig(path, {}),
    /line \d+: it is not .*UTF-16/,
    'half of a letter is missing',
  )
  inLatin1(`# Zürich\r${stringify(least()).replaceAll('\n', ' # für alle\r')}`)
  assert.equal(loadConfig(path, {}).node.id, 1, 'nobody needs the letters of a comment')
  inLatin1('# Zürich\nnode: [1, 2')
  assert.throws(() => loadConfig(path, {}), /^(?!.*UTF-8)/s, 'the comment is not what is wrong')
  writeFileSync(path, 'node: [1, 2')
  assert.throws(() => loadConfig(path, {}), ConfigError)
  writeFileSync(path, '')
  assert.throws(() => loadConfig(path, {}), /\(top level\)/)
  writeFileSync(path, JSON.stringify(least()))
  assert.equal(loadConfig(path, {}).node.id, 1, 'JSON is YAML')
})

test("a shared file supplies the settings that a node's file lacks, but not its identity", (t) => {
  const folder = temporaryDirectory(t)
  const load = (name: string, settings: object): NodeConfig => {
    writeFileSync(join(folder, name), stringify(settings))
    return loadConfig(join(folder, name), {})
  }
  const first = { ...least()['node'], mayFoundCluster: false, countOnMachine: 2 }
  load('a.yaml', { ...least(), node: first, webhook: { concurrency: 77, batchSize: 5 } })
  const node = { id: 2, dataDirectory: '/b', sharedFile: 'a.yaml' }
  const own = { node, cluster: { nodes: [nodeAt(2)] }, webhook: { batchSize: 9 } }
  assert.partialDeepStrictEqual(load('b.yaml', own), {
    node: { ...node, mayFoundCluster: true, countOnMachine: 2 },
    cluster: { name: 'tests' },
    webhook: { concurrency: 77, batchSize: 9 },
  })
  const share = (sharedFile: string) => () => load('c.yaml', { node: { ...node, sharedFile } })
  assert.throws(share('b.yaml'), /must name a file with settings of its own/)
  assert.throws(share('none.yaml'), /none.yaml: can not be read/)
})
