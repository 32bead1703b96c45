// Runs the attempt tests (the rows of table.ts) through the workers of our client libraries. Each
// library is controlled through its driver program from the conformance suite.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import type { TestContext } from 'node:test'
import {
  type DriverOptions,
  DriverProcess,
} from '#test-cluster/interfaces/conformance/driver-process'
import { waitMsMax } from '#test-cluster/interfaces/conformance/event-log'
import type { Commands, Op } from '#test-cluster/interfaces/conformance/protocol'
import {
  buildGoDriver,
  findPythonDriver,
  typescriptDriver,
} from '#test-cluster/interfaces/clients/drivers'
import type { Path, RowContext, Run } from './path.ts'

export const nodePath = (t: TestContext): Path => libraryPath(t, 'Node', typescriptDriver)

/** Returns undefined if Python is missing. The test is then skipped and has to return. */
export async function pythonPaths(t: TestContext): Promise<Path[] | undefined> {
  const blocking = await findPythonDriver(t, 'blocking')
  const asyncio = await findPythonDriver(t, 'asyncio')
  if (blocking === undefined || asyncio === undefined) return undefined
  return [libraryPath(t, 'blocking', blocking), libraryPath(t, 'asyncio', asyncio)]
}

/** Returns undefined if Go is missing. The test is then skipped and has to return. */
export async function goPath(t: TestContext): Promise<Path | undefined> {
  const driver = await buildGoDriver(t)
  return driver && libraryPath(t, 'Go', driver)
}

function libraryPath(t: TestContext, name: string, options: DriverOptions): Path {
  const newDriver = (): DriverProcess => {
    const driver = new DriverProcess(options)
    t.after(() => driver.kill())
    return driver
  }
  const shared = newDriver()
  return {
    name,
    kind: 'library',
    async open(place) {
      let worker: DrivenWorker | undefined
      return {
        address: { worker: { handler: 'job' } },
        async start() {
          worker = new DrivenWorker(place.needs.isKilled ? newDriver() : shared, place)
          await worker.start()
        },
        stop: async () => await worker?.sendOrFail('stopWorker', { deadlineMs: 1 }),
        kill: () => worker?.driver.kill(),
        close: () =>
          place.needs.isKilled ? worker?.driver.kill() : worker?.sendOrFail('close', {}),
      }
    },
  }
}

class DrivenWorker {
  readonly driver: DriverProcess
  private readonly place: RowContext
  private readonly session = randomUUID()

  constructor(driver: DriverProcess, place: RowContext) {
    this.driver = driver
    this.place = place
  }

  async start(): Promise<void> {
    const { node, queue, needs } = this.place
    this.listen()
    await this.sendOrFail('connect', {
      grpc: [node.client],
      rest: [`http://${node.admin}`],
      namespace: 'default',
      apiKey: 'the-node-asks-for-none',
      deadlineMs: waitMsMax,
      attemptTimeoutMs: 20_000,
    })
    const { concurrency, leaseTtlMs } = needs
    await this.sendOrFail('startWorker', { concurrency, leaseTtlMs, queue })
  }

  async sendOrFail<O extends Op>(op: O, fields: Commands[O]): Promise<void> {
    const { error } = await this.driver.send({ op, session: this.session, ...fields }).reply
    assert.equal(error, undefined, `${op} failed: ${JSON.stringify(error)}`)
  }

  private listen(): void {
    const { seen } = this.place
    const runs = new Map<number, Run>()
    this.driver.events.onEach(({ session, event, run: number, ...about }) => {
      if (session !== this.session) return
      const run: Run = runs.get(number) ?? {
        taskId: about.taskId ?? '',
        attempt: about.attempt ?? 0,
        isLast: about.lastAttempt,
        finish: (outcome) => this.sendOrFail('finish', { run: number, outcome }),
      }
      runs.set(number, run)
      if (event === 'started') seen.runs.add(run)
      else if (event === 'aborted') seen.stops.add({ run, cause: about.cause })
      else seen.logLines.add(about.text ?? '')
    })
  }
}
