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
import { accessHandlers } from '#engine/api/access/access-service'
import { Callers, readRootKey } from '#engine/api/access/callers'
import { Guard } from '#engine/api/access/guard'
import { Refusals } from '#engine/api/access/refusals'
import { Tokens } from '#engine/api/access/tokens'
import { AuditService } from '#engine/api/audit/audit-service'
import { withAudit } from '#engine/api/audit/audit-trail'
import { backupMethods } from '#engine/api/backup/backup-service'
import type { ApiNode } from '#engine/api/cluster/api-node'
import { clusterMethods, shardMap } from '#engine/api/cluster/cluster-service'
import { readFindings } from '#engine/api/cluster/cluster-findings'
import { rewindMethods } from '#engine/api/cluster/rewind-service'
import { maintenanceMethods } from '#engine/api/cluster/maintenance-service'
import { nodeMethods } from '#engine/api/cluster/node-service'
import { pauseMethods } from '#engine/api/cluster/pause-service'
import { recoveryMethods } from '#engine/api/cluster/recovery-service'
import { replicaMethods } from '#engine/api/cluster/replica-service'
import { ShardMaps } from '#engine/api/cluster/shard-maps'
import { upgradeMethods, createVersionReader } from '#engine/api/cluster/upgrade-service'
import { EventService } from '#engine/api/events/event-service'
import { historyMethods } from '#engine/api/history/history-service'
import { jobService } from '#engine/api/jobs/job-service'
import { ChannelSender } from '#engine/api/notifications/channel-sender'
import { channelMethods } from '#engine/api/notifications/channel-service'
import { operationMethods } from '#engine/api/operations/operation-service'
import { ProblemReader } from '#engine/api/problems/problem-reader'
import { problemMethods } from '#engine/api/problems/problem-service'
import {
  reflectionDefinition,
  reflectionHandler,
  reflectionMethod,
} from '#engine/api/reflection/reflection-service'
import { withAnswerTurns } from '#engine/api/request/answer-turns'
import { withBoundedRequests } from '#engine/api/request/bounded-requests'
import { OpenRequests, withBoxedRequests } from '#engine/api/request/boxed-requests'
import { callsMax, computeHttpConnectionsMax, divideCalls } from '#engine/api/request/call-capacity'
import { CallStreams, type StreamedMethod } from '#engine/api/request/call-streams'
import { tracedMethod, withCallerTrace } from '#engine/api/request/caller-trace'
import type { CallContext, Proof } from '#engine/api/request/context'
import { withFieldLevels } from '#engine/api/request/field-levels'
import { withKnownNamespaces } from '#engine/api/request/known-namespace'
import { hasLongDeadline, LongPolls, reportRefusal } from '#engine/api/request/long-polls'
import { type Handler, type Handlers, serve } from '#engine/api/request/methods'
import { withMigrationGate, withMigrationGateOnStreams } from '#engine/api/request/migration-gate'
import {
  createCallContext,
  deadlineMaxMs,
  defaultDeadlineMs,
  serverStream,
  type StreamHandler,
  unary,
  waitMaxMs,
} from '#engine/api/request/status'
import { withWorkTurns } from '#engine/api/request/work-turns'
import { createWriteGate, withWriteGate } from '#engine/api/request/write-gate'
import { resourceHandlers } from './resource-handlers.ts'
import { credentialMethods } from '#engine/api/secrets/credential-service'
import { webhookSecretMethods } from '#engine/api/secrets/webhook-secret-service'
import type { Warn } from '#engine/api/service/leader-job'
import { targetMethods } from '#engine/api/targets/target-service'
import { taskService } from './task-handlers.ts'
import { awaitedMethods } from '#engine/gateway/awaited-service'
import { AdoptedQueues } from '#engine/gateway/adopted-queues'
import { WorkerGateway } from '#engine/gateway/gateway'
import { type GatewayAuditor, repairWarning } from '#engine/gateway/gateway-auditor'
import {
  createQuickWorkerList,
  listAllWorkers,
  workerListMethods,
} from '#engine/api/workers/list-workers'
import { workersHere } from '#engine/gateway/workers-here'
import { type PollCall, PollStream } from '#engine/gateway/poll-stream'
import { workerMethods } from '#engine/gateway/worker-service'
import { createVersionFinder } from '#engine/api/workers/worker-versions'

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
  const { findFullNode, claimRoom } = node.diskSpace
  const limits = { payloadBytesMax, listFullQueues, findFullNode, claimRoom }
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
  const audits = new AuditService(metadata, () => store.table)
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
  const keepsFields = (): boolean => !node.metadata.migration.isPending
  const leveled = withFieldLevels(withCallerTrace(withWorkTurns(methods, node.clock), tracer), {
    isUpgraded: () => router.allows('allFields'),
    levels: () => node.metadata.levels,
    refresh: (timeoutMs) => store.refresh(timeoutMs),
  })
  const checked = withWriteGate(withKnownNamespaces(leveled, context), writeGate)
  const authorized = guard?.withAuthorization(checked) ?? checked
  const keepsOperations = (): boolean => isKnown(node.metadata.levels, 'auditedOperations')
  const audit = { clock, random, write, backlog, warn, table, keepsFields, keepsOperations }
  const audited = withAudit(authorized, audit)
  const gated = withMigrationGate(audited, node)
  const calls = withAnswerTurns(guard?.withAuthentication(gated) ?? gated, node.clock)
  return { unary: calls, streams: withMigrationGateOnStreams(streams, node), gateway, maps, guard }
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
    call: Pick<CallContext, 'peer' | 'proof' | 'trace' | 'hasHungUp' | 'onSent' | 'userAgent'>,
  ): Promise<object>
  /** Without access control, every caller counts as authentic. */
  readonly isAuthentic: (proof: Proof) => Promise<boolean>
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
  const requests = new OpenRequests()
  const createUnaryHandler = (path: string) => {
    const maxMs = findDeadlineMaxMs(path)
    const readsTrace = path === tracedMethod && node.environment.tracer !== undefined
    const limits = { clock: node.clock, maxMs, readsTrace, proofOf: guard && proofOf }
    return requests.unbox(unary(limits, grpcPolls.limit(path, findHandler(api, path)), onError))
  }
  const streamed = listStreamedMethods(api)
  const calls = new CallStreams({ clock: node.clock, methods: streamed, requests, onError })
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
    isAuthentic: async (proof) => (await guard?.callers.isAuthentic(proof)) ?? true,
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
