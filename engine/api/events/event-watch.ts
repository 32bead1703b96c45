// Streams events to one client and maintains its resume token. The stream buffers nothing: it reads
// the shards' event logs only as fast as the client consumes them. A client that falls behind by an
// hour, or by 100,000 events of one shard, gets EVENTS_GONE and must start again.

import type { ServerWritableStream } from '@grpc/grpc-js'
import type { Timer } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { Output } from '#engine/kernel/wire-types'
import type { EventsAnswer } from '#engine/leader/shard-calls'
import type { EventPosition } from '#engine/shard/event-log'
import type { MessageOutputs } from '#proto'
import { type EventContext, eventSources, readEvents } from './event-source.ts'
import {
  type Positions,
  type CompiledEventFilter,
  eventToWireIfMatching,
  writeToken,
} from './event-wire.ts'

export const eventLimits = {
  /** The maximum number of streams that one node serves at the same time. */
  watchersMax: 256,
  /** The maximum number of events in one message. They all come from the same shard. */
  eventsPerMessageMax: 200,
} as const

/** How long a long poll of a shard waits for new events. */
const waitMs = 2_000
const readTimeoutMs = 5_000
const heartbeatMs = 10_000
const retryDelayMs = 200

type WatchRequest = MessageOutputs['WatchEventsRequest']
type WatchResponse = Output<'WatchEventsResponse'>
export type WatchCall = Pick<
  ServerWritableStream<WatchRequest, WatchResponse>,
  'write' | 'end' | 'once' | 'cancelled'
> & {
  readonly request: WatchRequest
  /** Access control sets this if the caller is only a viewer. */
  readonly isRedacted?: boolean
}

/** Serves one WatchEvents call, with one read loop per shard and a single writer. */
export class EventWatch {
  private readonly context: EventContext
  private readonly call: WatchCall
  private readonly wanted: CompiledEventFilter
  /** The reader's position in each shard: the content of its resume token. */
  private readonly positions: Positions = new Map()
  /** Resolves when the reader disconnects or the stream fails. */
  private readonly over: PromiseWithResolvers<void> = Promise.withResolvers<void>()
  private ended = false
  private failure: unknown
  private writing: Promise<void> = Promise.resolve()

  constructor(context: EventContext, call: WatchCall, wanted: CompiledEventFilter) {
    this.context = context
    this.call = call
    this.wanted = wanted
    const end = (): void => this.end()
    for (const sign of ['cancelled', 'close', 'error']) call.once(sign, end)
    if (call.cancelled) this.end()
  }

  async run(from: Positions): Promise<void> {
    for (const shard of eventSources(this.context)) {
      const position = from.get(shard) ?? (await this.readEndPosition(shard))
      this.positions.set(shard, position)
    }
    // The first message carries a resume token, so a reader that disconnects now misses nothing.
    await this.send([])
    const loops = [...this.positions].map(([shard, position]) => this.follow(shard, position))
    await Promise.race([this.over.promise, ...loops, this.sendHeartbeats()])
    this.end()
    if (this.failure !== undefined) throw this.failure
  }

  private end(): void {
    this.ended = true
    this.over.resolve()
  }

  private async sendHeartbeats(): Promise<void> {
    while (!this.ended) {
      await this.pause(heartbeatMs)
      await this.send([])
    }
  }

  /** Waits for the delay or for the end of the stream, and then cancels the timer. */
  private async pause(delayMs: number): Promise<void> {
    let timer: Timer | undefined
    const up = new Promise<void>((resolve) => {
      timer = this.context.clock.after(delayMs, resolve)
    })
    await Promise.race([up, this.over.promise])
    timer?.cancel()
  }

  private async readEndPosition(shard: number): Promise<EventPosition> {
    const request = { after: undefined, backwards: false, limit: 1, waitMs: 0 }
    const deadlineMs = this.context.clock.monotonicMs() + readTimeoutMs
    return (await readEvents(this.context, shard, request, deadlineMs)).next
  }

  private async follow(shard: number, from: EventPosition): Promise<void> {
    const { clock } = this.context
    let after = from
    while (!this.ended) {
      const limit = eventLimits.eventsPerMessageMax
      let answer: EventsAnswer
      try {
        const deadlineMs = clock.monotonicMs() + readTimeoutMs
        const request = { after, backwards: false, limit, waitMs }
        answer = await readEvents(this.context, shard, request, deadlineMs)
      } catch {
        // The shard is probably changing its leader. It retains its events, so try again.
        await this.pause(retryDelayMs)
        continue
      }
      if (!answer.reaches) {
        this.failure = new SchedulerError(
          'EVENTS_GONE',
          `events of shard ${shard} after the resume token are no longer kept: start again ` +
            'without the token, and list the tasks to find the changes that you missed',
        )
        return
      }
      const events = answer.events
        .map((event, i) =>
          eventToWireIfMatching(shard, event, {
            task: answer.tasks[i],
            answer,
            wanted: this.wanted,
          }),
        )
        .filter((event) => event !== undefined)
      after = answer.next
      await this.send(events, { shard, next: after })
    }
  }

  /**
   * Sends a message after all earlier ones, and waits if there is backpressure. A message's resume
   * token covers that message and earlier ones, but never a message that is still queued.
   */
  private send(
    events: readonly Output<'Event'>[],
    upTo?: { readonly shard: number; readonly next: EventPosition },
  ): Promise<void> {
    this.writing = this.writing.then(async () => {
      if (this.ended) return
      if (upTo !== undefined) this.positions.set(upTo.shard, upTo.next)
      if (events.length === 0 && upTo !== undefined) return
      const hasRoom = this.call.write({ events, resumeToken: writeToken(this.positions) })
      if (hasRoom) return
      // Also wait for the end of the stream, because 'drain' never fires after a disconnect.
      const drained = new Promise<void>((resolve) => this.call.once('drain', resolve))
      await Promise.race([drained, this.over.promise])
    })
    return this.writing
  }
}
