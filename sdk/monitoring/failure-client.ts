// `client.failures` groups failing tasks by cause, and reports the health of receivers. A receiver
// is a host or broker to which tasks are delivered.

import type { MessageOutputs } from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import type { NamespaceOptions, ReadOptions } from '../calls/client-types.ts'
import type { TargetKind } from '../base/field-codecs.ts'
import { receiverOf } from '../generated/from-wire.ts'
import { taskFilterToWire } from '../generated/to-wire.ts'
import type { FailureKind, ReceiverHealth, TaskFilterOptions } from '../generated/types.ts'
import { counts, dateOf, pick, shortName } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions } from '../base/option-names.ts'
import { namespaceFields, readFields } from '../calls/call-fields.ts'
import { taskFilterFields } from '../generated/names.ts'

/** Tasks whose last attempt failed in the same way at the same receiver. */
export interface FailureGroup {
  /** The id that selects this group in a task filter. */
  readonly causeId: string
  /** A webhook's host, a broker connection or a worker's handler. */
  readonly target: string
  readonly targetKind: TargetKind
  /**
   * The webhook's URL without its query string. It is empty unless all the tasks have the same URL.
   */
  readonly url: string
  /** The webhook's path, with ids replaced by `*`. */
  readonly path: string
  readonly kind: FailureKind
  readonly errorType: string
  /**
   * Whether this group combines all causes beyond the ten largest for its receiver, kind and
   * status.
   */
  readonly otherCauses: boolean
  /** The response's HTTP status, or 0 if there was no response. */
  readonly httpStatus: number
  readonly deadLetterCount: number
  readonly retryingCount: number
  /** When the first of the tasks began to fail in this way. */
  readonly firstTime: Date | undefined
  readonly lastTime: Date | undefined
  readonly lastError: string
  /** The beginning of the latest response. It is empty if the caller has only the viewer role. */
  readonly lastResponse: string
  readonly lastTaskId: string
  /**
   * A filter that selects the group's dead letters, or undefined if it has none. Pass it to
   * `deadLetters`, `queues.redriveAll` or `queues.purgeDeadLetters`.
   */
  readonly deadLetterFilter: TaskFilterOptions | undefined
  /**
   * A filter for `client.tasks` that selects the group's retrying tasks, or undefined if it has
   * none.
   */
  readonly retryingFilter: TaskFilterOptions | undefined
}

/** Tasks of one queue and receiver that did not start before their deadline. */
export interface ExpiredGroup
  extends Pick<FailureGroup, 'target' | 'targetKind' | 'firstTime' | 'lastTime' | 'lastTaskId'> {
  readonly queue: string
  readonly expiredCount: number
  /** A filter for `client.tasks` that selects these tasks. */
  readonly filter: TaskFilterOptions
}

export interface FailureGroups {
  /** The failure groups, largest first. */
  readonly groups: readonly FailureGroup[]
  readonly expired: readonly ExpiredGroup[]
  /** Whether counting stopped at a limit, so that there may be more failures. */
  readonly lowerBound: boolean
}

type FailureFilter = Omit<TaskFilterOptions, 'states'>

export class FailureClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /**
   * Groups dead letters and retrying tasks by cause. The filter's `endTime` does not apply to
   * retrying tasks.
   */
  async groups(filter: FailureFilter = {}, options: ReadOptions = {}): Promise<FailureGroups> {
    checkOptions(filter, taskFilterFields, 'filter')
    checkOptions(options, readFields)
    const request = {
      ...this.calls.readScope(options),
      filter: taskFilterToWire(filter),
      byCause: true,
    }
    const { groups, lowerBound } = await this.calls.call('CountFailures', request, options)
    return {
      groups: groups.flatMap((group) => (group.expiredFilter ? [] : toFailureGroup(group, filter))),
      expired: groups.flatMap((group) =>
        group.expiredFilter ? toExpiredGroup(group, filter) : [],
      ),
      lowerBound,
    }
  }

  /** Iterates over the receivers in the order of their names. */
  async *receivers(
    options: NamespaceOptions = {},
  ): AsyncGenerator<ReceiverHealth, void, undefined> {
    checkOptions(options, namespaceFields)
    yield* this.calls.list('ListReceivers', this.calls.scope(options), options, (page) =>
      page.receivers.map(receiverOf),
    )
  }
}

function toFailureGroup(wire: MessageOutputs['FailureGroup'], given: FailureFilter): FailureGroup {
  const { target, httpStatus, causeId } = wire
  const kind = shortName('FAILURE_KIND_', wire.kind)
  const targetKind = wire.targetKind as TargetKind
  const { endTime, ...others } = given
  const cause = { target, targetKinds: [targetKind], failureKinds: [kind] }
  const filter = { ...others, ...cause, ...(causeId && { causeId }), httpStatuses: [httpStatus] }
  const until = dateOf(wire.deadLetterFilter?.endTime?.until)
  return {
    ...pick(wire, 'target', 'url', 'httpStatus', 'lastError', 'lastTaskId'),
    ...pick(wire, 'causeId', 'path', 'errorType', 'otherCauses'),
    ...counts(wire, 'deadLetterCount', 'retryingCount'),
    lastResponse: new TextDecoder().decode(wire.lastResponse),
    targetKind,
    kind,
    firstTime: dateOf(wire.firstTime),
    lastTime: dateOf(wire.lastTime),
    deadLetterFilter: until && { ...filter, endTime: { ...endTime, until } },
    retryingFilter: wire.retryingFilter ? { ...filter, states: ['RETRYING', 'READY'] } : undefined,
  }
}

function toExpiredGroup(wire: MessageOutputs['FailureGroup'], given: FailureFilter): ExpiredGroup {
  const until = dateOf(wire.expiredFilter?.endTime?.until)
  const endTime = { ...given.endTime, ...(until && { until }) }
  return {
    ...pick(wire, 'target', 'queue', 'lastTaskId'),
    ...counts(wire, 'expiredCount'),
    targetKind: wire.targetKind as TargetKind,
    firstTime: dateOf(wire.firstTime),
    lastTime: dateOf(wire.lastTime),
    filter: { ...given, causeId: wire.causeId, states: ['EXPIRED'], endTime },
  }
}
