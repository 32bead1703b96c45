// The driver of the TypeScript SDK. It reads the commands of README.md from standard input and
// turns them into calls of the SDK. It is the model for the drivers of the other languages.

import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createInterface } from 'node:readline'
import {
  type AttemptAborted,
  type CallOptions,
  isJobProcess,
  JobFailed,
  NonRetryableError,
  RetryAfter,
  SchedulerClient,
  SchedulerError,
  Snooze,
  type Task,
  Worker,
} from '#sdk'
import { createReceiver, createVerifier, memoryStore, SignatureError } from '#sdk/receiver'
import type { Commands, Failure, HandlerEvent, Op, Outcome, Reply, TaskResult } from './protocol.ts'
import { connectionOperations, toSecurityOptions } from './typescript-connections.ts'
import { app, type JobCommand, runJobCommand } from './typescript-jobs.ts'

interface Session {
  readonly name: string
  readonly namespace: string
  readonly client: SchedulerClient
  worker?: Worker<{ job: string; unaware: string }>
  server?: Server
}

type Command<O extends Op = Op> = Commands[O] & CallOptions & { id: number; op: O; session: string }

const sessions = new Map<string, Session>()
const calls = new Map<number, AbortController>()
const runs = new Map<number, (outcome: Outcome) => void>()

const writeMessage = (message: Reply | Partial<HandlerEvent>): void =>
  console.log(JSON.stringify(message))

const createReporter = (session: string) => (what: { readonly message: string }) =>
  writeMessage({ event: 'said', session, text: what.message })

type Operation<O extends Op> = (
  command: Command<O>,
  session: Session,
  options: CallOptions,
) => unknown

const operations: { [O in Op]: Operation<O> } = {
  ...connectionOperations,
  connect(command) {
    const { session: name, grpc: endpoints, namespace, deadlineMs, attemptTimeoutMs } = command
    // The default of 50 tries lasts about 22 seconds, which is less than the cases' deadlines.
    const retry = { attemptsMax: Infinity }
    const security = toSecurityOptions(command)
    const settings = { endpoints, namespace, ...security, deadlineMs, attemptTimeoutMs, retry }
    const client = new SchedulerClient({ ...settings, onWarning: createReporter(name) })
    sessions.set(name, { name, namespace, client })
  },
  async close(_, { worker, server, client }) {
    server?.close().closeAllConnections()
    await worker?.stop({ deadlineMs: 0 })
    client.close()
  },
  createTask({ taskId, payload, dueMs, labels, priority }, { client }, options) {
    const at = dueMs === undefined ? undefined : new Date(dueMs)
    const task = {
      worker: { handler: 'job' },
      payload,
      ...omitUndefined({ taskId, at, labels, priority }),
    }
    return client.createTask(task, options).then(describeTask)
  },
  async createBatch({ payload }, { client }, options) {
    const task = { worker: { handler: 'job' }, payload }
    for (const { error } of await client.batchCreateTasks([task, task], options)) {
      if (error !== undefined) throw error
    }
  },
  getTask: ({ taskId }, { client }, options) => client.getTask(taskId, options).then(describeTask),
  async cancelTask({ taskId, etag }, { client }, options) {
    return describeTask(
      (await client.cancelTask(taskId, { ...options, ...omitUndefined({ etag }) })).task,
    )
  },
  waitTask: ({ taskId, timeoutMs }, { client }, options) =>
    client.waitTask(taskId, { ...options, timeoutMs }).then(describeTask),
  async listTasks({ pageSize, labelSelector }, { client }, options) {
    const taskIds: string[] = []
    const tasks = client.tasks({ ...options, pageSize, ...omitUndefined({ labelSelector }) })
    for await (const { taskId } of tasks) taskIds.push(taskId)
    return { taskIds }
  },
  async createSchedule({ scheduleId, cron, timeZone }, { client }, options) {
    const schedule = { scheduleId, cron, timeZone, task: { worker: { handler: 'job' } } }
    return { scheduleId: (await client.schedules.create(schedule, options)).scheduleId }
  },
  abort: ({ call }) => calls.get(call)?.abort(),
  startWorker,
  stopWorker: ({ deadlineMs }, { worker }) => worker?.stop({ deadlineMs }),
  startReceiver,
  finish: ({ run, outcome }) => runs.get(run)?.(outcome),
  verify({ secrets, headers, bodyBase64, nowMs }) {
    const verify = createVerifier({ secrets, now: () => nowMs })
    return { id: verify(headers, Buffer.from(bodyBase64, 'base64')).id }
  },
}

