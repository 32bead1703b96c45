// The public gRPC server of a node: wires all services of sched.v1, wraps them in access control
// and the audit log, and binds the client port.

import {
  Server,
  type ServerUnaryCall,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import { HealthImplementation } from 'grpc-health-check'
import { ResourceView } from '#engine/catalog/resource-view'
import { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { isKnown } from '#engine/cluster/metadata/feature-levels'
import { MetadataReader } from '#engine/cluster/metadata/metadata-reader'
import {
  clientCertificateName,
  createPort,
  type PortSecurity,
} from '#engine/cluster/tls/secure-port'
import { createInjector } from '#engine/cluster/transport/grpc-injector'
import { PeerIdentities } from '#engine/cluster/transport/peer-identities'
import { shutDown } from '#engine/cluster/transport/shut-down'
import { hostAndPort } from '#engine/kernel/addresses'
import { SchedulerError } from '#engine/kernel/errors'
import { apiLimits, serviceDefinition, type ServiceName } from '#proto'
import { accessHandlers } from './access/access-service.ts'
import { Callers, readRootKey } from './access/callers.ts'
import { Guard } from './access/guard.ts'
import { Refusals } from './access/refusals.ts'
import { Tokens } from './access/tokens.ts'
import { AuditService } from './audit/audit-service.ts'
import { withAudit } from './audit/audit-trail.ts'
import { backupMethods } from './backup/backup-service.ts'
import type { ApiNode } from './cluster/api-node.ts'
import { clusterMethods, shardMap } from './cluster/cluster-service.ts'
import { readFindings } from './cluster/cluster-findings.ts'
import { rewindMethods } from './cluster/rewind-service.ts'
import { maintenanceMethods } from './cluster/maintenance-service.ts'
import { nodeMethods } from './cluster/node-service.ts'
import { pauseMethods } from './cluster/pause-service.ts'
import { recoveryMethods } from './cluster/recovery-service.ts'
import { replicaMethods } from './cluster/replica-service.ts'
import { ShardMaps } from './cluster/shard-maps.ts'
import { upgradeMethods, createVersionReader } from './cluster/upgrade-service.ts'
import { EventService } from './events/event-service.ts'
import { historyMethods } from './history/history-service.ts'
import { jobService } from './jobs/job-service.ts'
import { ChannelSender } from './notifications/channel-sender.ts'
import { channelMethods } from './notifications/channel-service.ts'
import { operationMethods } from './operations/operation-service.ts'
import { ProblemReader } from './problems/problem-reader.ts'
import { problemMethods } from './problems/problem-service.ts'
import {
  reflectionDefinition,
  reflectionHandler,
  reflectionMethod,
} from './reflection/reflection-service.ts'
import { withBoundedRequests } from './request/bounded-requests.ts'
import { unboxRequest, withBoxedRequests } from './request/boxed-requests.ts'
import { callsMax, computeHttpConnectionsMax, divideCalls } from './request/call-capacity.ts'
import { CallStreams, type StreamedMethod } from './request/call-streams.ts'
import { tracedMethod, withCallerTrace } from './request/caller-trace.ts'
import type { CallContext, Proof } from './request/context.ts'
import { withFieldLevels } from './request/field-levels.ts'
import { withKnownNamespaces } from './request/known-namespace.ts'
import { hasLongDeadline, LongPolls, reportRefusal } from './request/long-polls.ts'
import { type Handler, type Handlers, serve } from './request/methods.ts'
import {
  createCallContext,
  deadlineMaxMs,
  defaultDeadlineMs,
  serverStream,
  type StreamHandler,
  unary,
  waitMaxMs,
} from './request/status.ts'
import { createWriteGate, withWriteGate } from './request/write-gate.ts'
import { resourceHandlers } from './resource-handlers.ts'
import { credentialMethods } from './secrets/credential-service.ts'
import { webhookSecretMethods } from './secrets/webhook-secret-service.ts'
import type { Warn } from './service/leader-job.ts'
import { targetMethods } from './targets/target-service.ts'
import { taskService } from './tasks/task-handlers.ts'
import { awaitedMethods } from './workers/awaited-service.ts'
import { AdoptedQueues } from './workers/adopted-queues.ts'
import { WorkerGateway } from './workers/gateway.ts'
import { type GatewayAuditor, repairWarning } from './workers/gateway-auditor.ts'
import { createQuickWorkerList, listAllWorkers, workerListMethods } from './workers/list-workers.ts'
import { workersHere } from './workers/workers-here.ts'
import { type PollCall, PollStream } from './workers/poll-stream.ts'
import { workerMethods } from './workers/worker-service.ts'
import { createVersionFinder } from './workers/worker-versions.ts'

/** The services of the public API. */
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
  'NotificationService',
  'JobService',
] as const satisfies readonly ServiceName[]

const reflectedServices = [
  ...serviceNames.map((name) => `sched.v1.${name}`),
  'grpc.health.v1.Health',
]

type GrpcCall = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getPeer'>

const shutdownGraceMs = 2_000
/** At shutdown, workers have this long to report results before they are disconnected. */
const workersGraceMs = 1_000

export interface Api {
  readonly unary: Handlers
  readonly streams: Readonly<Record<string, StreamHandler>>
  readonly gateway: WorkerGateway
  readonly maps: ShardMaps
  /** Undefined if access control is off. */
  readonly guard: Guard | undefined
}

/** Builds all API handlers of a node. Both the gRPC server and simulated clients call them. */
export function buildApiHandlers(node: ApiNode): Api {
  const { resources: store, router, keyring, quorumBoundedClock: clock } = node
  const { random, tracer, route } = node.environment
  const payloadBytesMax = (): number => node.config.tasks.payloadBytesMax
  const view = new ResourceView(store)
  const shardCount = (): number => shardCountOf(node)
  const listFullQueues = (): readonly string[] => node.shards.backlog.fullQueues
  const limits = { payloadBytesMax, listFullQueues, findFullNode: node.diskSpace.findFullNode }
  const context = { node, store, view, clock, random, ...limits, router, shardCount, keyring }
  const warn: Warn = (message, fields) => node.warn(message, fields)
  const guard = createAccessGuard(node, warn)
  const workers = () => listAllWorkers(node)
  const findVersions = createVersionFinder({ ...context, workers })
  const ofDeploys = { findVersions, adopted: new AdoptedQueues(context) }
  const isCutOff = (): boolean => node.health.isCutOff
  const writeGate = createWriteGate(store)
  const gateway = new WorkerGateway({
    ...context,
    ...ofDeploys,
    nodeId: node.self,
    tracer,
    isCutOff,
    writeGate,
    audit: {
      isConstant: node.environment.auditsFully === true,
      onMismatch: (mismatch) => warn(repairWarning, { mismatch }),
    },
  })
  node.cluster.workersHere = () => workersHere(gateway)
  node.cluster.rootKeyId = guard?.callers.rootKeyId ?? ''
  const metadata = new MetadataReader(() => node.metadata, clock)
  const events = new EventService({ ...context, metadata })
  const audits = new AuditService(metadata)
  const maps = new ShardMaps({ self: node.self, clock: node.clock, read: () => shardMap(node) })
  const sender = new ChannelSender({ ...context, config: () => node.config, route })
  const reader = new ProblemReader({ ...context, workers, readFindings: () => readFindings(node) })
  const methods: Handlers = {
    ...taskService({ ...context, workers }, () => node.nodeIds().length),
    ...resourceHandlers({
      ...context,
      workers: createQuickWorkerList(node),
      listSilentNodes: () => node.nodeIds().filter((id) => !node.isAlive(id)),
      testConnection: (name, timeoutMs) => node.connections.test(name, timeoutMs),
      awaitsFiles: true,
    }),
    ...jobService({ ...context, workers }),
    ...accessHandlers(context, guard?.callers),
    ...serve('OperationService', context, operationMethods),
    ...serve('TargetService', context, targetMethods),
    ...serve('NotificationService', { ...context, sender }, channelMethods),
    ...serve('NotificationService', { ...context, reader }, problemMethods),
    ...serve('SecretService', context, webhookSecretMethods, credentialMethods),
    ...serve(
      'WorkerService',
      { ...context, gateway, reportTokens: new ReportTokens(keyring) },
      workerMethods,
      awaitedMethods,
    ),
    ...serve('WorkerService', node, workerListMethods),
    ...serve('ClusterService', context, clusterMethods, nodeMethods, replicaMethods, pauseMethods),
    ...serve('ClusterService', context, maintenanceMethods, backupMethods, recoveryMethods),
    ...serve('ClusterService', context, rewindMethods),
    ...serve('ClusterService', context, historyMethods),
    ...serve('ClusterService', { ...context, ...createVersionReader(node) }, upgradeMethods),
    'ClusterService/GetShardMap': async (request) => ({
      ...maps.get(request),
      featureLevel: context.router.level,
    }),
    'EventService/ListEvents': (request, call) => events.list(request, call),
    'EventService/ListAuditEvents': (request, call) => audits.list(request, call),
  }
  const streams: Api['streams'] = {
    'EventService/WatchEvents': (call) =>
      events.watch(call).catch((error: unknown) => {
        reportRefusal(error, node.health.reachedLimits.record)
        throw error
      }),
    'ClusterService/WatchShardMap': (call) => maps.watch(call),
    'WorkerService/PollTasks': (call, demand) =>
      new PollStream(gateway, call as unknown as PollCall, demand).run(),
  }
  const write = (record: AuditRecord): void => node.metadata.journal.audit(record)
  const table = () => store.table
  const backlog = (): Promise<void> | undefined => node.metadata.journal.backlog()
  const keepsFields = (): boolean => isKnown(node.metadata.levels, 'auditedFields')
  const leveled = withFieldLevels(withCallerTrace(methods, tracer), {
    isUpgraded: () => router.allows('allFields'),
    levels: () => node.metadata.levels,
    refresh: (timeoutMs) => store.refresh(timeoutMs),
  })
  const checked = withWriteGate(withKnownNamespaces(leveled, context), writeGate)
  const authorized = guard?.withAuthorization(checked) ?? checked
  const audited = withAudit(authorized, { clock, random, write, backlog, warn, table, keepsFields })
  return { unary: guard?.withAuthentication(audited) ?? audited, streams, gateway, maps, guard }
}

function createAccessGuard(node: ApiNode, warn: Warn): Guard | undefined {
  const { config, environment, resources: store, quorumBoundedClock: clock } = node
  if (config.access === undefined) return undefined
  const { rootKeyFile, tokens: rules } = config.access
  const readFile = (path: string): string => environment.readKeyFile(path)
  const rootKey = readRootKey(rootKeyFile, readFile)
  const tokens = rules === undefined ? undefined : new Tokens(rules, { clock, readFile, warn })
  const refusals = new Refusals({ clock, warn })
  return new Guard(new Callers(rootKey, { store, clock, tokens }), { store, clock, refusals })
}

/** Returns the number of shards, or throws a retryable error until the cluster is bootstrapped. */
function shardCountOf(node: ApiNode): number {
  const { shards } = node.topology
  if (shards > 0) return shards
  const message = 'the cluster is being bootstrapped; try again in a moment'
  throw new SchedulerError('NO_LEADER', message, { retryAfterMs: 200 })
}

export interface PublicServer {
  /**
   * Sets the gRPC health status. The server's overall status mirrors `/readyz`, and the status of
   * the service named `serving` mirrors `/servingz`.
   */
  setServing(serving: boolean, service?: 'serving'): void
  /** Answers a call of `Service/Method` that came through the REST gateway. */
  answer(
    path: string,
    request: object,
    call: Pick<CallContext, 'peer' | 'proof' | 'trace' | 'hasHungUp' | 'userAgent'>,
  ): Promise<object>
  /** Logs the calls that access control refuses. It is undefined if access control is off. */
  readonly refusals: Refusals | undefined
  readonly gatewayAuditor: Pick<GatewayAuditor, 'repairCount'>
  close(): Promise<void>
}

interface Options {
  readonly onError: (path: string, error: unknown) => void
  readonly security: PortSecurity | undefined
  /** The handlers to serve. They default to `buildApiHandlers(node)`. */
  readonly api?: Api
}

/** Starts listening on the client port. Rejects if the port is in use. */
export async function startPublicServer(node: ApiNode, options: Options): Promise<PublicServer> {
  const { onError, security } = options
  const server = new Server({
    'grpc.max_receive_message_length': apiLimits.requestBytesMax,
    'grpc.max_concurrent_streams': callsMax,
    'grpc-node.flow_control_window': 8 << 20,
    'grpc.enable_channelz': 0,
  })
  const api = options.api ?? buildApiHandlers(node)
  const { guard, gateway, maps } = api
  const limitLongPolls = (protocol: 'http' | 'grpc', count: number): LongPolls =>
    new LongPolls({ protocol, ...divideCalls(count), onRefusal: node.health.reachedLimits.record })
  const grpcPolls = limitLongPolls('grpc', callsMax)
  const httpPolls = limitLongPolls('http', computeHttpConnectionsMax())
  const certificates = new PeerIdentities<string>()
  const proofOf = (call: GrpcCall): Proof => ({
    authorization: String(call.metadata.get('authorization')[0] ?? ''),
    certificate: certificates.findName(call),
  })
  const createUnaryHandler = (path: string) => {
    const maxMs = findDeadlineMaxMs(path)
    const readsTrace = path === tracedMethod && node.environment.tracer !== undefined
    const limits = { clock: node.clock, maxMs, readsTrace, proofOf: guard && proofOf }
    return unboxRequest(unary(limits, grpcPolls.limit(path, findHandler(api, path)), onError))
  }
  const calls = new CallStreams({ clock: node.clock, methods: listStreamedMethods(api), onError })
  const streams: Api['streams'] = {
    ...api.streams,
    'TaskService/StreamCalls': (call) => calls.serve(call as never, guard && proofOf(call)),
  }
  const createStreamHandler = (path: string, open = streams[path]) => {
    // grpc-js answers UNIMPLEMENTED for a method without a handler.
    if (open === undefined) return undefined
    if (guard === undefined) return serverStream(open, onError)
    return serverStream(
      (call) => guard.protectStream(path, open, proofOf(call))(call, () => {}),
      onError,
    )
  }
  for (const name of serviceNames) {
    const definition = withBoxedRequests(defineService(name))
    const methods = Object.entries(definition).map(
      ([method, { requestStream, responseStream }]) => {
        const path = `${name}/${method}`
        return [
          method,
          requestStream || responseStream ? createStreamHandler(path) : createUnaryHandler(path),
        ]
      },
    )
    server.addService(definition, Object.fromEntries(methods) as UntypedServiceImplementation)
  }
  const reflection = createStreamHandler(reflectionMethod, reflectionHandler(reflectedServices))
  const versions: object = { v1: reflection, v1alpha: reflection }
  server.addService(reflectionDefinition, versions as UntypedServiceImplementation)
  const health = new HealthImplementation({ '': 'NOT_SERVING', serving: 'NOT_SERVING' })
  health.addToServer(server)
  const giveToGrpc = createInjector(server)
  const port = createPort(security, (socket) => {
    const isTrusted =
      guard === undefined || certificates.register(socket, clientCertificateName(socket))
    if (isTrusted) giveToGrpc(socket)
    else socket.destroy()
  })
  await new Promise<void>((resolve, reject) => {
    port.once('error', reject)
    const own = hostAndPort(node.ownAddress().client)
    port.listen({ ...own, host: node.config.client.listenHost ?? own.host }, resolve)
  })
  return {
    answer: (path, request, call) => {
      const timeoutMs = hasLongDeadline(path) ? waitMaxMs : defaultDeadlineMs
      const handle = httpPolls.limit(path, findHandler(api, path))
      return handle(request as never, createCallContext(node.clock, timeoutMs, call))
    },
    refusals: guard?.refusals,
    gatewayAuditor: gateway.auditor,
    setServing: (serving, service) =>
      health.setStatus(service ?? '', serving ? 'SERVING' : 'NOT_SERVING'),
    close: async () => {
      port.close()
      gateway.stop(workersGraceMs)
      maps.stop()
      await gateway.waitForGrants()
      calls.stop()
      await shutDown(server, shutdownGraceMs).finally(() => gateway.close())
    },
  }
}

function defineService(name: ServiceName): ServiceDefinition {
  return withBoundedRequests(serviceDefinition(name) as unknown as ServiceDefinition)
}

function listStreamedMethods(api: Api): Map<string, StreamedMethod> {
  const methods = new Map<string, StreamedMethod>()
  for (const [name, definition] of Object.entries(defineService('TaskService'))) {
    if (definition.responseStream) continue
    const path = `TaskService/${name}`
    const maxMs = findDeadlineMaxMs(path)
    methods.set(name, { definition, handle: findHandler(api, path), maxMs })
  }
  return methods
}

function findDeadlineMaxMs(path: string): number {
  return hasLongDeadline(path) ? waitMaxMs : deadlineMaxMs
}

function findHandler({ unary: known }: Api, path: string): Handler {
  const message = `sched.v1.${path} is not part of this version yet; see docs/reference/methods.md`
  return known[path] ?? (() => Promise.reject(new SchedulerError('UNIMPLEMENTED', message)))
}
