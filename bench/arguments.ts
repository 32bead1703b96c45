// The command line of the benchmarks.

import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { setupTools } from '#engine'
import { type Release, recordedVersions } from '../test-cluster/released/released-program.ts'
import { countScenarios } from './counts/scenarios.ts'
import { scenes } from './everyday/scenes.ts'
import { countHealthy, type Customers } from './realistic/customers.ts'
import type { ScenarioOptions } from './scenario.ts'
import { syncDelayMs } from './slow-fsync.ts'

/** A folder with schedd's sources and installed packages. It serves to measure one change. */
export interface Checkout {
  /** The name under which the report lists it. */
  readonly version: string
  readonly folder: string
}

export interface BenchArguments
  extends Pick<ScenarioOptions, 'stored' | 'disk' | 'bulk' | 'sampling'> {
  readonly names: readonly string[]
  readonly nodes: number
  /** The setting `node.memory` of every node, in both versions of a comparison. */
  readonly nodeMemory: string | undefined
  readonly tasks: number | undefined
  readonly rate: number | undefined
  readonly pending: number | undefined
  readonly minutes: number | undefined
  readonly producers: number | undefined
  /** This is set for the realistic load. */
  readonly customers: Customers | undefined
  readonly slowFsync: boolean
  readonly repeat: number
  readonly archive: boolean
  /**
   * Whether each repetition is a pair of runs, with and without continuous backup (the archive).
   */
  readonly paired: boolean
  readonly json: string | undefined
  readonly profile: string | undefined
  readonly directory: string
  /**
   * The ids of the systems (peers) to compare with, such as BullMQ. It is empty if there is no
   * comparison.
   */
  readonly peers: readonly string[]
  readonly cold: boolean
  readonly smoke: boolean
  readonly kill: boolean
  /** Another version of schedd to run at the same time, for comparison. */
  readonly against: Release | Checkout | undefined
  /** Whether the two versions take turns, instead of running at the same time. */
  readonly inTurn: boolean
  /** Whether sides that take turns begin in the reverse order. */
  readonly reverse: boolean
  /** Extra Node.js command-line arguments for the cluster's nodes. */
  readonly nodeArguments: readonly string[]
}

export const peerIds = [
  'schedd-1',
  'bullmq-always',
  'bullmq-everysec',
  'bullmq-replicas',
  'graphile-worker',
] as const

const sceneNames = scenes.map(({ name }) => name)

const comparableWithVersions = [
  'midnight',
  'burst',
  'ingest',
  'cold-hosts',
  'limited-keys',
  'steady',
  'sustained',
  'aged-midnight',
  'aged-start',
  'aged-backlog',
  'aged-campaign',
  'interfaces',
  'everyday',
  ...sceneNames,
  ...countScenarios.map(({ name }) => name),
]

const ownersOfFlags = new Map<'cold' | 'kill' | 'bulk', readonly string[]>([
  ['cold', ['midnight']],
  ['kill', ['midnight', 'aged-midnight']],
  ['bulk', ['aged-midnight']],
])

export const usage = `npm run bench -- [name…] [options]
npm run bench -- everyday [scene…] [options]

"everyday" compares one and three nodes with BullMQ, Celery and Graphile Worker. Each of its scenes
is also a name: ${sceneNames.join(', ')}

  --nodes 3|1        nodes of the cluster (default 3); "everyday" ignores it, so name only a scene
  --memory AMOUNT    node.memory of each node, such as 1GiB; with --against, in both versions
  --tasks N          instead of what the scenario says
  --realistic        midnight, steady, sustained, cold-hosts, count-peak: with TLS and HTTPS hosts
    --hosts N              their number (default 3,000), of which 2 % are slow, failing or dead
    --dead N               how many of their names get no answer
    --shared N             how many of them share ten addresses
    --hosts-only           plain tasks go evenly to hosts that answer at once, unless --dead
    --client-certificates  the hosts require one
    --close-connections    the hosts close each connection after one request
  --rate N           sustained: tasks a second (default 3,333)
                     steady: the first rate to try (default 500)
  --pending N        sustained: tasks that stay pending (default 1,000,000)
  --minutes N        sustained: how long the load lasts (default 10); steady: each rate (default 2)
  --producers N      sustained: N producers, each of which waits for its batch
  --slow-fsync       every sync of every server takes ${syncDelayMs} ms longer; needs a C compiler
  --repeat N         repetitions, each on a fresh cluster (default 1; with peers 2: forth and back)
  --peers            beside BullMQ and Graphile Worker, in the scenarios that they can run
  --peer ID          only beside this one, repeatable: ${peerIds.join(', ')}
  --against VERSION  runs this earlier version, or the checkout in this folder, at the same time,
                     and prints the ratios; for ${comparableWithVersions.join(', ')}
  --in-turn          with --against: the versions take turns, so each has the machine to itself
  --reverse          sides that take turns begin in the reverse order
  --cold             midnight: the nodes have delivered nothing since they started
  --kill             midnight: kills a node when half of the tasks have arrived; a lone one restarts
  --stored N         aged-…: the tasks in the store
  --disk KIND        aged-…: warm (default), cold, or cloud, which imitates a cloud's disk
  --bulk             aged-midnight: beside a bulk deletion
  --sample OBJECTS   count-…: lists the functions whose objects are "allocated", or "surviving"
  --smoke            skips warm-ups and most waits, to check that a scenario works
  --archive          with continuous, encrypted backup to a local S3 server
  --paired           with --archive: alternates with runs without it, and prints the ratios
  --json FILE        writes everything that was measured
  --profile DIR      nodes write CPU profiles into DIR; a summary is printed
  --node-argument A  for the nodes' JavaScript engine, e.g. --max-semi-space-size=64; repeatable
  --directory DIR    where the data lies (default: the temporary directory)
`