function startWorker(command: Commands['startWorker'], session: Session): void {
  const { concurrency, leaseTtlMs, queue = 'default' } = command
  const { client, namespace } = session
  session.worker = new Worker<{ job: string; unaware: string }>({
    client,
    namespace,
    concurrency,
    leaseTtlMs,
    queues: [queue],
    onError: createReporter(session.name),
    onHandlerError: () => {},
    handlers: {
      async unaware({ taskId }, { attemptNumber }) {
        const outcome = await handle(session, { taskId, attempt: attemptNumber })
        return outcome.type === 'return' ? outcome.text : undefined
      },
      async job({ taskId, payload }, { attemptNumber, lastAttempt, fencingToken, signal }) {
        const about = { taskId, attempt: attemptNumber, lastAttempt, fencingToken, payload }
        const outcome = await handle(session, about, signal)
        if (outcome.type === 'permanent') throw new NonRetryableError(outcome.text)
        if (outcome.type === 'retryAfter') throw new RetryAfter(outcome.delayMs, outcome.text)
        if (outcome.type === 'snooze') throw new Snooze(outcome.delayMs)
        if (outcome.type === 'throw') throw new Error(outcome.text)
        return outcome.text
      },
    },
  })
  void session.worker.start()
}

async function startReceiver({ secrets, waitMs }: Commands['startReceiver'], session: Session) {
  const receiver = createReceiver({
    secrets,
    store: memoryStore(),
    waitMsMax: waitMs,
    onError: () => {},
    async handle(delivery) {
      const { id: taskId, attempt, fencingToken } = delivery
      const outcome = await handle(session, {
        taskId,
        attempt,
        fencingToken,
        payload: delivery.text(),
        awaited: Object.values(delivery.awaited ?? {}),
      })
      if (outcome.type !== 'respond') throw new Error('the handler fails')
      return { status: outcome.status, headers: outcome.headers, body: outcome.text }
    },
  })
  session.server = createServer(receiver.node).listen(0, '127.0.0.1')
  await once(session.server, 'listening')
  return { url: `http://127.0.0.1:${(session.server.address() as AddressInfo).port}/` }
}

/** Announces the call of a handler, and waits for its outcome. */
function handle({ name: session }: Session, task: object, signal?: AbortSignal): Promise<Outcome> {
  const run = runs.size + 1
  writeMessage({ event: 'started', session, run, ...task })
  signal?.addEventListener('abort', () => {
    writeMessage({ event: 'aborted', session, run, cause: (signal.reason as AttemptAborted).cause })
  })
  return new Promise((resolve) => runs.set(run, resolve))
}

function describeTask({ taskId, state, payload, scheduleTime }: Task): TaskResult {
  return { taskId, state, payload: Buffer.from(payload).toString(), dueMs: Number(scheduleTime) }
}

function describeError(error: Error, op: Op): Failure {
  const { message } = error
  if (error instanceof JobFailed) {
    const { errorType, state, endReason } = error
    return { code: 'JOB_FAILED', tryAgain: 'no', message, errorType, state, endReason }
  }
  if (error instanceof SchedulerError) {
    const { code, tryAgain, requestId, retryAfterMs, metadata, violations } = error
    const fields = violations.map(({ field }) => field)
    return { code, tryAgain, message, requestId, retryAfterMs, metadata, fields }
  }
  if (error instanceof SignatureError) return { code: error.code, tryAgain: 'no', message }
  return { code: op === 'verify' ? 'BAD_SECRET' : error.name, tryAgain: 'no', message }
}

function omitUndefined<Fields extends object>(fields: Fields) {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined)
  return Object.fromEntries(entries) as { [Name in keyof Fields]?: NonNullable<Fields[Name]> }
}

async function execute(command: Command): Promise<void> {
  const { id, op, session, deadlineMs, requestId } = command
  const control = new AbortController()
  calls.set(id, control)
  const options = { signal: control.signal, ...omitUndefined({ deadlineMs, requestId }) }
  try {
    const result =
      'job' in command
        ? await runJobCommand(command as object as JobCommand)
        : await operations[op](command as never, sessions.get(session) as Session, options)
    writeMessage({ id, ok: result ?? {} })
  } catch (error) {
    writeMessage({ id, error: describeError(error as Error, op) })
  } finally {
    calls.delete(id)
  }
}

/** Runs commands until the input ends, or until the command `work` takes over the process. */
async function serve(): Promise<'ended' | 'work'> {
  for await (const line of createInterface({ input: process.stdin })) {
    const command = JSON.parse(line) as Command | { readonly op: 'work' }
    if (command.op === 'work') return 'work'
    void execute(command)
  }
  return 'ended'
}

if (process.env['BAD_DAY'] !== undefined) {
  await (await import('./typescript-bad-days.ts')).runBadDay(process.env['BAD_DAY'])
  process.exit(0)
}
if (!isJobProcess() && (await serve()) === 'ended') process.exit(0)
const processes = process.env['PROCESSES']
// The process has to end by itself when the worker has stopped, as a user's program would.
await app.work(processes === undefined ? {} : { processes: Number(processes) })
