// Which test files there are and in which order they run: unit tests side by side, then the cluster
// tests, which start real processes, one by one.
// `npm test` runs one cluster test for each promise, `npm run test:all` every one.
// Owns: the choice of files and the sum.  Does not: run a file (test-files.ts).

import { globSync } from 'node:fs'
import { matchesGlob } from 'node:path'
import { root, seconds } from './steps.ts'
import {
  count,
  type FileResult,
  hasPassed,
  type Phase,
  runPhase,
  seedLines,
  stopAll,
} from './test-files.ts'

const minute = 60_000
const seedLinesMax = 40

// The machine this is meant for has two cores; more at once only makes every file late.
const unitConcurrency = 2

/** Cluster tests of every `npm test`. Each of the others goes deeper into one of its subjects. */
const promises = [
  ['delivery', 'tasks are delivered on time, once'],
  ['failover', 'the death of each leader loses nothing'],
  ['power', 'nor does the death of all'],
  ['rejoin', 'nor a lost disk'],
  ['recover', 'a lost majority costs no more than itself'],
  ['rolling', 'nodes are restarted one by one under load'],
  ['schedules', 'every nominal time becomes one task'],
  ['workers', 'workers pull, over the death of nodes'],
  ['exactly-once', 'receivers apply each effect once'],
  ['brokers/conformance', 'messages reach real brokers'],
  ['misery', 'what a receiver does wrong is on record as what it was'],
  ['rest', 'without an SDK, too'],
  ['dashboard/five-questions', 'and by hand, in a browser, while nodes die'],
  ['dashboard/every-page', 'each page is accessible and fits each screen'],
  ['dashboard/frame', 'the keyboard, the search, forms and long tables work'],
  ['dashboard/keyboard', 'all works without a mouse, and so do saved views'],
  ['dashboard/failures', 'failed tasks are found, mended and retried'],
  ['dashboard/many-tasks', 'long lists add up, and bulk actions outlive a node'],
  ['dashboard/task-roles', 'task pages offer what the role allows'],
  ['dashboard/forecast', 'schedules are edited with their forecast in sight'],
  ['dashboard/queues', 'queues are managed without the CLI'],
  ['dashboard/settings', 'and so are settings'],
  ['dashboard/sign-in', 'people sign in by key or with a provider'],
  ['forecast', 'queues are as late as forecast'],
  ['package', 'a machine without npm runs it'],
  ['surface', 'what is said to be there is there'],
  ['released/backfill', 'tasks of an older release get the creation index'],
  ['released/opens', 'what each release stored opens whole'],
  ['backup', 'a lost cluster is made anew'],
  ['released/procedure', 'an upgrade and its rollback work as the manual says'],
  ['backup/locations', 'a viewer browses no other bucket'],
  ['backup/schedule', 'backups are made unattended, and restore'],
  ['monitoring/metrics', 'Prometheus accepts the metrics, rules and dashboards'],
  ['monitoring/counting', 'each task is counted once'],
  ['monitoring/alerts', 'each alert fires when its subject breaks'],
  ['notifications', 'people are told when it begins and when it is over'],
  ['tracing', "a task's trace is whole"],
  ['packages/chart', 'the Helm chart forms a cluster'],
  ['packages/npm', 'the npm packages install and work'],
  ['packages/frameworks', 'Hono and NestJS receive tasks'],
  ['manual/examples', 'the examples of the manual run'],
  ['manual/guides', 'and those of its guides'],
  ['method-examples', 'and those of the API reference'],
  ['discovery', 'tools find the API by OpenAPI and reflection'],
  ['testkit', 'a test cluster leaves the records that a real one does'],
  ['import', 'an imported crontab runs its commands'],
  ['clients/typescript', 'each client passes the conformance suite'],
  ['clients/python', 'so does Python, blocking and with asyncio'],
  ['clients/python-package', 'its package installs, is typed and passes its own tests'],
  ['clients/python-examples', 'its examples outlive a node'],
  ['clients/go', 'Go passes the suite too, and its own tests'],
  ['clients/go-guide', 'it installs from git, and its examples outlive a node'],
  ['chaos/chaos', 'many faults at once, judged by a checker'],
] as const

