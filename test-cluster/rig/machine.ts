// Machines for tests of `schedd init`, `join` and `restore`, which run those commands as an
// operator would.

import { execFile } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { NodeProcess } from '#cli/local-cluster'
import { loadConfig, setupTools } from '#engine'
import { SchedulerClient } from '#sdk'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { eventually } from './cluster-fixture.ts'
import { keepLogsOnFailure } from './node-logs.ts'
import { freePortRange } from './port-range.ts'
import { runSchedctl } from './reused-schedctl.ts'

const checkout = join(import.meta.dirname, '..', '..')
/** A whole block of free ports, so that those of two nodes lie ten apart. */
const portCount = 31

/**
 * A folder that stands for a machine, with its own /etc/schedd, data and schedctl context.
 * `firstProgram` is the source folder of the version that is installed on it. Its commands and
 * nodes get the environment `variables`.
 */
export async function machineFor(
  t: TestContext | { after(cleanUp: () => Promise<void>): void },
  name: string,
  firstProgram = checkout,
  variables: Readonly<Record<string, string>> = {},
) {
  let program = firstProgram
  const root = fs.mkdtempSync(join(tmpdir(), `schedd-join-${name}-`))
  const [etc, data] = [join(root, 'etc'), join(root, 'data')]
  const [port = 0] = await freePortRange(portCount)
  const processes: NodeProcess[] = []
  // The script that records a release's data is no test.
  if ('diagnostic' in t) keepLogsOnFailure(t, processes)
  t.after(async () => {
    await Promise.all(processes.map((each) => each.kill()))
    fs.rmSync(root, { recursive: true })
  })
  const env = { PATH: process.env['PATH'], XDG_CONFIG_HOME: root, ...compileCache, ...variables }
  const run = async (line: string): Promise<string> => {
    const [main, args] = [join(program, 'cli', 'main.ts'), line.split(' ')]
    if (program !== checkout)
      return (await promisify(execFile)(process.execPath, [main, ...args], { env })).stdout
    const ran = await runSchedctl(t, args, env)
    if (ran.code !== 0)
      throw Object.assign(new Error(`Command failed: ${line}\n${ran.stderr}`), ran)
    return ran.stdout
  }
  const own = `--host ${name} --port ${port} --directory ${etc} --data-directory ${data}`
  return {
    root,
    etc,
    data,
    run,
    processes,
    /** Later commands and starts use this version. */
    install: (other = checkout): void => void (program = other),
    kill: () => Promise.all(processes.map((each) => each.kill())),
    setUp: (line: string) => run(`${line} ${own}`),
    token: async (more = '1h') =>
      (await run(`join-token --directory ${etc} --expires-in ${more}`)).trim(),
    files: () =>
      fs.readdirSync(etc).map((file) => [file, fs.readFileSync(join(etc, file), 'utf8')]),
    start(file = 'schedd.yaml'): NodeProcess {
      const config = setupTools.readConfigFile(join(etc, file)) as { node: { id: number } }
      // The node runs from a copy, which has the shared settings already.
      Reflect.deleteProperty(config.node, 'sharedFile')
      const node = new NodeProcess({
        id: config.node.id,
        directory: join(root, file),
        config,
        program: () => program,
        env: { ...compileCache, ...variables },
      })
      processes.push(node)
      node.start()
      return node
    },
  }
}

export type Machine = Awaited<ReturnType<typeof machineFor>>

/** Connects with the machine's root key. Calls wait long enough for a restart. */
export function connectTo({ etc }: Pick<Machine, 'etc'>, attemptsMax = Infinity): SchedulerClient {
  const read = (name: string): string => fs.readFileSync(join(etc, name), 'utf8').trim()
  const { nodes } = loadConfig(join(etc, 'schedd.yaml'), {}).cluster
  const security = { apiKey: read('root.key'), tls: { authority: read('authority.pem') } }
  const endpoints = nodes.map(({ client }) => client)
  return new SchedulerClient({
    endpoints,
    deadlineMs: 600_000,
    retry: { attemptsMax },
    ...security,
  })
}

/** Waits until the cluster is healthy, and its nodes' numbers of replicas match. */
export async function untilPlaced(machine: Machine, replicaCounts: RegExp): Promise<void> {
  await machine.run('cluster health --wait 3m')
  const ask = async (): Promise<true | string> => {
    const { nodes } = JSON.parse(await machine.run('cluster status -o json')) as {
      nodes: { replicaCount?: number }[]
    }
    const counts = nodes.map(({ replicaCount = 0 }) => replicaCount).join()
    return replicaCounts.test(counts) || counts
  }
  await eventually('the placement', ask, { timeoutMs: 120_000, everyMs: 1_000 })
}

export const findJoinTokens = (printed: string): string[] =>
  printed.match(/schedd-join-[\w-]{80,}/g) ?? []
