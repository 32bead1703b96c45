// The demo of `schedctl dev --demo`: a receiver, a worker, a broker if available, some tasks, a
// group, a schedule and a shop's jobs. Every row that it prints is a real delivery by the cluster.

import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { extname } from 'node:path'
import { SchedulerClient, type TaskInput, Worker } from '#sdk'
import { paint } from '../output/terminal.ts'
import { type DevBroker, startDevBroker } from './dev-broker.ts'
import { startDemoShop } from './dev-demo-jobs.ts'

/**
 * The demo creates this many tasks. They are due two seconds apart and rotate through the targets.
 */
const taskCount = 9
const taskGapMs = 2_000
const scheduleId = 'demo-every-5s'
const scheduleEveryMs = 5_000
/** Three nodes have just started on this machine, so the first writes can be slow. */
const deadlineMs = 60_000
/** The endpoint that schedctl uses by default. */
const defaultEndpoint = '127.0.0.1:7400'

/**
 * The table's header and the dashboard's address are repeated after this many rows, so that they
 * stay on screen.
 */
const rowsPerHead = 15

export interface DemoOptions {
  readonly endpoints: string[]
  readonly dashboard: string
  readonly say: (text: string) => void
  readonly receiverPort: number
  readonly pid: number | undefined
}

/**
 * Starts the demo. Every server and client is registered in `started`, so that the caller can stop
 * them even if a later step fails, or Ctrl-C interrupts it.
 */
export async function runDemo(options: DemoOptions, started: AsyncDisposableStack): Promise<void> {
  const { say, receiverPort, endpoints } = options
  const url = `http://127.0.0.1:${receiverPort}/hook`
  const show = createDeliveryPrinter(options)
  const server = createReceiver((request) => show(parseWebhookDelivery(request)))
  started.defer(() => server.close().closeAllConnections())
  await once(server.listen(receiverPort, '127.0.0.1'), 'listening')
  const client = started.adopt(new SchedulerClient({ endpoints, deadlineMs }), (own) => own.close())
  const worker = new Worker({
    client,
    handlers: {
      demo: ({ taskId, scheduleTime }, { attemptNumber }) => {
        const dueMs = scheduleTime?.getTime() ?? 0
        show({ by: 'worker', taskId, attempt: attemptNumber, dueMs })
      },
    },
  })
  started.defer(() => worker.stop({ deadlineMs: 1_000 }))
  await worker.start()
  const broker = await startDevBroker({
    client,
    onMessage: (message) => show({ by: 'Redis', ...message }),
  })
  started.defer(() => broker?.stop())
  await startDemoShop(client, started)
  const existed = await createSchedule(client, url)
  await createTasks(client, { url, broker })
  const groupId = await createGroup(client, url)
  say('')
  say(`a receiver listens on ${url}, and a worker waits for tasks`)
  say(
    broker === undefined
      ? 'there is no redis-server on this machine: messages to brokers are not shown'
      : `a Redis listens on 127.0.0.1:${broker.port}, for tasks that end as messages`,
  )
  say(`registered ${taskCount} tasks, the first due in ${taskGapMs / 1_000} s`)
  say(`the task ${groupId} runs when its three children have finished`)
  say('a shop runs five orders as chains of jobs, and two cards fail on purpose')
  say('refund-grace waits for you: click "Send signal" on its page, and send true')
  say(
    existed
      ? `the schedule "${scheduleId}" from an earlier run continues`
      : `created the schedule "${scheduleId}"`,
  )
  say('')
  for (const step of suggestNextSteps(url, groupId, options)) say(step)
}

async function createTasks(
  client: SchedulerClient,
  { url, broker }: { readonly url: string; readonly broker: DevBroker | undefined },
): Promise<void> {
  const targets: readonly Partial<TaskInput>[] = [
    { webhook: url },
    { worker: { handler: 'demo' } },
    ...(broker === undefined ? [] : [{ message: broker.target }]),
  ]
  const first = Date.now() + taskGapMs
  const results = await client.batchCreateTasks(
    Array.from({ length: taskCount }, (_, i) => ({
      taskId: `demo-${first}-${i + 1}`,
      at: first + i * taskGapMs,
      payload: { hello: 'world', number: i + 1 },
      ...targets[i % targets.length],
    })),
  )
  const failed = results.find((result) => result.error !== undefined)
  if (failed?.error !== undefined) throw failed.error
}

/**
 * Creates a parent task with three children, and returns its id. The id is short so that the
 * children's ids, which are derived from it, fit their column.
 */