const promised = promises.map(([name]) => `test-cluster/${name}.cluster.ts`)

/** What `npm test` runs. */
export function usualPhases(): Phase[] {
  const missing = promised.filter((file) => !find('test-cluster/**/*.cluster.ts').includes(file))
  if (missing.length > 0)
    throw new Error(`test-phases.ts names what is not there: ${missing.join()}`)
  return allPhases().map((phase) => {
    const files = phase.files.filter((file) => !isCluster(file) || promised.includes(file))
    const left = phase.files.length - files.length
    const name = left === 0 ? phase.name : `${phase.name}; ${left} more with npm run test:all`
    return { ...phase, name, files }
  })
}

const isCluster = (file: string): boolean => file.endsWith('.cluster.ts')

export function allPhases(namePattern?: string): Phase[] {
  return [
    {
      name: 'unit tests',
      files: find('**/*.test.ts'),
      concurrency: unitConcurrency,
      testMsMax: minute,
      fileMsMax: 10 * minute,
      namePattern,
    },
    {
      name: 'cluster tests (real processes)',
      files: find('test-cluster/**/*.cluster.ts'),
      concurrency: 1,
      testMsMax: 3 * minute,
      fileMsMax: 5 * minute,
      namePattern,
    },
  ]
}

/** The phases with only the files that one of the patterns names: a part of the path, or a glob. */
export function selectFiles(phases: readonly Phase[], patterns: readonly string[]): Phase[] {
  const wanted = (file: string): boolean =>
    patterns.some((raw) => {
      const pattern = raw.replace(/^\.\//, '')
      return file.includes(pattern) || matchesGlob(file, pattern)
    })
  return phases.map((phase) => ({ ...phase, files: phase.files.filter(wanted) }))
}

/** Runs the phases until one fails; true if all pass and at least one test ran. */
export async function runPhases(phases: readonly Phase[]): Promise<boolean> {
  const startedAt = performance.now()
  const results: FileResult[] = []
  endTestsWithUs()
  for (const phase of phases) {
    if (phase.files.length === 0) continue
    console.log(`\n${phase.name}: ${phase.files.length} files`)
    results.push(...(await runPhase(phase)))
    if (!results.every(hasPassed)) break
  }
  printSum(results, performance.now() - startedAt)
  return results.every(hasPassed) && sum(results, 'pass') > 0
}

// Tests have process groups of their own, so the terminal's Ctrl-C does not reach them.
function endTestsWithUs(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      stopAll()
      process.kill(process.pid, signal)
    })
  }
}

function find(pattern: string): string[] {
  const outside = ['node_modules', 'dist', '.git']
  const exclude = (path: string): boolean => path.split('/').some((part) => outside.includes(part))
  return globSync(pattern, { cwd: root, exclude }).sort()
}

function printSum(results: readonly FileResult[], ms: number): void {
  const failing = results.filter((result) => !hasPassed(result))
  if (failing.length > 0) console.log(`\nfailed: ${failing.map((result) => result.file).join(' ')}`)
  for (const result of failing) {
    const seeds = seedLines(result)
    for (const seed of seeds.slice(0, seedLinesMax)) console.log(`seed: ${result.file}: ${seed}`)
  }
  if (sum(results, 'pass') + sum(results, 'fail') === 0) console.log('\nno test ran')
  const skipped = sum(results, 'skip')
  // As Node's own runner closes, for those who read its lines; then the same for people.
  const [passed, failed] = [sum(results, 'pass'), sum(results, 'fail')]
  console.log(`\n# tests ${passed + failed + skipped}\n# pass ${passed}\n# fail ${failed}`)
  console.log(`# skipped ${skipped}`)
  const rest = skipped === 0 ? '' : `, ${skipped} skipped`
  console.log(`\n${results.length} files in ${seconds(ms)}`)
  console.log(`tests: ${passed} passed, ${failed} failed${rest}`)
}

function sum(results: readonly FileResult[], kind: 'pass' | 'fail' | 'skip'): number {
  return results.reduce((total, result) => total + count(result, kind), 0)
}
