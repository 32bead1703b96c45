// `schedctl serve` (and `schedd`): runs a node until SIGTERM or SIGINT. SIGHUP reloads its file.
// Exit codes: 0 stopped, 1 failed, 77 the node was removed from its cluster, 78 the configuration
// or the data directory is unusable until an operator repairs it.

import type { Command } from 'commander'
import { errorMessage } from '../process/failure.ts'
import { restartWithTunedMalloc } from '../process/malloc-tuning.ts'
import { stopRequests } from '../process/stop-requests.ts'

interface ServeOptions {
  readonly config?: string
  readonly checkConfig?: boolean
}

/** Where the Debian package puts it. */
const packagedConfig = '/etc/schedd/schedd.yaml'
const needsConfig = 'error: a node needs -c, --config <file>; "schedd dev" runs a local cluster'
/** A hanging shutdown is cut short after this, or by a later signal. */
const stopMaxMs = 30_000

export function registerServe(program: Command): void {
  program
    .command('serve')
    .description('run a node of a cluster')
    .option('-c, --config <file>', 'configuration, YAML or JSON')
    .option('--check-config', `check the file (default: ${packagedConfig}), print what is in force`)
    .action(async ({ config, checkConfig }: ServeOptions, command: Command) => {
      if (checkConfig === true) process.exitCode = await check(config ?? packagedConfig)
      // No default here: a bare `sudo schedd` would leave files of root in the service's data.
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
  // Node does not leave it ignored under nohup, and loading the engine takes a while.
  process.on('SIGHUP', () => {})
  const { exitCodeOf, loadConfig, restartExit, startNode } = await import('#engine')
  // A node keeps running when the reader of its output exits.
  for (const stream of [process.stdout, process.stderr]) {
    stream.removeAllListeners('error').on('error', () => {})
  }
  try {
    let running: Awaited<ReturnType<typeof startNode>> | undefined
    const requestStop = stopRequests({
      first: () => {
        setTimeout(() => process.exit(1), stopMaxMs).unref()
        running?.stop()
      },
      later: () => process.exit(1),
    })
    const onSignal = (): void => {
      // Still starting, perhaps waiting to be admitted: there is nothing to shut down.
      if (running === undefined) process.exit(0)
      requestStop()
    }
    process.on('SIGTERM', onSignal)
    process.on('SIGINT', onSignal)
    if (process.env['SCHEDD_STOP_ON_STDIN_END'] === '1') {
      process.stdin.on('end', onSignal).on('error', onSignal).resume()
    }
    const read = () => loadConfig(path, process.env)
    let isReloadDue = false
    process.on('SIGHUP', () => {
      isReloadDue = running === undefined
      running?.reload(read)
    })
    let config = read()
    let code = restartExit
    while (code === restartExit) {
      running = await startNode(config, {
        onFullDisk: (error) => reportRefusal(error, 'It starts by itself when there is room.\n'),
      })
      if (isReloadDue) running.reload(read)
      isReloadDue = false
      code = await running.ended
      config = running.node.config
      running = undefined
    }
    // Handles left open by a fatal error must not keep the process alive.
    process.exit(code)
  } catch (error) {
    reportRefusal(error)
    // Exit explicitly: a watched stdin would keep the process alive.
    process.exit(exitCodeOf(error))
  }
}

function reportRefusal(error: unknown, outlook = ''): void {
  process.stderr.write(`${refusal(error)}${outlook}`)
  process.stdout.write(`${JSON.stringify({ event: 'refused', error: errorMessage(error) })}\n`)
}

/** The error, and advice if a port is taken. */
function refusal(error: unknown): string {
  const message = errorMessage(error)
  const code = (error as { code?: string }).code ?? ''
  const taken = code === 'EADDRINUSE' || message.includes('EADDRINUSE')
  const advice = taken
    ? 'Another process listens there: stop it, or give this node other addresses.\n'
    : ''
  return `schedd does not start: ${message}\n${advice}`
}
