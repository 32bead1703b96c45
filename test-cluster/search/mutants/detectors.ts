// Chooses the detectors for a mutant (a deliberate bug), cheapest first, and builds their command
// lines. A detector is a test, a simulation run or a model-checker run that may notice the bug.

import { existsSync, globSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

export const root: string = join(import.meta.dirname, '../../..')

export interface Detector {
  /** A test file, `simulation` (of whole clusters) or `exploration` (of Raft's states). */
  readonly whole: string
  /** Restricts the detector to one test, one seed (`seed 7`) or one scope. */
  readonly part?: string | undefined
}

/**
 * How widely to search. Each level includes the previous ones.
 * - `record` tries the detector that noticed the mutant last time, and then its whole file.
 * - `folder` adds the tests in the mutant's folder.
 * - `quick` adds everything that runs in one process.
 * - `far` adds the tests with real node processes.
 */
export const reaches = ['record', 'folder', 'quick', 'far'] as const
export type Reach = (typeof reaches)[number]

/**
 * The number of seeds to search when the recorded seed no longer finds the bug. Any change to the
 * simulation's plans changes what a seed does.
 */
const seedCount = 120

/** Paths of mutated files, and the test files to try for them, in this order. */
const order: readonly { readonly of: RegExp; readonly tests: readonly string[] }[] = [
  {
    of: /^raft\/core\//,
    tests: [
      'raft/core/scenario.test.ts',
      'raft/core/!(simulation).test.ts',
      'raft/core/simulation.test.ts',
    ],
  },
  { of: /^raft\/host\//, tests: ['raft/host/*.test.ts', 'engine/shard/*.test.ts'] },
  {
    of: /^storage\/wal\//,
    tests: ['storage/wal/wal-*.test.ts', 'storage/wal/log-crashes.test.ts', 'storage/**/*.test.ts'],
  },
  { of: /^storage\//, tests: ['storage/**/!(log-)*.test.ts', 'storage/**/*.test.ts'] },
  {
    of: /^engine\/machine\//,
    tests: [
      'engine/machine/scenarios.test.ts',
      'engine/machine/**/!(replicas).test.ts',
      'engine/machine/replicas.test.ts',
      'engine/shard/*.test.ts',
      'engine/{leader,api,gateway,operations}/**/*.test.ts',
    ],
  },
]

/**
 * These tests of the surrounding layers are tried for every file, after those of its own folder.
 */
const later: readonly string[] = [
  'engine/shard/*.test.ts',
  'engine/dispatch/**/*.test.ts',
  'engine/leader/**/*.test.ts',
  'engine/{node,shard,delivery,catalog,cluster}/**/*.test.ts',
  'engine/{api,gateway,operations,background,server}/**/*.test.ts',
  'bench/counting/*.test.ts',
]

const scopes = ['members', 'terms', 'entries', 'crash', 'real flow', 'writes in flight', 'pre-vote']

/** Tests with real processes are the last resort, but some bugs show up nowhere else. */
const clusterTests: readonly string[] = [
  'test-cluster/operations/faults/leaders.cluster.ts',
  'test-cluster/operations/faults/failover.cluster.ts',
  'test-cluster/operations/{faults,membership}/*.cluster.ts',
  'test-cluster/features/{delivery,tasks,queues,schedules}/*.cluster.ts',
]

/** Returns the detectors in the order to try. `known` names the one recorded in noticed-by.json. */
export function detectorsFor(file: string, reach: Reach, known?: string): readonly Detector[] {
  const own = order.filter(({ of }) => of.test(file)).flatMap(({ tests }) => tests)
  const related = testFiles([...own, `${dirname(file)}/*.test.ts`])
  const explorations = scopes.map((part) => ({ whole: 'exploration', part }))
  const steps: readonly (readonly Detector[])[] = [
    known !== undefined && isKnown(known) ? withUnrestrictedFallback(parseDetectorName(known)) : [],
    related.filter(({ whole }) => folderOf(whole) === folderOf(file)),
    [
      ...related,
      ...(file.startsWith('raft/core/') ? explorations : []),
      ...testFiles(later),
      { whole: 'simulation' },
    ],
    testFiles(clusterTests),
  ]
  const all = steps.slice(0, reaches.indexOf(reach) + 1).flat()
  return [...new Map(all.map((detector) => [formatDetectorName(detector), detector])).values()]
}

/** Some folders are mostly tested as a whole, so their subfolders count as one folder. */
function folderOf(path: string): string {
  return /^(engine\/machine|storage)\//.exec(path)?.[1] ?? dirname(path)
}

export function formatDetectorName({ whole, part }: Detector): string {
  return part === undefined ? whole : `${whole}: ${part}`
}

export function isKnown(name: string): boolean {
  const { whole } = parseDetectorName(name)
  return whole === 'simulation' || whole === 'exploration' || existsSync(resolve(root, whole))
}

/** Builds the Node.js arguments that run a detector from the project's root. */
export function buildNodeArguments(
  { whole, part }: Detector,
  testMsMax: number,
): readonly string[] {
  if (whole === 'exploration') return ['test-cluster/search/explore/main.ts', part ?? '--share']
  if (whole === 'simulation') {
    const all = Array.from({ length: seedCount }, (_, at) => String(at + 1))
    return ['test-cluster/sim/main.ts', ...(part === undefined ? all : [part.replace('seed ', '')])]
  }
  const pattern = part?.replaceAll(/[$()*+./?[\\\]^{|}]/g, '\\$&')
  return [
    `--test-reporter=${new URL('./reporter.ts', import.meta.url).href}`,
    `--import=${new URL('./yield-between-tests.ts', import.meta.url).href}`,
    `--test-timeout=${Math.ceil(testMsMax)}`,
    ...(pattern === undefined ? [] : [`--test-name-pattern=^${pattern}$`]),
    whole,
  ]
}

function parseDetectorName(name: string): Detector {
  const at = name.indexOf(': ')
  return at < 0 ? { whole: name } : { whole: name.slice(0, at), part: name.slice(at + 2) }
}

function withUnrestrictedFallback(detector: Detector): readonly Detector[] {
  return [detector, { whole: detector.whole }]
}

function testFiles(patterns: readonly string[]): readonly Detector[] {
  const files = patterns.flatMap((pattern) => globSync(pattern, { cwd: root }).sort())
  return files.map((whole) => ({ whole }))
}
