// `schedctl serve` (and `schedd`): runs a node until SIGTERM or SIGINT. SIGHUP reloads its file.
// Exit codes: 0 stopped, 1 failed, 77 the node was removed from its cluster, 78 the configuration
// or the data directory is unusable until an operator repairs it.

import { flushCompileCache } from 'node:module'
import type { Command } from 'commander'
import { correctDefaultHeap } from '../process/default-heap.ts'
import { exitWithoutWaiting } from '../process/exit-without-waiting.ts'
import { errorMessage } from '../process/failure.ts'
import { restartWithTunedMalloc } from '../process/malloc-tuning.ts'
import { restartWithPlannedMemory } from '../process/memory-options.ts'
import {
  deliverPendingSignals,
  handleSignalsDuringStart,
  stopSignals,
} from '../process/start-signals.ts'
import { createStopListener } from '../process/stop-requests.ts'

interface ServeOptions {
  readonly config?: string
  readonly checkConfig?: boolean
}

/** The path at which the Debian package installs the configuration. */
const packagedConfig = '/etc/schedd/schedd.yaml'
const needsConfig = 'error: a node needs -c, --config <file>; "schedd dev" runs a local cluster'
/**
 * The process exits if a graceful shutdown takes this much longer than `timing.stopTimeoutMs`, or
 * if another signal arrives.
 */
const stopMarginMs = 30_000

export function registerServe(program: Command): void {
  program
    .command('serve')
    .description('run a node of a cluster')
    .option('-c, --config <file>', 'configuration, YAML or JSON')
    .option('--check-config', `check and print the configuration (default: ${packagedConfig})`)
    .action(async ({ config, checkConfig }: ServeOptions, command: Command) => {
      if (checkConfig === true) process.exitCode = await check(config ?? packagedConfig)
      // Do not default to the packaged configuration. A bare `sudo schedd` would then create files
      // owned by root in the service's data directory.
      else if (config === undefined) command.error(needsConfig)
      else process.exitCode = await serve(config)
    })
}

async function check(path: string): Promise<number> {
  const { checkConfig, exitCodeOf, unusableExit } = await import('#engine')
  try {
    const { inForce, warnings, problems } = checkConfig(path, process.env)
    process.stdout.write(inForce)
    for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`)
    for (const problem of problems) process.stderr.write(`error: ${problem}\n`)
    if (problems.length > 0) return unusableExit
    process.stderr.write(`${path} is valid\n`)
    return 0
  } catch (error) {
    process.stderr.write(`error: ${errorMessage(error)}\n`)
    return exitCodeOf(error)
  }
}

async function serve(path: string): Promise<number> {
  restartWithTunedMalloc()
  handleSignalsDuringStart()
  const { exitCodeOf, loadConfig, restartExit, setupTools, startNode } = await import('#engine')
  // Node.js would save the compiled code only at exit. A killed node never gets there, and by then
  // the node has changed V8's flags, so that the next start would reject the code.
  flushCompileCache()
  // A node keeps running when the reader of its output exits.
  for (const stream of [process.stdout, process.stderr]) {
    stream.removeAllListeners('error').on('error', () => {})
  }
  const reportStartFailure = (error: unknown, outlook = ''): void => {
    const text = `${formatStartFailure(error)}${outlook}`
    process.stderr.write(setupTools.isJournal(2) ? setupTools.markPriority(text, 'error') : text)
    process.stdout.write(`${JSON.stringify({ event: 'refused', error: errorMessage(error) })}\n`)
  }
  const exit: (code: number) => never = (code) =>
    setupTools.isAnyDirectoryBusy() ? exitWithoutWaiting(code) : process.exit(code)
  try {
    let running: Awaited<ReturnType<typeof startNode>> | undefined
    const read = () => loadConfig(path, process.env)
    let isReloadDue = false
    process.on('SIGHUP', () => {
      isReloadDue = running === undefined
      running?.reload(read)
    })
    let config = read()
    let plan = setupTools.planMemory(config.node)
    if (config.node.memory === undefined) {
      plan = correctDefaultHeap(plan, setupTools.readMachineBytes())
    }
    await deliverPendingSignals()
    restartWithPlannedMemory(plan)
    let isStopRequested = false
    const requestStop = createStopListener({
      first: () => {
        isStopRequested = true
        const waitMs = running?.node.config.timing.stopTimeoutMs ?? 0
        setTimeout(() => exit(1), waitMs + stopMarginMs).unref()
        running?.stop()
      },
      later: () => exit(1),
    })
    const onSignal = (): void => {
      // The node is still starting, or waiting to join, so there is nothing to shut down.
      if (running === undefined) exit(0)
      requestStop()
    }
    for (const signal of stopSignals) process.on(signal, onSignal)
    if (process.env['SCHEDD_STOP_ON_STDIN_END'] === '1') {
      process.stdin.on('end', onSignal).on('error', onSignal).resume()
    }
    let code = restartExit
    while (code === restartExit) {
      running = await startNode(config, {
        onFullDisk: (error) =>
          reportStartFailure(error, 'It starts by itself when there is room.\n'),
      })
      if (isReloadDue) running.reload(read)
      isReloadDue = false
      code = await running.ended
      // The request may have come while the node was already stopping in order to restart.
      if (isStopRequested && code === restartExit) code = 0
      config = running.node.config
      running = undefined
    }
    // Handles left open by a fatal error must not keep the process alive.
    exit(code)
  } catch (error) {
    reportStartFailure(error)
    // Exit explicitly: a watched stdin would keep the process alive.
    exit(exitCodeOf(error))
  }
}

/** Formats the reason why the node cannot start, with advice if a port is in use. */
function formatStartFailure(error: unknown): string {
  const message = errorMessage(error)
  const code = (error as { code?: string }).code ?? ''
  const taken = code === 'EADDRINUSE' || message.includes('EADDRINUSE')
  const advice = taken
    ? 'Another process listens there: stop it, or give this node other addresses.\n'
    : ''
  return `schedd does not start: ${message}\n${advice}`
}