async function createGroup(client: SchedulerClient, url: string): Promise<string> {
  const taskId = `all-${Math.floor(Date.now() / 1_000)
    .toString(36)
    .slice(-5)}`
  const target = { worker: { handler: 'demo' } }
  await client.call('CreateGroup', {
    task: { taskId, target: { webhook: { url } } },
    children: [
      { name: 'orders', task: { target, delay: { seconds: 7 } } },
      { name: 'refunds', task: { target, delay: { seconds: 21 } } },
      { name: 'balance', task: { target }, after: ['orders', 'refunds'] },
    ],
  })
  return taskId
}

/** Returns whether the schedule already existed. */
async function createSchedule(client: SchedulerClient, url: string): Promise<boolean> {
  try {
    await client.createSchedule({
      scheduleId,
      intervals: [{ everyMs: scheduleEveryMs }],
      task: { webhook: url, payload: { hello: 'again' } },
    })
    return false
  } catch (error) {
    if ((error as { code?: string }).code === 'SCHEDULE_EXISTS') return true
    throw error
  }
}

export function suggestNextSteps(
  url: string,
  groupId: string,
  { pid, endpoints, dashboard }: Pick<DemoOptions, 'pid' | 'endpoints' | 'dashboard'>,
): string[] {
  const [endpoint = ''] = endpoints
  const schedctl = schedctlCommand()
  return [
    `look at ${dashboard}, and try in another terminal:`,
    ...(endpoint === defaultEndpoint ? [] : [`  export SCHEDCTL_ENDPOINTS=${endpoint}`]),
    `  ${schedctl} cluster status`,
    `  ${schedctl} task create --url ${url} --in 10s --id mine`,
    `  ${schedctl} task get mine`,
    `  ${schedctl} task list`,
    `  ${schedctl} group get ${groupId}`,
    `  ${schedctl} schedule get ${scheduleId}`,
    `  ${schedctl} job list`,
    `  ${schedctl} task steps trial-ada`,
    `  ${schedctl} dlq redrive --queue demo-billing   # charges those cards again`,
    // Fewer than three nodes have no majority without the one that dies.
    ...(endpoints.length < 3
      ? []
      : [`  kill -9 ${pid ?? '<pid of node 1>'}        # a node dies: tasks go on firing`]),
  ]
}

/** Returns how the user runs schedctl: from a checkout, an npm project or a system package. */
function schedctlCommand(): string {
  if (extname(import.meta.filename) === '.ts') return 'bin/schedctl'
  return process.env['npm_command'] === undefined ? 'schedctl' : 'npx schedctl'
}

/** The widths of the table's columns. They leave nine of 80 characters for the dispatch delay. */
const widths = [14, 9, 37, 9, 0] as const

function formatRow(cells: readonly string[]): string {
  return `  ${cells.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join('')}`
}

function parseWebhookDelivery(request: IncomingMessage): Delivered {
  const header = (name: string): string => String(request.headers[name] ?? '')
  return {
    by: 'webhook',
    taskId: header('idempotency-key'),
    attempt: Number(header('task-attempt')),
    dueMs: Date.parse(header('scheduled-time')),
  }
}

export interface Delivered {
  readonly by: string
  readonly taskId: string
  readonly attempt: number
  readonly dueMs: number
}

/** Returns a function that prints a delivery; `nowMs` is for tests. */
export function createDeliveryPrinter(
  { say, dashboard }: Pick<DemoOptions, 'say' | 'dashboard'>,
  nowMs: () => number = Date.now,
): (delivered: Delivered) => void {
  const startedMs = nowMs()
  let rows = 0
  return (delivered) => {
    if (rows % rowsPerHead === 0) {
      say('')
      say(`  dashboard: ${dashboard}`)
      say(paint('bold', formatRow(['arrived', 'at', 'task', 'attempt', 'late'])))
    }
    rows += 1
    say(formatDelivery(delivered, { startedMs, nowMs: nowMs() }))
  }
}

function formatDelivery(
  { by, taskId, attempt, dueMs }: Delivered,
  { startedMs, nowMs }: { readonly startedMs: number; readonly nowMs: number },
): string {
  const arrived = new Date(nowMs).toISOString().slice(11, 23)
  // The delay of a task from an earlier run measures the downtime, not the cluster.
  if (dueMs < startedMs) return formatRow([arrived, by, taskId, 'due while stopped'])
  const lateMs = nowMs - dueMs
  const colour = lateMs < 0 || lateMs > 1_000 ? 'red' : lateMs > 100 ? 'yellow' : 'green'
  return formatRow([arrived, by, taskId, `${attempt}`, paint(colour, `${lateMs} ms`)])
}

function createReceiver(onDelivery: (request: IncomingMessage) => void): Server {
  return createServer((request, response) => {
    onDelivery(request)
    request.resume()
    response.end('ok\n')
  })
}
