// The state machine of the metadata group (Raft group 0). It holds the cluster's topology,
// resources such as queues, node health, cluster events and the audit log. Resources, events and
// audit records have their own rows. The rest is small, so it is stored as one value, the meta row.

import { pack, unpack } from 'msgpackr'
import { defined } from '#base/assert'
import type { LogIndex, Term } from '#base/brand'
import { metadataSince } from '#base/feature-levels'
import {
  type ChangeResources,
  type ResourceOutcome,
  ResourceTable,
  type StoredResources,
} from '#engine/catalog/resource-table'
import { EventLog } from '#engine/shard/event-log'
import { asMembership } from '#engine/shard/flusher'
import { installStream, openShardSnapshot, stageStream } from '#engine/shard/shard-snapshot'
import type { Entry, Membership, SnapshotMeta } from '#raft/core'
import type { RaftGroupHandle } from '#raft/host'
import type { SnapshotAnswer, SnapshotCut, SnapshotStream, StateMachine } from '#raft/host/ports'
import { keys, stagedChunks, type StateBatch, stateLimits, type StateStore } from '#storage'
import { AuditLog, type AuditTotals } from './audit-log.ts'
import { type CatalogHead, CatalogRows } from './catalog-rows.ts'
import {
  allHealthy,
  type NodeHealth,
  type Note,
  deriveBackupEvents,
  derivePauseEvents,
} from './journal.ts'
import { applyTopology, type TopologyCommand } from './topology-commands.ts'
import { type AdmissionOutcome, emptyTopology, metadataGroupId, type Topology } from './topology.ts'
import { versionInForce } from './version-in-force.ts'

export type MetadataCommand =
  | TopologyCommand
  /** Changes namespaces, queues and other resources (catalog/). */
  | { readonly type: 'ChangeResources'; readonly set: ChangeResources }
  | Note

export type MetadataOutcome = 'done' | 'refused' | AdmissionOutcome | ResourceOutcome
export type Propose = (command: MetadataCommand, timeoutMs: number) => Promise<MetadataOutcome>

interface Stored extends SnapshotMeta {
  readonly state: Topology
  readonly resources?: CatalogHead
  /** The health of the nodes. The property name is a stored format. */
  readonly signs?: NodeHealth
  readonly audits?: AuditTotals
}

/** Rewrites the stored state for a restored cluster. Only resources and the audit log are kept. */
export async function writeRestoredMetadata(
  store: StateStore,
  { meta, state }: { readonly meta: SnapshotMeta; readonly state: Topology },
  change: (resources: StoredResources) => StoredResources,
): Promise<void> {
  const { resources: head, audits } = defined(load(store), 'a restored state has a meta row')
  const { rows, resources } = await CatalogRows.load(store, head)
  const batch = store.batch()
  // A restored cluster has the features of this build, so it needs no older form.
  const kept = { resources: rows.flushInto(batch, change(resources)), ...(audits && { audits }) }
  batch.put(keys.metaKey(metadataGroupId), pack({ ...meta, state, ...kept } satisfies Stored))
  await store.write(batch)
}

/** Returns the stored state with its log position and membership replaced by `meta`. */
export function setMetadataPosition(bytes: Uint8Array, meta: SnapshotMeta): Uint8Array {
  return pack({ ...(unpack(bytes) as Stored), ...meta } satisfies Stored)
}

/** Reads the topology from disk. Returns undefined if the metadata group has never flushed. */
export function readStoredTopology(store: Pick<StateStore, 'get'>): Topology | undefined {
  return load(store)?.state
}

function load(store: Pick<StateStore, 'get'>): Stored | undefined {
  const bytes = store.get(keys.metaKey(metadataGroupId))
  return bytes && (unpack(bytes) as Stored)
}

function toSnapshotMeta({ index, term, membership }: Stored): SnapshotMeta {
  return { index, term, membership: asMembership(membership) }
}

