// Admits the calls that a node holds open. Each takes a connection of the HTTP port, or a stream of
// its gRPC connection, for up to minutes.
//   POLL-1. Waits for tasks, their logs and operations leave room for the polls of workers, which
//       produce what they wait for. Both leave room for probes and short calls.
//
// A call beyond the limit is tried without waiting, and refused only if it would have had to wait.
// So a client that retries still gets its result or its task, a little later.

import { overloaded, SchedulerError } from '#engine/kernel/errors'
import { durationMs, toDuration, type WireTimestamp } from '#engine/kernel/wire-time'
import { apiLimits } from '#proto'
import type { CallCapacity } from './call-capacity.ts'
import type { CallContext } from './context.ts'
import type { Handler, ResponseOf } from './methods.ts'

/**
 * A refused client asks again about as often as a wait reads its task, so that a refusal saves the
 * node work. The clients' default deadline of ten seconds leaves room for several tries.
 */
const retryAfterMs = 2_000
/** Tries without waiting take connections too, so a burst of more than this is refused at once. */
const quickTriesMax = 16

type Kind = 'waits' | 'polls'

interface LongPoll {
  readonly kind: Kind
  /** The request's field that says how long to wait, and its default. */
  readonly field: string
  readonly defaultMs: number
  /** True if the call has the deadlines of a short one, which also limit its wait. */
  readonly hasShortDeadline?: true
  readonly isPending: (response: never, request: never) => boolean
}

const longPolls: Readonly<Record<string, LongPoll>> = {
  'TaskService/WaitTask': {
    kind: 'waits',
    field: 'timeout',
    defaultMs: apiLimits.waitMsDefault,
    isPending: ({ timedOut }: ResponseOf<'WaitTask'>) => timedOut === true,
  },
  'OperationService/WaitOperation': {
    kind: 'waits',
    field: 'timeout',
    defaultMs: apiLimits.waitMsDefault,
    isPending: ({ operation }: ResponseOf<'WaitOperation'>) => !operation?.endTime,
  },
  'TaskService/GetTaskLog': {
    kind: 'waits',
    field: 'wait',
    defaultMs: 0,
    hasShortDeadline: true,
    isPending: ({ ended, cursor }: ResponseOf<'GetTaskLog'>, request: { cursor: string }) =>
      !ended && cursor === request.cursor,
  },
  'WorkerService/LeaseTasks': {
    kind: 'polls',
    field: 'wait',
    defaultMs: 0,
    isPending: ({ assignments }: ResponseOf<'LeaseTasks'>) => assignments?.length === 0,
  },
}

export const hasLongDeadline = (path: string): boolean =>
  Object.hasOwn(longPolls, path) && !longPolls[path]?.hasShortDeadline

/** Is told of each refusal. `limit` names the limit, as in the error's metadata. */
export type OnRefusal = (limit: string, message: string) => void

interface Options extends CallCapacity {
  /** All HTTP calls share one capacity, whereas each gRPC connection has its own. */
  readonly protocol: 'http' | 'grpc'
  readonly onRefusal: OnRefusal
}

export class LongPolls {
  readonly #options: Options
  /** The calls being held, by the client's address for gRPC and under '' for HTTP. */
  readonly #counts = new Map<string, Record<Kind, number>>()
  readonly #quickTryCounts: Record<Kind, number> = { waits: 0, polls: 0 }

  constructor(options: Options) {
    this.#options = options
  }

  /** Wraps a method's handler if that method is a long poll. */
  limit(path: string, handle: Handler): Handler {
    const poll = longPolls[path]
    if (poll === undefined) return handle
    return (request: Readonly<Record<string, WireTimestamp | null>>, call) => {
      const waitMs = durationMs(request[poll.field]) ?? poll.defaultMs
      if (waitMs <= 0) return handle(request as never, call)
      const key = this.#options.protocol === 'grpc' ? (call.peer ?? '') : ''
      return this.#hasRoom(key, poll.kind)
        ? this.#hold(key, poll.kind, () => handle(request as never, call))
        : this.#tryWithoutWaiting(poll, handle, request, call)
    }
  }

  #hasRoom(key: string, kind: Kind): boolean {
    const { waits = 0, polls = 0 } = this.#counts.get(key) ?? {}
    const { waitsMax, longPollsMax } = this.#options
    return waits + polls < longPollsMax && (kind === 'polls' || waits < waitsMax)
  }

  async #hold(key: string, kind: Kind, answer: () => Promise<object>): Promise<object> {
    const counts = this.#counts.get(key) ?? { waits: 0, polls: 0 }
    this.#counts.set(key, counts)
    counts[kind] += 1
    try {
      return await answer()
    } catch (error) {
      reportRefusal(error, this.#options.onRefusal)
      throw error
    } finally {
      counts[kind] -= 1
      if (counts.waits + counts.polls === 0) this.#counts.delete(key)
    }
  }

  async #tryWithoutWaiting(poll: LongPoll, handle: Handler, request: object, call: CallContext) {
    const { kind, field, isPending } = poll
    if (this.#quickTryCounts[kind] >= quickTriesMax) throw this.#refuse(kind)
    this.#quickTryCounts[kind] += 1
    try {
      const response = await handle({ ...request, [field]: toDuration(0) } as never, call)
      if (isPending(response as never, request as never)) throw this.#refuse(kind)
      return response
    } finally {
      this.#quickTryCounts[kind] -= 1
    }
  }

  #refuse(kind: Kind): SchedulerError {
    const { protocol, waitsMax, longPollsMax, onRefusal } = this.#options
    const place = protocol === 'http' ? 'the HTTP port' : 'a gRPC connection'
    const [limit, what] =
      kind === 'waits'
        ? [`${protocol}WaitsMax`, `${waitsMax} waits for a task or operation`]
        : [`${protocol}LongPollsMax`, `${longPollsMax} waits and polls of workers`]
    const message = `${place} has no room for another long poll: it holds at most ${what}`
    onRefusal(limit, message)
    const others = protocol === 'http' ? 'another node' : 'another connection'
    return overloaded(limit, `${message}; try again, or use ${others}`, retryAfterMs)
  }
}

/** Passes on the refusals by a shard's limit on waits, and by a node's limit on event streams. */
export function reportRefusal(error: unknown, onRefusal: OnRefusal): void {
  if (!(error instanceof SchedulerError)) return
  const { limit } = error.metadata
  if (limit === 'waitersMax' || limit === 'watchersMax') onRefusal(limit, error.message)
}