/** The error for an invalid command line. */
export class UsageError extends Error {}

/** Parses the command line, and throws a {@link UsageError} if it is invalid. */
export function parseArguments(args: readonly string[]): BenchArguments {
  const { values, positionals } = parseOptions(args)
  const nodes = parsePositiveInteger('--nodes', values.nodes)
  if (nodes !== 1 && nodes < 3) throw new UsageError('--nodes: must be 1, or 3 and more')
  const unknown = values.peer.filter((id) => !peerIds.some((known) => known === id))
  if (unknown.length > 0) {
    throw new UsageError(
      `--peer: there is no ${unknown.join(', ')}; there are ${peerIds.join(', ')}`,
    )
  }
  if (values.paired && !values.archive) throw new UsageError('--paired: goes with --archive')
  const peers = values.peers ? peerIds : values.peer
  const names = positionals.map((name) => (name === 'herd' ? 'burst' : name)) // released name
  for (const [flag, owners] of ownersOfFlags) {
    if (values[flag] && !owners.includes(names.join())) {
      throw new UsageError(`--${flag}: is for "${owners.join('" or "')}" alone`)
    }
  }
  if (values.kill && peers.length > 0) throw new UsageError('--kill: cannot be combined with peers')
  const disk = (['warm', 'cold', 'cloud'] as const).find((kind) => kind === values.disk)
  if (disk === undefined) throw new UsageError('--disk: must be warm, cold or cloud')
  const sampling = (['none', 'allocated', 'surviving'] as const).find(
    (one) => one === values.sample,
  )
  if (sampling === undefined) throw new UsageError('--sample: must be allocated or surviving')
  const isAged = names.some((name) => name.startsWith('aged-'))
  if (isAged && nodes > 3) throw new UsageError('--nodes: an aged store needs 1 or 3')
  if (values.against !== undefined && peers.length > 0 && !values['in-turn']) {
    throw new UsageError('--against: beside peers, it also needs --in-turn')
  }
  if (values['in-turn'] && values.against === undefined) {
    throw new UsageError('--in-turn: goes with --against')
  }
  const isScene = (name: string): boolean => sceneNames.includes(name)
  if (names.includes('everyday')) {
    if (!names.every((name) => name === 'everyday' || isScene(name))) {
      throw new UsageError(`everyday: its scenes are ${sceneNames.join(', ')}`)
    }
    if (peers.length > 0 || values.paired || values.profile !== undefined) {
      throw new UsageError(
        'everyday: has its own peers; for --profile or --paired, name only a scene',
      )
    }
  }
  const runsAlone = isAged || values.realistic || names.includes('steady') || names.some(isScene)
  if (values.against !== undefined && !values['in-turn'] && runsAlone) {
    throw new UsageError('--against: this load needs the machine to itself, so add --in-turn')
  }
  const parseCount = (
    name: 'tasks' | 'rate' | 'pending' | 'minutes' | 'producers' | 'stored',
  ): number | undefined => {
    const text = values[name]
    return text === undefined ? undefined : parsePositiveInteger(`--${name}`, text)
  }
  const against = values.against === undefined ? undefined : findVersion(values.against, names)
  if (values.memory !== undefined) checkMemory(values.memory, against, isAged)
  return {
    peers,
    customers: parseCustomers(values, names),
    inTurn: values['in-turn'],
    reverse: values.reverse,
    cold: values.cold,
    smoke: values.smoke,
    kill: values.kill,
    bulk: values.bulk,
    disk,
    sampling,
    stored: parseCount('stored'),
    against,
    names,
    nodes,
    nodeMemory: values.memory,
    tasks: parseCount('tasks'),
    rate: parseCount('rate'),
    pending: parseCount('pending'),
    minutes: parseCount('minutes'),
    producers: parseCount('producers'),
    slowFsync: values['slow-fsync'],
    repeat: parsePositiveInteger('--repeat', values.repeat ?? (peers.length > 0 ? '2' : '1')),
    archive: values.archive,
    paired: values.paired,
    json: values.json,
    profile: values.profile,
    directory: values.directory,
    nodeArguments: values['node-argument'],
  }
}

