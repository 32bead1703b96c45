// Plays the load of a small application: many pending tasks, a steady stream of jobs, and halfway
// through a peak of jobs and webhooks, during which a full backup is made. Every task must start
// once, neither early nor much too late, and the server must end without a problem.

import { randomBytes } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { type TaskInput, Worker } from '#sdk'
import { startSlowReceiver } from '../../test-cluster/operations/soak/targets.ts'
import type { Work } from '../../test-cluster/operations/soak/traffic.ts'
import type { Server } from './server.ts'

const pendingCount = 100_000
const jobsPerSecond = 5
const peakCount = 10_000
const lateMsMax = 30_000
const batchSize = 500
/** The peak's tasks are created this long before they are due. */
const peakNoticeMs = 30_000
const dayMs = 86_400_000
const job = { worker: { handler: 'job' } } as const

/** Records when each task is due, and how often it has started. */
class Ledger {
  readonly faults: string[] = []
  readonly unstarted = new Map<string, number>()
  startedCount = 0
  latestMs = 0

  noteStart(id: string): void {
    const dueMs = this.unstarted.get(id)
    if (dueMs === undefined) return void this.faults.push(`${id} started twice, or was not due`)
    this.unstarted.delete(id)
    this.startedCount += 1
    const lateMs = Date.now() - dueMs
    this.latestMs = Math.max(this.latestMs, lateMs)
    if (lateMs < 0 || lateMs >= lateMsMax) this.faults.push(`${id} started after ${lateMs} ms`)
  }
}

/** The payload has about 600 bytes, which do not compress well. */
function buildTask(id: string, dueMs: number, target: Partial<TaskInput>): TaskInput {
  const payload = { id, ms: 0, filler: randomBytes(420).toString('base64') } satisfies Work
  return { taskId: id, at: new Date(dueMs), payload, ...target } as TaskInput
}

async function createAll({ client }: Server, count: number, build: (at: number) => TaskInput) {
  for (let from = 0; from < count; from += batchSize) {
    const batch = Array.from({ length: batchSize }, (_, at) => build(from + at))
    for (const { error } of await client.batchCreateTasks(batch)) if (error) throw error
  }
}

async function enqueueSteadily({ client }: Server, ledger: Ledger, durationMs: number) {
  const startMs = Date.now()
  const calls: Promise<unknown>[] = []
  for (let count = 0; count < (durationMs / 1_000) * jobsPerSecond; count += 1) {
    await setTimeout(Math.max(0, startMs + (1_000 * count) / jobsPerSecond - Date.now()))
    const [id, dueMs] = [`steady-${count}`, Date.now()]
    ledger.unstarted.set(id, dueMs)
    const noteFailure = (error: unknown) => ledger.faults.push(`${id}: ${String(error)}`)
    calls.push(client.createTask(buildTask(id, dueMs, job)).catch(noteFailure))
  }
  await Promise.all(calls)
}

async function playPeak(server: Server, ledger: Ledger, webhook: string, dueMs: number) {
  await setTimeout(Math.max(0, dueMs - peakNoticeMs - Date.now()))
  await createAll(server, peakCount, (at) => {
    ledger.unstarted.set(`peak-${at}`, dueMs)
    return buildTask(`peak-${at}`, dueMs, at % 2 === 0 ? job : { webhook })
  })
  await setTimeout(Math.max(0, dueMs - Date.now()))
  await server.run('backup create --wait')
}

/** Returns the faults that it has seen. */
export async function playLoad(
  server: Server,
  durationMs: number,
  report: (text: string) => void,
): Promise<string[]> {
  const { client } = server
  const ledger = new Ledger()
  using cleanUp = new DisposableStack()
  const webhook = await startSlowReceiver({ after: (close) => cleanUp.defer(close) }, ledger)
  await using worker = new Worker({
    client,
    concurrency: 20,
    handlers: { job: ({ payload }) => ledger.noteStart((payload as Work).id) },
  })
  await worker.start()

  const firstDueMs = Date.now() + durationMs + dayMs
  await createAll(server, pendingCount, (at) =>
    buildTask(`pending-${at}`, firstDueMs + at * 10_000, at % 2 === 0 ? job : { webhook }),
  )
  report(`${pendingCount} tasks are pending`)

  const [startMs, startCpuMs] = [Date.now(), server.readCpuMs()]
  const reportProgress = (): void => {
    const elapsedMs = Date.now() - startMs
    const percent = (100 * (server.readCpuMs() - startCpuMs)) / elapsedMs
    report(
      `${Math.round(elapsedMs / 1_000)} s: ${ledger.startedCount} started, at most ` +
        `${ledger.latestMs} ms late; ${percent.toFixed(0)} % of a core`,
    )
  }
  cleanUp.adopt(setInterval(reportProgress, 60_000), clearInterval)
  await Promise.all([
    enqueueSteadily(server, ledger, durationMs),
    playPeak(server, ledger, webhook, startMs + Math.max(peakNoticeMs, durationMs / 2)),
  ])
  const untilMs = Date.now() + lateMsMax
  while (ledger.unstarted.size > 0 && Date.now() < untilMs) await setTimeout(100)
  reportProgress()

  const faults = ledger.faults.slice(0, 10)
  if (ledger.unstarted.size > 0) faults.push(`${ledger.unstarted.size} tasks never started`)
  const { count } = await client.countTasks({ states: ['PENDING'] })
  if (count !== pendingCount) faults.push(`${count} tasks are pending, not ${pendingCount}`)
  await server.run('problems -A').catch(({ stdout }: { stdout: string }) => faults.push(stdout))
  return faults
}
