// The engine's entry point. `startNode` starts a node with all its ports, and the other exports
// serve the commands for setup, backups and certificates.

import { getHeapStatistics } from 'node:v8'
import { pause, systemClock } from '#base/clock'
import { listStartupWarnings } from '#engine/api/access/start-warnings'
import { type GatewayOptions, RestGateway } from '#engine/api/rest/gateway'
import { RequestTurns } from '#engine/api/rest/request-turns'
import { Routes } from '#engine/api/rest/routes'
import { type PublicServer, serviceNames, startPublicServer } from '#engine/server/server'
import { SignInRoutes } from '#engine/api/sign-in/sign-in-routes'
import { PeerTransport } from '#engine/cluster/transport/peer-transport'
import type { NodeConfig } from '#engine/kernel/config'
import { assertMayStart } from '#engine/node/config/start-refusals'
import { readMemoryPlan } from '#engine/kernel/memory-plan'
import { version } from '#engine/kernel/version'
import { AdminPort } from '#engine/node/admin/admin-port'
import { createAdminRoutes } from '#engine/node/admin/admin-server'
import { realEnvironment } from '#engine/node/process/environment'
import { useEnvironmentProxy } from '#engine/node/process/environment-proxy'
import { HealthMonitor } from '#engine/node/monitoring/health-monitor'
import { tuneHeap } from '#engine/node/process/heap'
import { createNodeLog, logEvent, type NodeLog } from '#engine/node/process/log'
import type { SchedNode } from '#engine/node/node'
import { type NodeOptions, openNode } from '#engine/node/open-node'
import { type NodeSecurity, openSecurity } from '#engine/node/config/port-security'
import { reload } from '#engine/node/config/reload'
import {
  describeSpaceNeeded,
  exitCodeOf,
  isFullDisk,
  removedExit,
} from '#engine/node/process/start-failure'
import { openTracer } from '#engine/node/tracing/open-tracer'
import { startWatchdog } from '#engine/node/process/watchdog'

export { BackupDamageError } from '#engine/cluster/backup/part-file'
export * as backupTools from '#engine/node/backup/backup-tools'
export * as setupTools from '#engine/node/config/setup-tools'
export { RestoreError } from '#engine/node/restore/restore-point'
export type * from '#engine/node/undelete/candidates'
export { restoreBackup } from '#engine/node/backup/restore-backup'
export { ConfigError, loadConfig, type NodeConfig, parseConfig } from '#engine/kernel/config'
export { checkConfig } from '#engine/node/config/config-check'
export { exitCodeOf, unusableExit } from '#engine/node/process/start-failure'
export {
  makeCa,
  makeClientCertificate,
  makeNodeCertificate,
} from '#engine/cluster/tls/make-certificates'
export { compileSpec, type PlainSpec, SpecError } from '#engine/schedule/index'
export { version } from '#engine/kernel/version'

export interface RunningNode {
  readonly node: SchedNode
  /** Resolves with the exit code when the node has ended by itself or was stopped. */
  readonly ended: Promise<number>
  /** Applies the reloadable settings of the configuration from `read`, and logs the outcome. */
  reload(read: () => NodeConfig): void
  stop(): void
}

export interface StartOptions {
  /** Called once, when the startup begins to wait for disk space. */
  readonly onFullDisk?: (error: unknown) => void
}

/** The value of `ended` by which the node asks to be started again at once. */
export const restartExit = -1

/** After a fatal error, the node waits this long so that the log line can be written. */
const fatalGraceMs = 200
/** A start that failed only because the disk is full is retried after this. */
const fullDiskPauseMs = 10_000

interface Served {
  readonly calls: PublicServer
  readonly health: HealthMonitor
}

async function serve(
  node: SchedNode,
  log: NodeLog,
  { clients, admin: security }: NodeSecurity,
  adminPort: AdminPort,
): Promise<Served> {
  for (const { message, ...fields } of listStartupWarnings(node.config)) {
    log.logger.warn({ event: 'warning', ...fields }, message)
  }
  const onError = (path: string, error: unknown): void => {
    const stack = error instanceof Error ? error.stack : String(error)
    log.logger.error({ event: 'callFailed', path, stack }, 'a call failed unexpectedly')
  }
  const health = new HealthMonitor(node, log.logger)
  const calls = await startPublicServer(node, { onError, security: clients })
  try {
    const answer: GatewayOptions['answer'] = (path, request, call) =>
      calls.answer(path, request, call)
    const requests = new RequestTurns(node.clock, calls.isAuthentic)
    const gateway = { routes: new Routes(serviceNames), answer, requests, onError }
    const [api, signIn] = [new RestGateway(gateway), new SignInRoutes(node, gateway)]
    const { refusals, gatewayAuditor } = calls
    const options = { log, health, api, signIn, security, refusals, gatewayAuditor }
    await adminPort.serve(createAdminRoutes(node, options), node.health.reachedLimits.record)
  } catch (error) {
    await calls.close()
    throw error
  }
  health.start((isServing) => calls.setServing(isServing, 'serving'))
  const { client, peer, admin } = node.ownAddress()
  log.logger.info({ event: 'listening', client, peer, admin }, 'listening')
  return { calls, health }
}

