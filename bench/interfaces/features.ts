// The features that growth.ts times, in the order in which they run. Node's client comes first,
// because it creates the tasks and schedules that all the others read.

import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findLatestGo } from '#test-cluster/rig/servers/go'
import { installed } from '#test-cluster/rig/servers/installed'
import type { Lab } from '../lab.ts'

export interface Input {
  /** It has `count` tasks and as many schedules. */
  readonly namespace: string
  /** The other interfaces create their items here, so that all lists have the same length. */
  readonly spareNamespace: string
  readonly count: number
}

export interface Feature {
  readonly name: string
  /** Resolves with the number of items that it has handled, if that should be `count`. */
  readonly use: (input: Input) => Promise<number | undefined>
}

type Uses = Readonly<Record<string, Feature['use']>>

const root = join(import.meta.dirname, '../..')
/** Nothing runs during the benchmark, but the forecast has to count the tasks. */
const delaySeconds = 6 * 3_600
const cron = '0 3 29 2 *'
const itemsPerCall = 1_000
const clientFeatures = ['create tasks', 'create schedules', 'list tasks', 'list schedules']

/** Builds the Go program into `folder`, which also takes the files for schedctl. */
export async function prepareFeatures(lab: Lab, folder: string): Promise<Feature[]> {
  const url = `http://${lab.cluster.nodes[0]?.admin}`
  const python = await installed('python3', { versionMin: '3.15' })
  const goBinary = join(folder, 'calls')
  const GOROOT = await findLatestGo()
  const goSource = join(import.meta.dirname, 'calls.go')
  await run([join(GOROOT, 'bin/go'), 'build', '-o', goBinary, goSource], {
    cwd: join(root, 'clients/go'),
    env: { GOROOT },
  })
  const byInterface = {
    Node: listNodeUses(lab),
    Python: listProgramUses(url, [python, '-B', join(import.meta.dirname, 'calls.py')]),
    Go: listProgramUses(url, [goBinary]),
    REST: listRestUses(url),
    dashboard: listDashboardUses(url),
    schedctl: listSchedctlUses(lab, folder),
  }
  return Object.entries(byInterface).flatMap(([through, uses]) =>
    Object.entries(uses).map(([feature, use]) => ({ name: `${through}: ${feature}`, use })),
  )
}

function listNodeUses(lab: Lab): Uses {
  const { client } = lab
  const countCreated = (results: readonly { readonly error?: unknown }[]): number =>
    results.filter(({ error }) => error === undefined).length
  const task = { worker: { handler: 'nobody' }, delayMs: 1_000 * delaySeconds }
  const schedule = { cron, task: { worker: { handler: 'nobody' } } }
  return {
    'create tasks': ({ namespace, count }) =>
      lab.newClient({ namespace }).batchCreateTasks(repeat(task, count)).then(countCreated),
    'create schedules': ({ namespace, count }) =>
      lab
        .newClient({ namespace })
        .schedules.batchCreate(repeat(schedule, count))
        .then(countCreated),
    'list tasks': async ({ namespace }) =>
      (await Array.fromAsync(client.tasks({ namespace }))).length,
    'list schedules': async ({ namespace }) =>
      (await Array.fromAsync(client.schedules.all({ namespace }))).length,
  }
}

/** calls.py and calls.go take the same arguments, and print how many items they have handled. */
function listProgramUses(url: string, command: readonly string[]): Uses {
  const env = { PYTHONPATH: join(root, 'clients/python/src') }
  const useOf = (feature: string) => async (input: Input) => {
    const namespace = feature.startsWith('create') ? input.spareNamespace : input.namespace
    return Number(await run([...command, url, namespace, feature, `${input.count}`], { env }))
  }
  return Object.fromEntries(clientFeatures.map((feature) => [feature, useOf(feature)]))
}

function listRestUses(url: string): Uses {
  const task = { target: { worker: { handler: 'nobody' } }, delay: `${delaySeconds}s` }
  const listAll = (field: string) => async (input: Input) => {
    let [count, pageToken] = [0, '']
    do {
      const query = new URLSearchParams({ pageSize: `${itemsPerCall}`, pageToken })
      const page = await callRest(url, `${input.namespace}/${field}?${query.toString()}`)
      count += (page[field] as unknown[]).length
      pageToken = (page['nextPageToken'] as string | undefined) ?? ''
    } while (pageToken !== '')
    return count
  }
  return {
    async 'create tasks'({ spareNamespace, count }) {
      let createdCount = 0
      for (let left = count; left > 0; left -= itemsPerCall) {
        const body = { tasks: repeat(task, Math.min(left, itemsPerCall)) }
        const { results } = await callRest(url, `${spareNamespace}/tasks:batchCreate`, body)
        createdCount += (results as object[]).filter((result) => !('error' in result)).length
      }
      return createdCount
    },
    'list tasks': listAll('tasks'),
    'list schedules': listAll('schedules'),
  }
}

/** The dashboard reads one page of each list, and the counts above it. */
function listDashboardUses(url: string): Uses {
  const paths = {
    'newest tasks': 'tasks?orderBy=create_time+desc',
    'next tasks': 'tasks?orderBy=next_attempt_time',
    'count tasks': 'tasks:count',
    schedules: 'schedules?orderBy=failing_first',
    'next schedules': 'schedules?orderBy=next_run_time',
    'count schedules': 'schedules:count',
    queues: 'queues?view=VIEW_FULL',
    jobs: 'jobs',
    failures: 'tasks:countFailures',
    problems: 'problems',
  }
  const useOf = (path: string) => async (input: Input) =>
    void (await callRest(url, `${input.namespace}/${path}`))
  return Object.fromEntries(Object.entries(paths).map(([name, path]) => [name, useOf(path)]))
}

function listSchedctlUses({ cluster }: Lab, folder: string): Uses {
  const program = [process.execPath, join(root, 'cli/main.ts'), '-e', cluster.endpoints.join()]
  const schedctl = (namespace: string, words: string, ...more: string[]): Promise<string> =>
    run([...program, '-n', namespace, ...words.split(' '), ...more])
  const countLines = (words: string, pattern: RegExp) => async (input: Input) =>
    (await schedctl(input.namespace, words)).match(pattern)?.length ?? 0
  return {
    async 'task create --file'({ spareNamespace, count }) {
      const file = join(folder, 'tasks.csv')
      const rows = Array.from({ length: count }, (_, number) => `row-${number},${delaySeconds}s\n`)
      writeFileSync(file, `id,in\n${rows.join('')}`)
      return parseInt(await schedctl(spareNamespace, 'task create --worker nobody --file', file))
    },
    'task list': countLines('task list --limit 0', /\bPENDING\b/g),
    'schedule list': countLines('schedule list --limit 0', /\bACTIVE\b/g),
    export: countLines('export', /\bscheduleId:/g),
    'task cancel': async ({ namespace }) =>
      void (await schedctl(namespace, 'task cancel --queue default --wait')),
  }
}

const repeat = <Item>(item: Item, count: number): Item[] => Array<Item>(count).fill(item)

async function callRest(url: string, path: string, body?: object) {
  const headers = { 'content-type': 'application/json' }
  const post = body && { method: 'POST', headers, body: JSON.stringify(body) }
  const response = await fetch(`${url}/v1/namespaces/${path}`, post)
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
  return (await response.json()) as Readonly<Record<string, unknown>>
}

async function run(
  [program = '', ...args]: readonly string[],
  { cwd = root, env = {} }: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  const options = { cwd, env: { ...process.env, ...env }, maxBuffer: Infinity }
  return (await promisify(execFile)(program, args, options)).stdout
}
