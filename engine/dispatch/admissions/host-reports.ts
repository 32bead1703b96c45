// Tells users which hosts the tasks of one shard wait for, and how those hosts have answered.

import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import { describeRoute } from '#engine/delivery/task-routes'
import { parseWaitList } from '#engine/dispatch/lanes/wait-list'
import { idOf, joinKey, namespaceOf } from '#machine'
import { type HostDelay, mergeHostDelays } from './host-delays.ts'
import {
  emptyReceiverStats,
  joinReceivers,
  type ReceiverStats,
  type ReceiverTracker,
} from './receiver-stats.ts'

export class HostReports {
  readonly #breakers: CircuitBreakers
  readonly #receivers: ReceiverTracker
  readonly #monotonicMs: () => number

  constructor(breakers: CircuitBreakers, receivers: ReceiverTracker, monotonicMs: () => number) {
    this.#breakers = breakers
    this.#receivers = receivers
    this.#monotonicMs = monotonicMs
  }

  /** Lists the hosts that tasks of `queue` (`namespace/queue`) wait for. */
  listHostDelays(due: DueTasks, queue: string, wallMs: number): HostDelay[] {
    const nowMs = this.#monotonicMs()
    const delays = due.lanes.waitLists('host').flatMap((waitList): HostDelay[] => {
      const list = parseWaitList(waitList)
      if (list.type !== 'host' || list.queue !== queue) return []
      const host = list.breaker
      const wait = this.#breakers.explainWait(host, nowMs, list.route)
      if (wait === undefined) return []
      const { reason, untilMs, sinceMs } = wait
      const nextTryMs = untilMs === 0 ? 0 : wallMs + Math.ceil(untilMs - nowMs)
      const openedMs = sinceMs === undefined ? 0 : wallMs - Math.ceil(nowMs - sinceMs)
      return [
        { host, reason, nextTryMs, waiting: due.lanes.parkedCount(waitList), sinceMs: openedMs },
      ]
    })
    return mergeHostDelays(delays)
  }

  /**
   * Returns statistics for a namespace's hosts that had recent attempts or have waiting tasks. If
   * `wanted` is given, only the attempts of those hosts (`namespace/host`) are listed, and if it is
   * empty, those of the hosts in trouble.
   */
  listReceivers(
    due: DueTasks,
    namespace: string,
    wallMs: number,
    wanted?: ReadonlySet<string>,
  ): ReceiverStats[] {
    const nowMs = this.#monotonicMs()
    const waitedFor = due.lanes.waitLists('host').flatMap((waitList) => {
      const list = parseWaitList(waitList)
      if (list.type !== 'host' || namespaceOf(list.queue) !== namespace) return []
      const { breaker: host, route = '' } = list
      const isSlow = this.#breakers.isSlowerThanRest(host, nowMs, route)
      const slowRoutes = isSlow ? [describeRoute(route)].filter((name) => name !== '') : []
      const waitingCount = due.lanes.parkedCount(waitList)
      return [{ ...emptyReceiverStats(idOf(host)), waitingCount, slowRoutes }]
    })
    const open = new Map(this.#breakers.openHosts(nowMs).map(({ host, wait }) => [host, wait]))
    const toWallMs = (atMs = 0): number => (atMs === 0 ? 0 : wallMs + Math.ceil(atMs - nowMs))
    const isWanted = (host: string): boolean =>
      wanted === undefined || this.#breakers.isSuspect(host, nowMs)
    const attempted = wanted?.size
      ? this.#receivers.findStats(namespace, wallMs, wanted)
      : this.#receivers.listStats(namespace, wallMs, isWanted)
    return joinReceivers([...attempted, ...waitedFor]).map((stats) => {
      const host = joinKey(namespace, stats.host)
      const failing = this.#breakers.listFailingRoutes(host, nowMs)
      const waits = [...failing, ''].map((route) => this.#breakers.explainWait(host, nowMs, route))
      const wait = open.get(host) ?? waits.find((one) => one !== undefined)
      const failingRoutes = failing.map(describeRoute).filter((route) => route !== '')
      const [openSinceMs, nextProbeMs] = [toWallMs(wait?.sinceMs), toWallMs(wait?.untilMs)]
      const errorRoutes = this.#breakers.routeErrors.list(host, nowMs).map(describeRoute)
      return {
        ...stats,
        reason: wait?.reason ?? '',
        openSinceMs,
        nextProbeMs,
        failingRoutes,
        errorRoutes,
      }
    })
  }
}
