// Versions and streams the shard map, which clients use to send their calls directly to the shards'
// leaders.
//
// A version combines a time on this node's clock with the node's id. A map includes every change
// that the node noticed before that time, so a client that sends its version gets a map only after
// a later change. A client with a version from another node always gets the map, because that
// node's knowledge may have been out of date.

import type { ServerWritableStream } from '@grpc/grpc-js'
import { type Clock, pause } from '#base/clock'
import type { Output } from '#engine/kernel/wire-types'
import type { MessageOutputs } from '#proto'
import { tooManyStreams } from '../service/errors.ts'

/** The maximum number of WatchShardMap streams that one node serves at the same time. */
export const mapWatchersMax = 1_024
/** The interval at which the map is checked for changes while there are streams. */
const pollIntervalMs = 100
/**
 * A version is `time * nodeSlots + node id`. The remaining bits of a 53-bit integer hold any time
 * in this century.
 */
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
  get({
    knownMapVersion,
  }: MessageOutputs['GetShardMapRequest']): Pick<Output<'GetShardMapResponse'>, 'shardMap'> {
    this.refresh()
    return { shardMap: this.getMapIfNewer(Number(knownMapVersion))?.shardMap ?? null }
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

  /** Returns the map as of the last refresh, or undefined if it has not changed since `version`. */
  private getMapIfNewer(version: number) {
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
      const update = this.getMapIfNewer(version)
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
      // Compare the times of change, because a GetShardMap call may already have refreshed the map
      // since the last poll.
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
