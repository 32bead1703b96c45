// Starts this node's metadata replica and injects the metadata leader's background jobs.

import type { NodeId } from '#base/brand'
import { BackupScheduler } from '#engine/api/backup/backup-scheduler'
import { CalendarChanges } from '#engine/api/calendars/calendar-changes'
import { CalendarFollower } from '#engine/api/calendars/calendar-follower'
import { IcalDownloads } from '#engine/api/calendars/ical-download'
import { AutoRebalance } from '#engine/api/cluster/auto-rebalance'
import { ForecastWatch } from '#engine/api/forecast/forecast-watch'
import { notificationJobs } from '#engine/api/notifications/notification-jobs'
import { operationSteps } from '#engine/api/operation-steps'
import { OperationRunner } from '#engine/api/operations/operation-runner'
import { AcknowledgementSweeper } from '#engine/api/problems/acknowledgement-sweeper'
import { QueueWatch } from '#engine/api/queues/queue-watch'
import { Trimmer } from '#engine/api/queues/trimmer'
import { allWorkers } from '#engine/api/workers/list-workers'
import { ResourceView } from '#engine/catalog/resource-view'
import { commandLevel, isKnown } from '#engine/cluster/metadata/feature-levels'
import { reportedGroupStatus } from '#engine/cluster/metadata/group-status'
import { type LeaderJob, MetadataGroup } from '#engine/cluster/metadata/metadata-group'
import { metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import { callPeer } from '#engine/cluster/transport/peer-call'
import type { LoggedEvent } from '#engine/shard/event-log'
import { storeOpenerOf } from './backup-wiring.ts'
import type { RunningMember } from './replica-manager.ts'
import type { NodeParts } from './shard-set.ts'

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
    restore: (durable) => node.restoreGroup(metadataGroupId, durable, bootstrap),
    askLeader: (to, body, timeoutMs) =>
      callPeer(node.transport, { kind: 'directory', from: self, to, body, timeoutMs }),
    jobs: (group) => leaderJobs(node, group),
    onResources: () => node.shards.resourcesChanged(),
    isAlive: (other) => peers.isAlive(other as NodeId),
    reportedGroupStatus: (nodes) => reportedGroupStatus(node.cluster, nodes),
    levelOf: (other) => (other === self ? commandLevel : peers.get(other as NodeId)?.commandLevel),
    clockOffsetMs: (other) => node.clocks.peers().find((peer) => peer.node === other)?.offsetMs,
  })
}

function leaderJobs(node: NodeParts, group: MetadataGroup): LeaderJob[] {
  const { router, cluster, clock, warn } = node
  const { client, leads } = group
  const context = {
    store: client,
    leads,
    router,
    cluster,
    clock,
    warn,
    view: new ResourceView(client),
    random: node.environment.random,
    allowNetworks: () => node.config.webhook.allowNetworks,
    route: node.environment.route,
    openStore: storeOpenerOf(node),
    isChainEnded: () => node.archiver.isChainEnded,
    shardCount: () => group.state.shards,
    workers: () =>
      allWorkers({ cluster, nodeIds: () => group.state.nodes.map(({ id }) => id as NodeId) }),
    emit: (event: LoggedEvent) => group.journal.event(event),
  }
  const steps = operationSteps({
    ...context,
    clock: node.quorumBoundedClock,
    onCompleted: (backupId, location) => node.emit({ type: 'backupCompleted', backupId, location }),
    topology: () => group.state,
    isAlive: (other) => node.peers.isAlive(other),
    propose: (command, timeoutMs) => client.propose(command, timeoutMs),
  })
  return [
    new OperationRunner({ ...context, steps }),
    new BackupScheduler({ ...context, clock: node.quorumBoundedClock }, () => node.config.backup),
    new AutoRebalance({
      ...context,
      isOn: () => node.config.cluster.autoRebalance,
      topology: () => group.state,
      isAlive: (other) => node.peers.isAlive(other),
    }),
    new Trimmer(context),
    new QueueWatch(context),
    new ForecastWatch({
      ...context,
      isInPeak: () => node.shards.isInPeak(),
      mayEmit: () => isKnown(group.levels, 'FORECAST_LATE'),
    }),
    new CalendarFollower({ ...context, downloads: new IcalDownloads(context) }),
    new CalendarChanges(context),
    new AcknowledgementSweeper(context),
    ...notificationJobs({ ...context, keyring: node.keyring, config: () => node.config }),
  ]
}
