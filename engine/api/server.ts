// The public gRPC server of a node: every method of sched.v1 is there; what is not built yet says
// so. Owns: the server and its registration.  Does not: implement methods.

import {
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { HealthImplementation } from 'grpc-health-check'
import { ResourceView } from '#engine/catalog/resource-view'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { MetadataReader } from '#engine/cluster/metadata/metadata-reader'
import { certifiedName, createPort, type PortSecurity } from '#engine/cluster/tls/secure-port'
import { PeerIdentities } from '#engine/cluster/transport/peer-identities'
import { shutDown } from '#engine/cluster/transport/shut-down'
import { hostAndPort } from '#engine/kernel/addresses'
import { ConfigError } from '#engine/kernel/config'
import { SchedulerError } from '#engine/kernel/errors'
import type { SchedNode } from '#engine/node/node'
import { apiLimits, serviceDefinition, type ServiceName } from '#proto'
import { accessHandlers } from './access/access-service.ts'
import { Callers, type Proof } from './access/callers.ts'
import { Guard } from './access/guard.ts'
import { Refusals } from './access/refusals.ts'
import { Tokens } from './access/tokens.ts'
import { AuditService } from './audit/audit-service.ts'
import { withAudit } from './audit/audit-trail.ts'
import { backupHandlers } from './backup/backup-service.ts'
import { clusterHandlers, shardMap } from './cluster/cluster-service.ts'
import { upkeepHandlers } from './cluster/maintenance-service.ts'
import { nodeHandlers } from './cluster/node-service.ts'
import { pauseHandlers } from './cluster/pause-service.ts'
import { recoveryHandlers } from './cluster/recovery-service.ts'
import { replicaHandlers } from './cluster/replica-service.ts'
import { ShardMaps } from './cluster/shard-maps.ts'
import { runningIn, upgradeHandlers } from './cluster/upgrade-service.ts'
import { configHandlers } from './config/config-handlers.ts'
import { EventService } from './events/event-service.ts'
import { OperationService } from './operations/operation-service.ts'
import { withKnownNamespaces } from './request/known-namespace.ts'
import {
  type CallContext,
  callWithin,
  deadlineMaxMs,
  defaultDeadlineMs,
  type Handler,
  serverStream,
  type StreamHandler,
  unary,
  waitMaxMs,
} from './request/status.ts'
import { resourceHandlers } from './resource-handlers.ts'
import { scheduleHandlers } from './schedules/schedule-handlers.ts'
import { secretHandlers } from './secrets/secret-handlers.ts'
import { hostLimitHandlers } from './targets/host-limits.ts'
import { targetHandlers } from './targets/target-service.ts'
import { TaskDefaults } from './tasks/task-defaults.ts'
import { taskHandlers } from './tasks/task-handlers.ts'
import { TaskQuotas } from './tasks/task-quotas.ts'
import type { ServiceContext } from './tasks/task-service.ts'
import { usageReader } from './tasks/usage-reader.ts'
import { WorkerGateway } from './workers/gateway.ts'
import {
  allWorkers,
  type ListedWorker,
  listHandlers,
  type WorkerNodes,
  workersHere,
} from './workers/list-workers.ts'
import { type PollCall, pollTasks } from './workers/poll-stream.ts'
import { workerHandlers } from './workers/worker-service.ts'

/** The public API. */
export const serviceNames = [
  'TaskService',
  'ScheduleService',
  'QueueService',
  'WorkerService',
  'ClusterService',
  'EventService',
  'OperationService',
  'CalendarService',
  'TargetService',
  'ConfigService',
  'SecretService',
  'ConnectionService',
  'AccessService',
  'NamespaceService',
] as const satisfies readonly ServiceName[]

/** What every call of gRPC has of who made it. */
type Shown = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getPeer'>

/** Concurrent calls on one connection. */
const concurrentStreamsMax = 1_000
const shutdownGraceMs = 2_000
/** Workers report so long what is in flight; then they are cut off. */
const workersGraceMs = 1_000

/** Methods that wait for something to happen: they may take longer than any other. */
const longPolls: ReadonlySet<string> = new Set([
  'TaskService/WaitTask',
  'OperationService/WaitOperation',
  'WorkerService/LeaseTasks',
])

export interface Handlers {
  /** `Service/Method` → what answers it. */
  readonly unary: Readonly<Record<string, Handler>>
  readonly streams: Readonly<Record<string, StreamHandler>>
  /** Workers are sent elsewhere. */
  readonly workers: WorkerGateway
  readonly maps: ShardMaps
  /** Undefined: everybody may do everything. */
  readonly guard: Guard | undefined
}

/** What this version answers; the server and simulated clients call the same. */
export function handlersOf(node: SchedNode): Handlers {
  const door = node.resources
  const { random } = node.doors
  const guard = guardOf(node)
  const { router, quorumBoundedClock: clock } = node
  const { payloadBytesMax } = node.config.tasks
  const resources = { door, view: new ResourceView(door), clock, random, payloadBytesMax }
  const parts = { router, clock, random, shardCount: () => shardCountOf(node) }
  const listed: WorkerNodes = {
    nodes: () => node.nodeIds(),
    workersOf: async (id) => (await node.cluster.workers(id)) as readonly ListedWorker[],
  }
  const context: ServiceContext = {
    ...parts,
    workers: () => allWorkers(listed),
    testConnection: (name, timeoutMs) => node.connections.test(name, timeoutMs),
    followsCalendars: true,
    defaults: new TaskDefaults(resources),
    quotas: new TaskQuotas(resources, usageReader(parts), () => node.nodeIds().length),
  }
  const workers = new WorkerGateway({ ...parts, nodeId: node.self })
  node.cluster.workersHere = () => workersHere(workers)
  node.cluster.rootKeyId = guard?.callers.rootKeyId ?? ''
  const directory = new MetadataReader(() => node.part, clock)
  const events = new EventService({ ...parts, directory })
  const audits = new AuditService(directory)
  const operations = new OperationService(resources)
  const maps = new ShardMaps({
    ...{ self: node.self, clock: node.clock },
    read: () => shardMap(node),
  })
  const answers: Record<string, Handler> = {
    'EventService/ListEvents': (request, call) => events.list(request, call),
    'EventService/ListAuditEvents': (request, call) => audits.list(request, call),
    ...resourceHandlers(resources, context),
    ...targetHandlers(resources),
    ...hostLimitHandlers(resources),
    ...taskHandlers(context),
    ...scheduleHandlers(context, resources),
    ...configHandlers(context, resources),
    ...secretHandlers({ ...resources, keyring: node.keyring }),
    ...clusterHandlers(node, { operations, maps }),
    ...nodeHandlers(node, operations),
    ...replicaHandlers(node, operations),
    ...recoveryHandlers(node),
    ...upkeepHandlers(node, operations),
    ...pauseHandlers({ node, resources }),
    ...upgradeHandlers({ resources, running: () => runningIn(node) }),
    ...backupHandlers({ operations, clock, random }),
    ...workerHandlers(workers, new ReportTokens(node.keyring)),
    ...listHandlers(listed),
    ...accessHandlers({ ...resources, callers: guard?.callers }),
  }
  const unaryHandlers = withKnownNamespaces(answers, resources)
  const streams: Record<string, StreamHandler> = {
    'EventService/WatchEvents': (call) => events.watch(call),
    'ClusterService/WatchShardMap': (call) => maps.watch(call),
    'WorkerService/PollTasks': (call, demand) =>
      pollTasks(workers, call as unknown as PollCall, demand),
  }
  const write = (record: AuditRecord): void => node.part.notes.audit(record)
  const warn = (message: string, fields: object): void => node.warn(message, { ...fields })
  const audit = { clock, random, write, warn, table: () => door.table }
  if (guard === undefined)
    return { unary: withAudit(unaryHandlers, audit), streams, workers, maps, guard }
  const unaryGuarded = guard.withCallers(withAudit(guard.withRoles(unaryHandlers), audit))
  return { unary: unaryGuarded, streams, workers, maps, guard }
}

function guardOf(node: SchedNode): Guard | undefined {
  const { config, doors, resources: door, quorumBoundedClock: clock } = node
  if (config.access === undefined) return undefined
  const { rootKeyFile, tokens: rules } = config.access
  const readFile = (path: string): string => doors.readKeyFile(path)
  let rootKey: string
  try {
    rootKey = readFile(rootKeyFile)
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw new ConfigError('access.rootKeyFile', [`can not be read (${reason})`])
  }
  const warn: SchedNode['warn'] = (message, fields) => node.warn(message, fields)
  const tokens = rules === undefined ? undefined : new Tokens(rules, { clock, readFile, warn })
  const refusals = new Refusals({ clock, warn })
  return new Guard(new Callers(rootKey, { door, clock, tokens }), { door, clock, refusals })
}

/** Until the directory is bootstrapped nobody knows which shard a task belongs to. */
function shardCountOf(node: SchedNode): number {
  const { shards } = node.topology
  if (shards > 0) return shards
  throw new SchedulerError(
    'NO_LEADER',
    'the cluster is being bootstrapped; try again in a moment',
    {
      retryAfterMs: 200,
    },
  )
}

export interface PublicServer {
  /** Health of the whole server: SERVING or NOT_SERVING. */
  setServing(serving: boolean): void
  /** Answers a call of `Service/Method` that came another way. */
  answer(path: string, request: object, call: Pick<CallContext, 'peer' | 'proof'>): Promise<object>
  /** Undefined: nobody is refused. */
  readonly refusals: Refusals | undefined
  close(): Promise<void>
}

/** Binds the client port. Rejects when it is taken. */
export async function startPublicServer(
  node: SchedNode,
  {
    onError,
    security,
  }: {
    readonly onError: (path: string, error: unknown) => void
    readonly security: PortSecurity | undefined
  },
): Promise<PublicServer> {
  const server = new Server({
    'grpc.max_receive_message_length': apiLimits.requestBytesMax,
    'grpc.max_concurrent_streams': concurrentStreamsMax,
    'grpc-node.flow_control_window': 8 << 20,
    'grpc.enable_channelz': 0,
  })
  const handlers = handlersOf(node)
  const certificates = new PeerIdentities<string>()
  const proofOf = (call: Shown): Proof => ({
    authorization: String(call.metadata.get('authorization')[0] ?? ''),
    certificate: certificates.of(call),
  })
  for (const name of serviceNames) {
    const definition = serviceDefinition(name) as unknown as ServiceDefinition
    server.addService(definition, serviceOf(name, definition, { node, handlers, onError, proofOf }))
  }
  const health = new HealthImplementation({ '': 'NOT_SERVING' })
  health.addToServer(server)
  const byGrpc = server.createConnectionInjector(ServerCredentials.createInsecure())
  const door = createPort(security, (socket) => {
    const isKnown = handlers.guard === undefined || certificates.note(socket, certifiedName(socket))
    if (isKnown) byGrpc.injectConnection(socket)
    else socket.destroy()
  })
  await new Promise<void>((resolve, reject) => {
    door.once('error', reject)
    door.listen(hostAndPort(node.ownAddress().client), resolve)
  })
  return {
    answer: (path, request, call) => {
      const timeoutMs = longPolls.has(path) ? waitMaxMs : defaultDeadlineMs
      return answerOf(handlers, path)(request as never, callWithin(node.clock, timeoutMs, call))
    },
    refusals: handlers.guard?.refusals,
    setServing: (serving) => health.setStatus('', serving ? 'SERVING' : 'NOT_SERVING'),
    close: () => {
      door.close()
      handlers.workers.stop(workersGraceMs)
      handlers.maps.stop()
      return shutDown(server, shutdownGraceMs).finally(() => handlers.workers.close())
    },
  }
}

function serviceOf(
  name: string,
  definition: ServiceDefinition,
  options: {
    readonly node: SchedNode
    readonly handlers: Handlers
    readonly onError: (path: string, error: unknown) => void
    readonly proofOf: (call: Shown) => Proof
  },
): UntypedServiceImplementation {
  const { node, handlers, onError } = options
  const { guard } = handlers
  const proofOf = guard === undefined ? undefined : options.proofOf
  const implementation: UntypedServiceImplementation = {}
  for (const [method, { requestStream, responseStream }] of Object.entries(definition)) {
    if (requestStream || responseStream) {
      const path = `${name}/${method}`
      const open = handlers.streams[path]
      const stream: StreamHandler | undefined =
        guard === undefined || open === undefined
          ? open
          : (call) => guard.stream(path, open, options.proofOf(call))(call, () => {})
      // grpc-js answers UNIMPLEMENTED for what is registered by no handler.
      if (stream !== undefined) implementation[method] = serverStream(stream, onError) as never
      continue
    }
    const answer = answerOf(handlers, `${name}/${method}`)
    const maxMs = longPolls.has(`${name}/${method}`) ? waitMaxMs : deadlineMaxMs
    implementation[method] = unary(
      { clock: node.clock, maxMs, proofOf },
      answer as never,
      onError,
    ) as never
  }
  return implementation
}

function answerOf({ unary: known }: Handlers, path: string): Handler {
  const message = `sched.v1.${path} is not part of this version yet; README.md lists what is`
  return known[path] ?? (() => Promise.reject(new SchedulerError('UNIMPLEMENTED', message)))
}
