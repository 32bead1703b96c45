// Group 0: what the whole cluster agrees on. Its nodes, where the shards live, and the resources
// (namespaces, queues, calendars, operations).
// Owns: the directory's state machine.  Does not: act on it (node.ts does), or know how nodes and
// placement change (topology.ts).
// Small and rarely written: its state is one value, replaced as a whole.

import { Packr } from 'msgpackr'
import type { LogIndex, Term } from '#base/brand'
import { withoutBackups } from '#engine/catalog/operation-record'
import {
  type ChangeResources,
  noResources,
  type ResourceOutcome,
  ResourceTable,
  type StoredResources,
} from '#engine/catalog/resource-table'
import { EventLog } from '#engine/shard/event-log'
import { asMembership } from '#engine/shard/replica'
import { installStream, snapshotOf, stageStream } from '#engine/shard/shard-snapshot'
import type { Entry, Membership, SnapshotMeta } from '#raft/core'
import type { GroupHandle } from '#raft/host'
import type { SnapshotAnswer, SnapshotCut, SnapshotStream, StateMachine } from '#raft/host/ports'
import { keys, stagedChunks, type StateStore } from '#storage'
import { AuditLog, type AuditTotals } from './audit-log.ts'
import { type NodeSigns, noSigns, type Note, resourceEvents } from './journal.ts'
import {
  type AdmissionOutcome,
  applyTopology,
  emptyTopology,
  metadataGroupId,
  type Topology,
  type TopologyCommand,
} from './topology.ts'

export type MetadataCommand =
  | TopologyCommand
  /** Namespaces, queues and the like change (resources/). */
  | { readonly type: 'ChangeResources'; readonly set: ChangeResources }
  | Note

export type MetadataOutcome = 'done' | 'refused' | AdmissionOutcome | ResourceOutcome

const packr = new Packr({ useRecords: false })

interface Stored {
  readonly index: number
  readonly term: number
  readonly membership: Membership
  readonly state: Topology
  /** Absent in what older versions wrote. */
  readonly resources?: StoredResources
  /** Absent in what older versions wrote, as the next one is. */
  readonly signs?: NodeSigns
  readonly audits?: AuditTotals
}

/**
 * The stored directory as it begins in a new cluster: its resources, and nothing of who was in the
 * old one. Backups under way were the old one's.
 */
export function restoredDirectory(
  bytes: Uint8Array,
  { meta, state }: { readonly meta: SnapshotMeta; readonly state: Topology },
): Uint8Array {
  const { resources } = packr.unpack(bytes) as Stored
  const { index, term, membership } = meta
  const kept = resources === undefined ? {} : { resources: withoutBackups(resources) }
  return packr.pack({ index, term, membership, state, ...kept } satisfies Stored)
}

/** The stored directory, with another place in another log. */
export function movedDirectory(bytes: Uint8Array, meta: SnapshotMeta): Uint8Array {
  return packr.pack({ ...(packr.unpack(bytes) as Stored), ...meta } satisfies Stored)
}

/** Nodes and placement as they are on this disk; undefined: there is no directory on it. */
export function storedTopology(store: Pick<StateStore, 'get'>): Topology | undefined {
  const bytes = store.get(keys.metaKey(metadataGroupId))
  return bytes === undefined ? undefined : (packr.unpack(bytes) as Stored).state
}

export function encodeMetadataCommand(command: MetadataCommand): Uint8Array {
  return packr.pack(command)
}

export interface DirectoryOptions {
  readonly store: StateStore
  readonly bootstrap: Membership
  readonly auditKeptDays: number
  readonly wallMs: () => number
  readonly onChange: (state: Topology) => void
  /** Namespaces, queues and the like are others now. */
  readonly onResources: () => void
  readonly onFatal: (error: unknown) => void
}

export class Directory implements StateMachine {
  private readonly o: DirectoryOptions
  private readonly store: StateStore
  private handle: GroupHandle | undefined
  private current: Stored
  private table: ResourceTable
  private durableIndex: number
  private flushing: Promise<void> | undefined

  private eventLog!: EventLog
  private auditLog!: AuditLog

  private constructor(options: DirectoryOptions) {
    this.o = options
    this.store = options.store
    this.current = this.load() ?? {
      index: 0,
      term: 0,
      membership: options.bootstrap,
      state: emptyTopology,
    }
    this.table = new ResourceTable(this.current.resources ?? noResources)
    this.durableIndex = this.current.index
  }

  static async open(options: DirectoryOptions): Promise<Directory> {
    const directory = new Directory(options)
    await directory.openLogs()
    return directory
  }

  private async openLogs(): Promise<void> {
    const { store, current, o } = this
    this.eventLog = await EventLog.open(store, metadataGroupId, current.index)
    const { audits: totals } = current
    const keptDays = o.auditKeptDays
    this.auditLog = new AuditLog({ store, group: metadataGroupId, totals, keptDays })
  }

