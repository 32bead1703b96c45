// Versions and streams the shard map, by which clients route to leaders.
// A version is a time on this node's clock plus the node's id. A map includes every change noticed
// before its time, so a client that names its version gets a map only after a later change. Another
// node's version proves nothing, since that node may know less: it always gets the map.

import type { ServerWritableStream } from '@grpc/grpc-js'
import { type Clock, pause } from '#base/clock'
import type { Output } from '#engine/kernel/wire-types'
import type { MessageOutputs } from '#proto'
import { tooManyStreams } from '../service/errors.ts'

/** Streams of the map that one node serves at the same time. */
export const mapWatchersMax = 1_024
/** A change is noticed within this. */
const pollIntervalMs = 100
/** Values reserved for the node id in a version; the rest of 53 bits lasts this century. */
const nodeSlots = 1 << 11

type WatchRequest = MessageOutputs['WatchShardMapRequest']
export type MapCall = Pick<
  ServerWritableStream<WatchRequest, Output<'WatchShardMapResponse'>>,
  'write' | 'on' | 'once' | 'cancelled'
> & { readonly request: WatchRequest }

interface MapStream {
  readonly notify: () => void
  readonly end: () => void
}

export type UnversionedMap = Omit<Output<'ShardMap'>, 'mapVersion'>

export interface ShardMapsOptions {
  readonly self: number
  readonly clock: Clock
  readonly read: () => UnversionedMap
}

export class ShardMaps {
  private readonly options: ShardMapsOptions
  private map: UnversionedMap = { shardCount: 0, routes: [], nodes: [], clusterId: '' }
  private known = ''
  private changedAt = 0
  /** The newest time given out in a version. */
  private latest = 0
  private readonly streams = new Set<MapStream>()
  private isPolling = false
  private isStopped = false

  constructor(options: ShardMapsOptions) {
    this.options = options
  }

  /** The map is unset if nothing has changed since the known version. */
  get({ knownMapVersion }: MessageOutputs['GetShardMapRequest']): Output<'GetShardMapResponse'> {
    this.refresh()
    return { shardMap: this.newerThan(Number(knownMapVersion))?.shardMap ?? null }
  }

  private refresh(): void {
    this.map = this.options.read()
    const text = JSON.stringify(this.map)
    const nowMs = this.options.clock.wallMs()
    if (text !== this.known) {
      this.known = text
      this.changedAt = Math.max(this.latest + 1, nowMs)
    }
    this.latest = Math.max(this.latest, this.changedAt, nowMs)
  }

  /** As of the last refresh. */
  private newerThan(version: number) {
    const own = this.options.self % nodeSlots
    const time = version % nodeSlots === own ? Math.floor(version / nodeSlots) : 0
    if (time >= this.changedAt && time <= this.latest) return undefined
    const newest = this.latest * nodeSlots + own
    return { version: newest, shardMap: { ...this.map, mapVersion: String(newest) } }
  }

  /**
   * Runs until the caller disconnects or the node stops. Nothing is buffered for a slow reader:
   * once its stream drains, it gets the current map.
   */
  async watch(call: MapCall): Promise<void> {
    if (this.streams.size >= mapWatchersMax) throw tooManyStreams('mapWatchersMax')
    let isOver = call.cancelled || this.isStopped
    let hasRoom = true
    let wake = (): void => {}
    const end = (): void => {
      isOver = true
      wake()
    }
    const stream = { end, notify: () => hasRoom && wake() }
    for (const sign of ['cancelled', 'close', 'error']) call.once(sign, end)
    call.on('drain', () => {
      hasRoom = true
      wake()
    })
    this.streams.add(stream)
    this.refresh()
    void this.poll()
    let version = Number(call.request.knownMapVersion)
    for (;;) {
      if (isOver) break
      const woken = new Promise<void>((resolve) => (wake = resolve))
      const update = this.newerThan(version)
      if (update !== undefined) hasRoom = call.write({ shardMap: update.shardMap })
      version = update?.version ?? version
      await woken
    }
    this.streams.delete(stream)
  }

  /** One poll loop serves all streams, while there are any. */
  private async poll(): Promise<void> {
    if (this.isPolling) return
    this.isPolling = true
    let notifiedAt = this.changedAt
    while (this.streams.size > 0) {
      await pause(this.options.clock, pollIntervalMs)
      this.refresh()
      // GetShardMap may have noticed the change first, so times are compared.
      if (this.changedAt === notifiedAt) continue
      notifiedAt = this.changedAt
      for (const stream of this.streams) stream.notify()
    }
    this.isPolling = false
  }

  /** Ends every stream without an error. */
  stop(): void {
    this.isStopped = true
    for (const stream of this.streams) stream.end()
  }
}