function logStart({ cluster }: NodeConfig, { logger }: NodeLog): void {
  const heapBytesMax = getHeapStatistics().heap_size_limit
  const { memoryBytes } = readMemoryPlan()
  const fields = { event: 'starting', version, cluster: cluster.name, memoryBytes, heapBytesMax }
  logger.info(fields, `schedd ${version} starts as a node of ${cluster.name}`)
}

async function openLoggedSecurity(config: NodeConfig, { logger }: NodeLog): Promise<NodeSecurity> {
  const security = await openSecurity(config, {
    clock: systemClock,
    warn: (message, fields) => logger.warn({ event: 'warning', ...fields }, message),
  })
  security.admin?.certificate.watch(({ endsMs }) => {
    const ends = new Date(endsMs).toISOString()
    logger.info({ event: 'certificateLoaded', ends }, 'a new certificate or CA is in use')
  })
  return security
}

/** Opens the node, and retries while the disk is full, so that it starts once space is freed. */
async function openWhenDiskHasRoom(
  options: NodeOptions,
  { logger }: NodeLog,
  { onFullDisk }: StartOptions,
): Promise<SchedNode> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await openNode(options)
    } catch (error) {
      if (!isFullDisk(error)) throw error
      error.message += `; ${await describeSpaceNeeded(options.config.node.dataDirectory)}`
      if (isFirst) onFullDisk?.(error)
      logger.warn({ event: 'warning', error: String(error) }, 'waits for disk space')
      await pause(systemClock, fullDiskPauseMs)
    }
  }
}

/** Starts a node and opens its ports. If that fails, it closes everything again and rejects. */
export async function startNode(
  config: NodeConfig,
  start: StartOptions = {},
): Promise<RunningNode> {
  assertMayStart(config)
  tuneHeap()
  // State, log and backups hold secrets in task headers: keep other users out.
  process.umask(0o077)
  const log = createNodeLog(config)
  const { logger } = log
  logStart(config, log)
  const { promise: ended, resolve: finish } = Promise.withResolvers<number>()
  // The first stop request sets the exit code. It may come while the ports are still being opened.
  const { promise: stopRequested, resolve: end } = Promise.withResolvers<number>()
  await useEnvironmentProxy()
  const tracer = await openTracer(config, log)
  const security = await openLoggedSecurity(config, log)
  const adminPort = new AdminPort(config, security.admin)
  let node: SchedNode | undefined
  let served: Served | undefined
  const options: NodeOptions = {
    config,
    environment: {
      ...realEnvironment,
      tracer,
      connectPeers: (peers) => new PeerTransport({ ...peers, security: security.peers }),
    },
    onEvent: (event) => {
      logEvent(logger, event)
      if (event.type === 'ready') served?.calls.setServing(true)
      // An error that no restart can fix gets the same exit code as it would at startup.
      if (event.type === 'fatal') setTimeout(finish, fatalGraceMs, exitCodeOf(event.error))
      if (event.type === 'fatal' && isFullDisk(event.error)) {
        void describeSpaceNeeded(config.node.dataDirectory).then((advice) =>
          logger.warn({ event: 'warning' }, advice),
        )
      }
      if (event.type === 'removed') end(removedExit)
      if (event.type === 'restart') end(restartExit)
    },
  }
  try {
    await adminPort.openEarly()
    node = await openWhenDiskHasRoom(options, log, start)
    node.isOpeningPorts = true
    served = await serve(node, log, security, adminPort)
    node.isOpeningPorts = false
  } catch (error) {
    // Close this first, so that it is closed even if the node fails to stop.
    security.close()
    await adminPort.close()
    await node?.stop()
    throw error
  }
  const { calls, health } = served
  // The watchdog starts only now, because opening a large directory may compute for long. The
  // replay of the logs that follows is done in slices, between which the event loop turns.
  const stopWatchdog = startWatchdog(
    { stuckAfterMs: config.timing.stuckAfterMs, node: config.node.id },
    (error) => logger.warn({ event: 'warning', error: String(error) }, 'the watchdog has failed'),
  )
  if (node.isReady) calls.setServing(true)
  const stop = async (code: number): Promise<void> => {
    health.stop()
    calls.setServing(false)
    calls.setServing(false, 'serving')
    // The API stays open meanwhile, because a webhook's receiver may call it before it answers.
    await node.finishAttempts()
    await calls.close()
    await node.stop()
    await Promise.all([adminPort.close(), tracer?.close()])
    security.close()
    stopWatchdog()
    logger.info({ event: 'stopped' }, 'stopped')
    finish(code)
  }
  stopRequested.then(stop).catch((error: unknown) => {
    logger.error({ event: 'stopFailed', error: String(error) }, 'the stop failed')
    finish(1)
  })
  return { node, ended, reload: (read) => reload(node, logger, read), stop: () => end(0) }
}