  private load(): Stored | undefined {
    const bytes = this.store.get(keys.metaKey(metadataGroupId))
    return bytes === undefined ? undefined : (packr.unpack(bytes) as Stored)
  }

  get state(): Topology {
    return this.current.state
  }

  get events(): EventLog {
    return this.eventLog
  }

  get audits(): AuditLog {
    return this.auditLog
  }

  /** Nodes of which something bad was told last. */
  get signs(): NodeSigns {
    return this.current.signs ?? noSigns
  }

  get resources(): ResourceTable {
    return this.table
  }

  get appliedIndex(): LogIndex {
    return this.current.index as LogIndex
  }

  /** Where the log has to go on after a start, and with whom. */
  get durable(): SnapshotMeta {
    const { index, term, membership } = this.current
    return {
      index: index as LogIndex,
      term: term as Term,
      membership: asMembership(membership),
    }
  }

  bind(handle: GroupHandle): void {
    this.handle = handle
  }

  attach(_resume: () => void): void {
    // It never stops to load: its whole state is in memory.
  }

  apply(entries: readonly Entry[], results: unknown[]): number {
    const before = this.current.state
    const { generation } = this.table
    for (const entry of entries) {
      const command =
        entry.kind === 'command' ? (packr.unpack(entry.payload) as MetadataCommand) : undefined
      results.push(this.applyCommand(command, entry.index))
      this.current = { ...this.current, index: entry.index, term: entry.term }
    }
    if (this.current.state !== before) this.o.onChange(this.current.state)
    if (this.table.generation !== generation) this.o.onResources()
    return entries.length
  }

  private applyCommand(command: MetadataCommand | undefined, index: number): MetadataOutcome {
    if (command === undefined) return 'done'
    if (command.type === 'ChangeResources') return this.changeResources(command.set, index)
    if (command.type === 'Note') {
      this.eventLog.append(index, command.events)
      this.auditLog.append(index, command.audits)
      const { signs } = command
      if (signs !== undefined) this.current = { ...this.current, signs }
      return 'done'
    }
    const { state, outcome } = applyTopology(this.current.state, command, index)
    if (state !== this.current.state) this.current = { ...this.current, state }
    return outcome
  }

  private changeResources(set: ChangeResources, index: number): ResourceOutcome {
    const queues = set.changes.filter(({ kind }) => kind === 'queue')
    const before = new Map(queues.map(({ key }) => [key, this.table.get('queue', key)]))
    const outcome = this.table.apply(set)
    if (outcome.ok && !outcome.repeated) {
      const events = resourceEvents(set, before)
      if (events.length > 0) this.eventLog.append(index, events)
    }
    return outcome
  }

  /** Called now and then: writes what changed. */
  maintain(): void {
    const { index } = this.current
    // A disk on which nothing was applied yet stays empty: it tells by that that it is new.
    const isHidden = index === 0 || this.auditLog.isHidden
    if ((index === this.durableIndex && isHidden) || this.flushing !== undefined) return
    this.flush().catch(this.o.onFatal)
  }

  async flush(onDurable: () => void = () => {}): Promise<void> {
    while (this.flushing !== undefined) await this.flushing
    if (this.handle === undefined) return
    this.flushing = this.flushNow(this.handle, onDurable).finally(() => {
      this.flushing = undefined
    })
    await this.flushing
  }

  private async flushNow(handle: GroupHandle, onDurable: () => void): Promise<void> {
    const outdated = await this.auditLog.outdated(this.o.wallMs())
    const hidden = await this.auditLog.hidden()
    const meta = handle.appliedMeta()
    // A snapshot is being swapped in, and must not be written over.
    if (meta === undefined) return
    const batch = this.store.batch()
    const { membership } = meta
    const audits = this.auditLog.flushInto(batch, { outdated, hidden }, this.current.index)
    this.eventLog.flushInto(batch, this.current.index)
    const resources = this.table.stored()
    const stored: Stored = { ...this.current, membership, resources, audits }
    batch.put(keys.metaKey(metadataGroupId), packr.pack(stored))
    await this.store.write(batch)
    this.durableIndex = stored.index
    this.auditLog.flushed()
    this.eventLog.flushed()
    handle.flushed(meta)
    onDurable()
  }

  async cutSnapshot(): Promise<SnapshotCut | undefined> {
    const { store } = this
    let cut: SnapshotCut | undefined
    await this.flush(() => {
      const stored = this.load()
      if (stored === undefined) return
      const meta: SnapshotMeta = {
        index: stored.index as LogIndex,
        term: stored.term as Term,
        membership: asMembership(stored.membership),
      }
      cut = snapshotOf({ store, group: metadataGroupId, meta })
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
    this.current = this.load() ?? this.current
    this.table = new ResourceTable(this.current.resources ?? noResources)
    this.durableIndex = this.current.index
    await this.openLogs()
    this.o.onChange(this.current.state)
    this.o.onResources()
  }

  async stop(): Promise<void> {
    await this.flush()
  }
}
