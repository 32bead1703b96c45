// Finds the routes that answer every task with an error such as 500, for the problem list. Such
// responses open no circuit, and the host's other routes can hide them in its failure rate.

import { setBounded } from '#engine/kernel/caches'
import type { TaskRoutes } from './task-routes.ts'

const errorLimits = {
  /** So many different tasks must fail in a row, since a few may have bad payloads. */
  tasksMin: 5,
  memoryMs: 5 * 60_000,
  hostsMax: 128,
  routesMax: 128,
} as const

/** The errors of a route since its last success. */
interface Streak {
  readonly taskKeys: Set<string>
  /** When the route was last the narrowest one of a failed task that had a full streak. */
  blamedAtMs: number
}

export class RouteErrors {
  readonly #hosts = new Map<string, { atMs: number; readonly streaks: Map<string, Streak> }>()

  /** Returns whether the host has had errors lately. Otherwise its successes need no recording. */
  has(host: string, nowMs: number): boolean {
    const known = this.#hosts.get(host)
    if (known === undefined) return false
    if (known.streaks.size > 0 && nowMs - known.atMs < errorLimits.memoryMs) return true
    this.#hosts.delete(host)
    return false
  }

  recordError(host: string, { taskKey, names }: TaskRoutes, nowMs: number): void {
    const known = this.#hosts.get(host) ?? { atMs: nowMs, streaks: new Map<string, Streak>() }
    if (!this.#hosts.has(host)) setBounded(this.#hosts, host, known, errorLimits.hostsMax)
    known.atMs = nowMs
    for (const name of names) {
      const streak = known.streaks.get(name) ?? { taskKeys: new Set(), blamedAtMs: -Infinity }
      // The route moves to the end of the map, so that single URLs are evicted before it.
      setBounded(known.streaks, name, streak, errorLimits.routesMax)
      if (streak.taskKeys.size < errorLimits.tasksMin) streak.taskKeys.add(taskKey)
      if (streak.taskKeys.size < errorLimits.tasksMin) continue
      streak.blamedAtMs = nowMs
      return
    }
  }

  recordSuccess(host: string, { names }: TaskRoutes): void {
    for (const name of names) this.#hosts.get(host)?.streaks.delete(name)
  }

  list(host: string, nowMs: number): string[] {
    return [...(this.#hosts.get(host)?.streaks ?? [])]
      .filter(([, { blamedAtMs }]) => nowMs - blamedAtMs < errorLimits.memoryMs)
      .map(([name]) => name)
  }
}