function checkMemory(amount: string, against: BenchArguments['against'], isAged: boolean): void {
  const fault = setupTools.findMemoryFault(amount)
  if (fault !== undefined) throw new UsageError(`--memory: ${fault.cause}; ${fault.fix}`)
  if (isAged) throw new UsageError('--memory: the nodes of an aged store have a fixed heap')
  if (against === undefined || 'folder' in against) return
  if (against.version.localeCompare('0.11.0', 'en', { numeric: true }) < 0) {
    throw new UsageError(`--memory: version ${against.version} has no node.memory`)
  }
}

function parseCustomers(
  values: ReturnType<typeof parseOptions>['values'],
  names: readonly string[],
): Customers | undefined {
  if (values.realistic !== true) {
    const own = [
      'hosts',
      'dead',
      'shared',
      'hosts-only',
      'client-certificates',
      'close-connections',
    ]
    const given = own.find((option) => option in values)
    if (given !== undefined) throw new UsageError(`--${given}: goes with --realistic`)
    return undefined
  }
  if (
    names.length === 0 ||
    names.some((name) => !/^(midnight|steady|sustained|cold-hosts|count-peak)$/.test(name))
  ) {
    throw new UsageError('--realistic: name midnight, steady, sustained, cold-hosts or count-peak')
  }
  if (values.peers || values.peer.some((id) => !/^(bullmq|schedd)-/.test(id))) {
    throw new UsageError('--realistic: of the peers, only BullMQ runs it; try --peer bullmq-always')
  }
  const hostCount = parsePositiveInteger('--hosts', values.hosts ?? '3000')
  const hostsOnly = values['hosts-only'] === true
  const each = hostsOnly ? 0 : Math.round((0.02 * hostCount) / 3)
  const dead = values.dead === undefined ? each : parsePositiveInteger('--dead', values.dead)
  const customers = {
    hostCount,
    sickCounts: { slow: each, failing: each, dead },
    sharedCount: values.shared === undefined ? 0 : parsePositiveInteger('--shared', values.shared),
    hostsOnly,
    clientCertificates: values['client-certificates'] === true,
    closeConnections: values['close-connections'] === true,
  }
  if (2 * countHealthy(customers) >= hostCount) return customers
  throw new UsageError('--dead: at least half of the hosts must be healthy')
}

function parseOptions(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      allowNegative: true,
      options: {
        nodes: { type: 'string', default: '3' },
        memory: { type: 'string' },
        tasks: { type: 'string' },
        realistic: { type: 'boolean' },
        hosts: { type: 'string' },
        dead: { type: 'string' },
        shared: { type: 'string' },
        'hosts-only': { type: 'boolean' },
        'client-certificates': { type: 'boolean' },
        'close-connections': { type: 'boolean' },
        rate: { type: 'string' },
        pending: { type: 'string' },
        minutes: { type: 'string' },
        producers: { type: 'string' },
        'slow-fsync': { type: 'boolean', default: false },
        repeat: { type: 'string' },
        peers: { type: 'boolean', default: false },
        peer: { type: 'string', multiple: true, default: [] },
        against: { type: 'string' },
        'in-turn': { type: 'boolean', default: false },
        reverse: { type: 'boolean', default: false },
        cold: { type: 'boolean', default: false },
        smoke: { type: 'boolean', default: false },
        stored: { type: 'string' },
        disk: { type: 'string', default: 'warm' },
        sample: { type: 'string', default: 'none' },
        bulk: { type: 'boolean', default: false },
        kill: { type: 'boolean', default: false },
        archive: { type: 'boolean', default: false },
        paired: { type: 'boolean', default: false },
        json: { type: 'string' },
        profile: { type: 'string' },
        'node-argument': { type: 'string', multiple: true, default: [] },
        directory: { type: 'string', default: tmpdir() },
      },
    })
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error))
  }
}

function findVersion(version: string, names: readonly string[]): Release | Checkout {
  if (names.length === 0 || names.some((name) => !comparableWithVersions.includes(name))) {
    throw new UsageError(`--against: name one or more of ${comparableWithVersions.join(', ')}`)
  }
  const release = recordedVersions.find((each) => each.version === version)
  if (release !== undefined) return release
  if (existsSync(join(version, 'cli', 'main.ts'))) return { version, folder: resolve(version) }
  const known = recordedVersions.map((each) => each.version).join(', ')
  throw new UsageError(
    `--against: there is no recorded version ${version}; there are ${known}, or name a checkout`,
  )
}

function parsePositiveInteger(name: string, text: string): number {
  const number = Number(text)
  if (!Number.isInteger(number) || number < 1) {
    throw new UsageError(`${name}: must be a whole number of at least 1, not "${text}"`)
  }
  return number
}
