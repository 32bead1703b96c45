// The worker of `schedctl worker exec`: runs a command for each task, and reports its output and
// exit code.

import { once } from 'node:events'
import { isatty } from 'node:tty'
import { apiLimits, type OutputHeading, withCommandOutput } from '#proto'
import { AttemptAborted, Worker, type WorkerContext, type WorkerTask } from '#sdk'
import { errorMessage } from '../process/failure.ts'
import type { Session } from '../session/session.ts'
import { type Allowed, loadAllowedCommands } from './allowed-commands.ts'
import {
  killRunningCommands,
  type CommandResult,
  runShellCommand,
  type ShellCommand,
} from './run-command.ts'

export interface ExecOptions extends Allowed {
  readonly queues: readonly string[]
  readonly concurrency: number
  readonly stopTimeoutMs: number
  readonly idleTimeoutMs: number | undefined
}

/** The longest time between SIGTERM and SIGKILL. An attempt with a short timeout gets less. */
const graceMsMax = 5_000
const progressEveryMs = 5_000
const progressCharsMax = 250
const failureOutputCharsMax = apiLimits.errorMessageCharsMax - 200

export async function runExecWorker(session: Session, options: ExecOptions): Promise<void> {
  const note = (text: string): void => session.out.note(text)
  const commands = loadAllowedCommands(options, note)
  const handlers = [...commands].map(([name, command]) => {
    const handler = async (task: WorkerTask, context: WorkerContext): Promise<object> => {
      try {
        const result = await runTask(command, task, context)
        note(`${task.taskId}: exit code 0`)
        return result
      } catch (error) {
        note(`${task.taskId}: ${errorMessage(error).split('\n')[0]}`)
        throw error
      }
    }
    // `throwsIfStopped` makes the SDK count a normal return as a success even after the abort
    // signal has fired. A command that exited with 0 before it was signalled has succeeded, however
    // late we notice the exit.
    return [name, Object.assign(handler, { throwsIfStopped: true })] as const
  })
  const { queues, concurrency, stopTimeoutMs, idleTimeoutMs } = options
  const worker = new Worker({
    client: await session.connect(),
    namespace: session.namespace,
    queues,
    concurrency,
    ...(idleTimeoutMs !== undefined && { idleTimeoutMs }),
    handlers: Object.fromEntries(handlers),
    onError: (error) => note(`warning: ${error.message}`),
    // The handler above has already printed the failure, and the stack would show only our code.
    onHandlerError: () => {},
  })
  // Treat other signals like SIGINT: the first aborts `session.signal`, and a later one exits.
  const interrupt = (): boolean => process.emit('SIGINT', 'SIGINT')
  // Node.js receives SIGHUP even under nohup. nohup redirects output away from the terminal, so
  // ignore the signal unless stdout or stderr is a terminal.
  const onHangUp = [1, 2].some(isatty) ? interrupt : () => note('SIGHUP is ignored')
  process.on('SIGTERM', interrupt).on('SIGHUP', onHangUp).on('exit', killRunningCommands)
  const interrupted = Promise.resolve<unknown>(
    session.signal.aborted || once(session.signal, 'abort'),
  )
  const started = worker.start().then(() => note(`waiting for tasks in ${queues.join(', ')}`))
  await Promise.race([interrupted, started.then(() => worker.whenStopped())])
  if (!session.signal.aborted) return note('stopped: no task has come within --idle-timeout')
  note('stopping: running commands may finish; a later signal kills them')
  await worker.stop({ deadlineMs: stopTimeoutMs, graceMs: 2 * graceMsMax })
}

async function runTask(
  command: ShellCommand,
  task: WorkerTask,
  context: WorkerContext,
): Promise<object> {
  // The command is stopped just before the timeout, so that it has ended when its attempt does.
  const timeoutMs = task.attemptTimeoutMs ?? apiLimits.attemptTimeoutMsDefault
  const graceMs = Math.min(graceMsMax, Math.floor(timeoutMs / 20))
  const timeout = AbortSignal.timeout(timeoutMs - 2 * graceMs)
  const signal = AbortSignal.any([context.signal, timeout])
  const environment = {
    ...command.environment,
    TASK_ID: task.taskId,
    TASK_ATTEMPT: String(context.attemptNumber),
    TASK_LAST_ATTEMPT: context.lastAttempt ? '1' : '0',
    TASK_IDEMPOTENCY_KEY: context.idempotencyKey,
    TASK_NAMESPACE: task.namespace,
    TASK_LEASE_TOKEN: String(context.fencingToken),
    TASK_AWAITED_COMPLETED: task.awaited?.completedCount.toString(),
    TASK_AWAITED_FAILED: task.awaited?.failedCount.toString(),
    TASK_AWAITED_CANCELLED: task.awaited?.cancelledCount.toString(),
    TASK_AWAITED_UNFINISHED: task.awaited?.unfinishedCount.toString(),
  }
  let unreported: string | undefined
  const onOutput = (output: string): void => {
    unreported = output
  }
  const progress = setInterval(() => {
    if (unreported === undefined) return
    context.heartbeat(withCommandOutput('running', unreported.slice(-progressCharsMax)))
    unreported = undefined
  }, progressEveryMs)
  const input = command.input ?? task.payloadBytes
  const ran = await runShellCommand(
    { ...command, environment },
    { input, signal, graceMs, onOutput },
  ).finally(() => clearInterval(progress))
  const { exitCode, output, outputBytes, wasStopped } = ran
  if (wasStopped && signal.reason === timeout.reason) {
    const error = buildCommandError(
      'Timeout',
      `stopped at the timeout of ${timeoutMs / 1_000}s`,
      ran,
    )
    // This cause makes the SDK report the attempt as TIMED_OUT, like any other timeout.
    throw Object.assign(error, { cause: new AttemptAborted('TIMED_OUT') })
  }
  if (wasStopped) throw buildCommandError('Stopped', `stopped: ${errorMessage(signal.reason)}`, ran)
  if (exitCode === null) throw buildCommandError('Signal', `ended by ${ran.signal}`, ran)
  if (exitCode !== 0) throw buildCommandError(`ExitCode${exitCode}`, `exit code ${exitCode}`, ran)
  return { exitCode, output, outputBytes }
}

/**
 * Builds the error for a failed command. `name` is the error type that retry rules match. The stack
 * is removed, because it describes the worker and not the command.
 */
function buildCommandError(name: string, summary: OutputHeading, { output }: CommandResult): Error {
  const message = withCommandOutput(summary, output.slice(-failureOutputCharsMax))
  return Object.assign(new Error(message), { name, stack: '' })
}