export function encodeMetadataCommand(command: MetadataCommand): Uint8Array {
  // `pack` returns a view of a large shared buffer, which the log's entry would keep alive.
  return new Uint8Array(pack(command))
}

export interface MetadataMachineOptions {
  readonly store: StateStore
  readonly bootstrap: Membership
  readonly auditKeptDays: number
  readonly wallMs: () => number
  readonly onChange: (state: Topology) => void
  /** Called after a resource has changed. */
  readonly onResources: () => void
  readonly onFatal: (error: unknown) => void
}

export class MetadataMachine implements StateMachine {
  private readonly options: MetadataMachineOptions
  private readonly store: StateStore
  private handle: RaftGroupHandle | undefined
  private current: Stored
  private durableIndex = 0
  private flushing: Promise<void> | undefined
  /** The catalog's generation when its rows were last written, and the meta row's part of it. */
  private written: { readonly generation: number; readonly head: CatalogHead } | undefined
  // `reload` sets these four fields, at startup and after a snapshot is installed.
  private catalogRows!: CatalogRows
  resources!: ResourceTable
  events!: EventLog
  audits!: AuditLog

  private constructor(options: MetadataMachineOptions) {
    this.options = options
    this.store = options.store
    const { bootstrap: membership } = options
    this.current = { index: 0 as LogIndex, term: 0 as Term, membership, state: emptyTopology }
  }

  static async open(options: MetadataMachineOptions): Promise<MetadataMachine> {
    const machine = new MetadataMachine(options)
    await machine.reload()
    return machine
  }

  private async reload(): Promise<void> {
    const { store, auditKeptDays: keptDays } = this.options
    const { resources: head, ...current } = load(store) ?? this.current
    const { rows, resources } = await CatalogRows.load(store, head)
    const { index, audits: totals } = current
    // The index and the catalog change in one turn, because readers judge one by the other.
    this.current = current
    this.catalogRows = rows
    this.resources = new ResourceTable(resources, this.resources)
    this.durableIndex = index
    this.events = await EventLog.open(store, metadataGroupId, index)
    this.audits = new AuditLog({ store, group: metadataGroupId, totals, keptDays })
  }

  get state(): Topology {
    return this.current.state
  }

  get health(): NodeHealth {
    return this.current.signs ?? allHealthy
  }

  get appliedIndex(): LogIndex {
    return this.current.index
  }

  /** The position and membership from which the log resumes at a start. */
  get durable(): SnapshotMeta {
    return toSnapshotMeta(this.current)
  }

  bind(handle: RaftGroupHandle): void {
    this.handle = handle
  }

  attach(_resume: () => void): void {
    // `apply` never pauses to load data, so there is nothing to resume.
  }

  apply(entries: readonly Entry[], results: unknown[]): number {
    const before = this.current.state
    const { generation } = this.resources
    for (const entry of entries) {
      const command =
        entry.kind === 'command' ? (unpack(entry.payload) as MetadataCommand) : undefined
      results.push(this.applyCommand(command, entry.index))
      this.current = { ...this.current, index: entry.index, term: entry.term }
    }
    if (this.current.state !== before) this.options.onChange(this.current.state)
    if (this.resources.generation !== generation) this.options.onResources()
    return entries.length
  }

  private applyCommand(command: MetadataCommand | undefined, index: number): MetadataOutcome {
    if (command === undefined) return 'done'
    if (command.type === 'ChangeResources') return this.changeResources(command.set, index)
    if (command.type === 'Note') {
      this.events.append(index, command.events)
      this.audits.append(index, command.audits)
      const { signs } = command
      if (signs !== undefined) this.current = { ...this.current, signs }
      return 'done'
    }
    const { state, outcome } = applyTopology(this.current.state, command, index)
    if (state !== this.current.state) this.current = { ...this.current, state }
    return outcome
  }

