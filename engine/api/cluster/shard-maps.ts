// Where the leaders are, as this node knows it: once, or again whenever it changes.
// Owns: the versions of the map, the streams of it.  Does not: know what is in it.
// A version is the time by this node's clock, and whose clock that is. A map that was read at a
// moment has all that changed before, so whoever names its version is told what was noticed since.
// Nothing follows from the version of another node, which may know less: the answer is the map.

import type { ServerWritableStream } from '@grpc/grpc-js'
import { type Clock, pause } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'

/** Streams of the map that one node serves at the same time. */
export const mapWatchersMax = 1_024
/** A change is noticed within this. */
const lookEveryMs = 100
/** Places for the node in a version: what is left of 53 bits is enough for this century. */
const nodePlaces = 1 << 11

type WatchRequest = MessageOutputs['WatchShardMapRequest']
export type MapCall = Pick<
  ServerWritableStream<WatchRequest, object>,
  'write' | 'on' | 'once' | 'cancelled'
> & { readonly request: WatchRequest }

interface MapStream {
  readonly news: () => void
  readonly end: () => void
}

export interface ShardMapsOptions {
  readonly self: number
  readonly clock: Clock
  /** The map without its version. */
  readonly read: () => object
}

export class ShardMaps {
  private readonly o: ShardMapsOptions
  private map: object = {}
  private known = ''
  private changedAt = 0
  /** The newest time that anybody was given in a version. */
  private latest = 0
  private readonly streams = new Set<MapStream>()
  private isLooking = false
  private isStopped = false

  constructor(options: ShardMapsOptions) {
    this.o = options
  }

  /** Unset: nothing has changed since that version. */
  get({ knownMapVersion }: MessageOutputs['GetShardMapRequest']): object {
    this.look()
    return { shardMap: this.newerThan(Number(knownMapVersion))?.shardMap ?? null }
  }

  private look(): void {
    this.map = this.o.read()
    const text = JSON.stringify(this.map)
    const nowMs = this.o.clock.wallMs()
    if (text !== this.known) {
      this.known = text
      this.changedAt = Math.max(this.latest + 1, nowMs)
    }
    this.latest = Math.max(this.latest, this.changedAt, nowMs)
  }

  /** By the last look. */
  private newerThan(version: number) {
    const own = this.o.self % nodePlaces
    const time = version % nodePlaces === own ? Math.floor(version / nodePlaces) : 0
    if (time >= this.changedAt && time <= this.latest) return undefined
    const newest = this.latest * nodePlaces + own
    return { version: newest, shardMap: { ...this.map, mapVersion: String(newest) } }
  }

  /**
   * Until the caller hangs up or the node stops. Nothing waits for a slow reader: when it has room
   * again it gets the map of then.
   */
  async watch(call: MapCall): Promise<void> {
    if (this.streams.size >= mapWatchersMax) {
      throw new SchedulerError('OVERLOADED', 'this node serves as many streams as it may', {
        metadata: { limit: 'mapWatchersMax' },
        retryAfterMs: 1_000,
      })
    }
    let isOver = call.cancelled || this.isStopped
    let hasRoom = true
    let wake = (): void => {}
    const end = (): void => {
      isOver = true
      wake()
    }
    const stream = { end, news: () => hasRoom && wake() }
    for (const sign of ['cancelled', 'close', 'error']) call.once(sign, end)
    call.on('drain', () => {
      hasRoom = true
      wake()
    })
    this.streams.add(stream)
    this.look()
    void this.keepLooking()
    let version = Number(call.request.knownMapVersion)
    while (!isOver) {
      const woken = new Promise<void>((resolve) => (wake = resolve))
      const news = this.newerThan(version)
      if (news !== undefined) hasRoom = call.write({ shardMap: news.shardMap })
      version = news?.version ?? version
      await woken
    }
    this.streams.delete(stream)
  }

  /** One look for all streams, as long as there are any. */
  private async keepLooking(): Promise<void> {
    if (this.isLooking) return
    this.isLooking = true
    let told = this.changedAt
    while (this.streams.size > 0) {
      await pause(this.o.clock, lookEveryMs)
      this.look()
      // Somebody else may have looked first.
      if (this.changedAt === told) continue
      told = this.changedAt
      for (const stream of this.streams) stream.news()
    }
    this.isLooking = false
  }

  /** Ends every stream, in peace. */
  stop(): void {
    this.isStopped = true
    for (const stream of this.streams) stream.end()
  }
}
