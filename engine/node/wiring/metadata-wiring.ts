// Starts this node's metadata replica and creates the metadata leader's background jobs.

import { defined } from '#base/assert'
import type { NodeId } from '#base/brand'
import { withAudit } from '#engine/api/audit/audit-trail'
import { createBundlingJob } from '#engine/background/backup/archive-bundler'
import { BackupChecker } from '#engine/background/backup/backup-checker'
import { BackupScheduler } from '#engine/background/backup/backup-scheduler'
import { LocationWatch } from '#engine/background/backup/location-watch'
import { createRecoveryStampJob } from '#engine/background/backup/recovery-stamp-job'
import { CalendarChanges } from '#engine/api/calendars/calendar-changes'
import { CalendarRefresher } from '#engine/background/calendar-follower'
import { IcalDownloads } from '#engine/background/ical-download'
import type { ApiNode } from '#engine/api/cluster/api-node'
import { readFindings } from '#engine/api/cluster/cluster-findings'
import { createRebalanceJob } from '#engine/background/auto-rebalance'
import { DeclarationApplier } from '#engine/api/config/waiting-declarations'
import { ForecastWatch } from '#engine/background/forecast-watch'
import type { Dispatcher } from '#engine/background/notifications/dispatcher'
import { notificationJobs } from '#engine/background/notifications/notification-jobs'
import { operationSteps } from '#engine/operations/operation-steps'
import { OperationRunner } from '#engine/operations/runner/operation-runner'
import { AcknowledgementPruner } from '#engine/background/acknowledgement-pruner'
import { ProblemReader } from '#engine/api/problems/problem-reader'
import { QueueWatch } from '#engine/background/queue-watch'
import { ChildSettler } from '#engine/background/child-settler'
import { computeClusterLevel } from '#engine/cluster/metadata/feature-levels'
import { Trimmer } from '#engine/background/trimmer'
import { resourceHandlers, type ResourceServicesContext } from '#engine/server/resource-handlers'
import type { LeaderJobContext } from '#engine/api/service/leader-job'
import { listAllWorkers } from '#engine/api/workers/list-workers'
import type { OperationKind } from '#engine/catalog/operation-record'
import { ResourceView } from '#engine/catalog/resource-view'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import { reportedRaftGroupStatus } from '#engine/cluster/metadata/raft-group-status'
import { MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import { metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import { callPeer } from '#engine/cluster/transport/peer-call'
import { type BackgroundJob, enableOnlyIf } from '#engine/kernel/background/scheduler'
import type { LoggedEvent } from '#engine/shard/event-log'
import { fingerprintKeys } from '#engine/kernel/recovery-stamp'
import { createStoreOpener } from './backup-wiring.ts'
import type { RunningMember } from '../replicas/replica-manager.ts'
import { listSendingPeers, type NodeParts } from '../replicas/shard-set.ts'

export function startMetadataGroup(
  node: NodeParts,
  { id, bootstrap }: RunningMember,
  onChange: (state: Topology) => void,
): Promise<MetadataGroup> {
  const { self, store, host, clock, warn, onFatal, peers } = node
  return MetadataGroup.start({
    self,
    store,
    host,
    clock,
    warn,
    onFatal,
    bootstrap,
    onChange,
    cluster: node.config.cluster,
    raftConfig: { ...node.raftConfig, self: id },
    restore: (durable) => node.restoreRaftGroup(metadataGroupId, durable, bootstrap),
    askLeader: (to, body, timeoutMs) =>
      callPeer(node.transport, { kind: 'directory', from: self, to, body, timeoutMs }),
    onResources: () => node.shards.resourcesChanged(),
    isAlive: (other) => peers.isAlive(other as NodeId),
    reportedRaftGroupStatus: (nodes) => reportedRaftGroupStatus(node.cluster, nodes),
    levelOf: (other) => (other === self ? commandLevel : peers.get(other as NodeId)?.commandLevel),
    versionOf: (other) => peers.versionOf(other as NodeId),
    clockOffsetMs: (other) => node.clocks.peers().find((peer) => peer.node === other)?.offsetMs,
  })
}

export interface LeaderWork {
  readonly jobs: readonly BackgroundJob[]
  readonly forecast: ForecastWatch
  readonly problems: ProblemReader
  readonly dispatcher: Dispatcher
  readonly backups: BackupChecker
  readonly backupLocation: LocationWatch
  /** Aborts the downloads and notifications that are in flight. */
  abortRequests(): void
}

export function createLeaderWork(node: NodeParts & ApiNode): LeaderWork {
  const { router, cluster, clock, warn, background, metadata: raftGroup } = node
  const { client } = raftGroup
  const context = {
    store: client,
    leads: () => !background.isStopped && raftGroup.leads(),
    background,
    router,
    cluster,
    clock,
    warn,
    view: new ResourceView(client),
    random: node.environment.random,
    allowNetworks: () => node.config.webhook.allowNetworks,
    route: node.environment.route,
    openStore: createStoreOpener(node),
    findFullNode: node.diskSpace.findFullNode,
    claimRoom: node.diskSpace.claimRoom,
    isChainEnded: () => node.archiver.isChainEnded,
    shardCount: () => raftGroup.state.shards,
    workers: () =>
      listAllWorkers({
        cluster,
        nodeIds: () => raftGroup.state.nodes.map(({ id }) => id as NodeId),
      }),
    emit: (event: LoggedEvent) => raftGroup.journal.event(event),
  }
  const ofBackups = { ...context, clock: node.quorumBoundedClock }
  const backupConfig = () => node.config.backup
  const keyFingerprints = () => fingerprintKeys(node.config, node.environment)
  const backups = new BackupScheduler({ ...ofBackups, keyFingerprints }, backupConfig)
  const checker = new BackupChecker(ofBackups, backupConfig)
  const backupLocation = new LocationWatch({
    ...context,
    config: () => node.config,
    onRecovered: () => backups.noteLocationRecovered(),
  })
  const steps = operationSteps({
    ...context,
    stopTimeoutMs: node.config.timing.stopTimeoutMs,
    clock: node.quorumBoundedClock,
    onCompleted: (backupId, location) => {
      backups.noteCompleted(backupId, location)
      node.emit({ type: 'backupCompleted', backupId, location })
    },
    topology: () => raftGroup.state,
    isAlive: (other) => node.peers.isAlive(other),
    propose: (command, timeoutMs) => client.propose(command, timeoutMs),
  })
  const operations = new OperationRunner({ ...context, ...createOperationGates(node), steps })
  const forecast = new ForecastWatch(context)
  const downloads = new IcalDownloads(context)
  const calendars = new CalendarRefresher({ ...context, downloads })
  const ofHealth = { ...context, readFindings: () => readFindings(node) }
  const problems = new ProblemReader({ ...ofHealth, knownForecast: forecast })
  const [evaluator, dispatcher] = notificationJobs({
    ...ofHealth,
    keyring: node.keyring,
    config: () => node.config,
    problems,
    listPeers: () => listSendingPeers(node),
  })
  const afterMigration: BackgroundJob[] = [
    ...backups.backgroundJobs(),
    ...checker.backgroundJobs(),
    backupLocation.backgroundJob(),
    createRecoveryStampJob(context, () => node.config),
    createBundlingJob(ofBackups, backupConfig),
    createRebalanceJob({
      ...context,
      isOn: () => node.config.cluster.autoRebalance,
      topology: () => raftGroup.state,
      isAlive: (other) => node.peers.isAlive(other),
    }),
    ...new Trimmer(context).backgroundJobs(),
    ...new ChildSettler({
      ...context,
      clusterLevel: () => computeClusterLevel(raftGroup.levels),
    }).backgroundJobs(),
    ...new QueueWatch(context).backgroundJobs(),
    ...forecast.backgroundJobs(),
    { name: 'download calendars', run: () => calendars.startDownloads() },
    ...new CalendarChanges(context).backgroundJobs(),
    ...new AcknowledgementPruner(context).backgroundJobs(),
    ...createDeclarationApplier(node, context).backgroundJobs(),
    ...evaluator.backgroundJobs(),
    { name: 'send notifications', run: () => dispatcher.startSending() },
  ]
  const jobs = [
    { name: 'start operations', run: () => operations.startOperations() },
    ...afterMigration.map((job) => enableOnlyIf(() => !node.isMigrating, job)),
    ...raftGroup.failureDetector.backgroundJobs(),
    ...raftGroup.replacer.backgroundJobs(),
  ]
  const abortRequests = (): void => {
    downloads.stop()
    dispatcher.stop()
  }
  return { jobs, forecast, problems, dispatcher, backups: checker, backupLocation, abortRequests }
}

function createOperationGates(node: NodeParts) {
  return {
    // An operator may have to remove several dead nodes before the migration. The records of those
    // operations must then stay as an older release would have written them (MIGRATION-1).
    mayStart: (kind: OperationKind) => !node.isMigrating || kind === 'OPERATION_KIND_REMOVE_NODE',
    storesTransfers: () => !node.isMigrating,
    isPostponing: () => node.background.load.defers('interruptible'),
  }
}

function createDeclarationApplier(
  node: NodeParts,
  context: Omit<ResourceServicesContext, 'testConnection'> & LeaderJobContext,
): DeclarationApplier {
  const handlers = resourceHandlers({
    ...context,
    clock: node.quorumBoundedClock,
    payloadBytesMax: () => node.config.tasks.payloadBytesMax,
    testConnection: () => Promise.reject(new Error('a declaration has no connections')),
  })
  const audited = withAudit(handlers, {
    ...context,
    keepsFields: () => true,
    write: (record) => node.metadata.journal.audit(record),
  })
  const declare = defined(audited['ConfigService/DeclareApplication'], 'it is a config method')
  return new DeclarationApplier({ ...context, declare })
}