  private changeResources(set: ChangeResources, index: number): ResourceOutcome {
    const readAll = (wanted: 'queue' | 'operation') => {
      const changes = set.changes.filter(({ kind }) => kind === wanted)
      return new Map(changes.map(({ key }) => [key, this.resources.get(wanted, key)]))
    }
    const [queues, operations] = [readAll('queue'), readAll('operation')]
    const outcome = this.resources.apply(set)
    if (outcome.ok && !outcome.repeated) {
      const events = derivePauseEvents(set, queues)
      const ofBackups = deriveBackupEvents(set, operations)
      if (ofBackups.length > 0 && this.hasLevel(metadataSince.backupEvents))
        events.push(...ofBackups)
      if (events.length > 0) this.events.append(index, events)
    }
    return outcome
  }

  private hasLevel(level: number): boolean {
    return versionInForce(this.current.state, this.resources).level >= level
  }

  get wantsFlush(): boolean {
    const { index } = this.current
    // Do not flush before the first entry, because a new node is recognised by its empty disk.
    const isRedacted = index === 0 || this.audits.isRedacted
    return (index !== this.durableIndex || !isRedacted) && this.flushing === undefined
  }

  async flush(onDurable: () => void = () => {}): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    if (this.handle === undefined) return
    this.flushing = this.flushNow(this.handle, onDurable).finally(() => {
      this.flushing = undefined
    })
    await this.flushing
  }

  private async flushNow(handle: RaftGroupHandle, onDurable: () => void): Promise<void> {
    const outdated = await this.audits.findExpiredKeys(this.options.wallMs())
    const hidden = await this.audits.redactNextBatch()
    const meta = handle.appliedMeta()
    // There is no position while a snapshot is being installed, and a flush must not overwrite it.
    if (meta === undefined) return
    const batch = this.store.batch()
    const { membership } = meta
    const audits = this.audits.flushInto(batch, { outdated, hidden }, this.current.index)
    this.events.flushInto(batch, this.current.index)
    const stored: Stored = { ...this.current, membership, audits }
    batch.put(keys.metaKey(metadataGroupId), this.flushCatalog(batch, stored))
    await this.store.write(batch)
    this.durableIndex = stored.index
    this.audits.flushed()
    this.events.flushed()
    handle.flushed(meta)
    onDurable()
  }

  /** Adds the catalog's changes to the batch, and returns the value of the meta row. */
  private flushCatalog(batch: StateBatch, stored: Stored): Uint8Array {
    const { resources: table, catalogRows: rows } = this
    if (rows.isEmpty && versionInForce(stored.state, table).level < metadataSince.catalogRows) {
      const whole = pack({ ...stored, resources: table.toStored() } satisfies Stored)
      // An older version could not store a larger catalog either, so rows rule out no rollback.
      if (whole.length <= stateLimits.valueBytesMax) return whole
    }
    const { generation } = table
    if (this.written?.generation !== generation) {
      this.written = { generation, head: rows.flushInto(batch, table.toStored()) }
    }
    return pack({ ...stored, resources: this.written.head } satisfies Stored)
  }

  async cutSnapshot(): Promise<SnapshotCut | undefined> {
    const { store } = this
    let cut: SnapshotCut | undefined
    await this.flush(() => {
      const stored = load(store)
      cut =
        stored && openShardSnapshot({ store, group: metadataGroupId, meta: toSnapshotMeta(stored) })
    })
    return cut
  }

  stageSnapshot(stream: SnapshotStream): Promise<SnapshotAnswer> {
    return stageStream(this.store, metadataGroupId, stream)
  }

  stagedChunks(name: string): number {
    return stagedChunks(this.store, metadataGroupId, name)
  }

  async installSnapshot(meta: SnapshotMeta): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    await installStream(this.store, metadataGroupId, meta)
    await this.reload()
    this.options.onChange(this.current.state)
    this.options.onResources()
  }
}
