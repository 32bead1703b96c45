// Finds the parts of one host that are failing or slow, and gives each a circuit of its own. A task
// lies on several nested routes (task-routes.ts), and obeys only the narrowest one that is suspect.
// The host's own circuit, which has the name '', covers all other tasks.
//   LIMIT-30. A failure counts against the narrowest route that it shares with a recent failure of
//       another task, and otherwise against its own narrowest route. Failures of /users/ann and
//       /users/bob therefore hold back /users/…, and only unrelated routes hold back the host.
//   LIMIT-32. Slow routes leave at least a quarter of the host's connections while they are
//       failing, or while other routes are in use.

import { setBounded } from '#engine/kernel/caches'
import { Circuit } from './circuit.ts'
import { retriesSuffix, type TaskRoutes } from './task-routes.ts'

export const routeLimits = {
  /** The most suspect routes of a host. Further failures count against a wider route. */
  routesMax: 48,
  /** From this many on, only wider routes are added, so that single URLs cannot crowd them out. */
  narrowestMax: 32,
  /** The number of routes, over all hosts, whose last failure is remembered. */
  recentMax: 4_096,
  /** Failures, slow responses and unused routes are remembered for this long. */
  memoryMs: 60_000,
  /** An attempt that takes this long makes its route slow. */
  slowMs: 5_000,
  /** Slow routes may fill the connections up to `slowShare`, and may always have `slowShareMin`. */
  slowShare: 0.75,
  slowShareMin: 0.5,
} as const

/** The last task that failed or was slow on each route. All hosts share one such map. */
export type RecentTroubles = Map<string, { readonly taskKey: string; readonly atMs: number }>

interface SuspectRoute {
  readonly circuit: Circuit
  /** When the route last had trouble or waiting tasks. */
  neededAtMs: number
  slowUntilMs: number
}

const pruneMs = 1_000

export class SuspectRoutes {
  readonly #routes = new Map<string, SuspectRoute>()
  readonly #host: string
  readonly #hostCircuit: Circuit
  readonly #recent: RecentTroubles
  /** Until then, routes that are not slow count as being in use (LIMIT-32). */
  #sharedUntilMs = -Infinity
  #prunedAtMs = -Infinity

  constructor(host: string, hostCircuit: Circuit, recent: RecentTroubles) {
    this.#host = host
    this.#hostCircuit = hostCircuit
    this.#recent = recent
  }

  get size(): number {
    return this.#routes.size
  }

  circuitOf(name: string): Circuit {
    return this.#routes.get(name)?.circuit ?? this.#hostCircuit
  }

  /** Lists the routes that are open or throttled. */
  listRestricted(nowMs: number): string[] {
    return [...this.#routes.keys()].filter((name) => this.circuitOf(name).isRestricted(nowMs))
  }

  /** Returns the name of the circuit that the task obeys. */
  find({ names, hasTimedOut }: TaskRoutes): string {
    for (const name of names) {
      if (hasTimedOut && this.#routes.has(name + retriesSuffix)) return name + retriesSuffix
      if (this.#routes.has(name)) return name
    }
    return hasTimedOut && this.#routes.has(retriesSuffix) ? retriesSuffix : ''
  }

  /** Chooses the route that a failure or a slow response counts against (LIMIT-30). */
  blame(task: TaskRoutes, trouble: 'FAILED' | 'SLOW', nowMs: number): string {
    const { taskKey, names } = task
    const current = this.find(task)
    if (current.endsWith(retriesSuffix)) return this.#keep(current, current, nowMs)
    // A slow host needs no remedy, so slowness is always put down to a route.
    const all = trouble === 'SLOW' ? names : [...names, '']
    const candidates = current === '' ? all : names.slice(0, names.indexOf(current))
    const hasPlace = (name: string): boolean =>
      name === '' || this.size < routeLimits[name === names[0] ? 'narrowestMax' : 'routesMax']
    let shared: string | undefined
    for (const name of candidates) {
      const key = `${trouble} ${this.#host} ${name}`
      const last = this.#recent.get(key)
      const isRecent = last !== undefined && nowMs - last.atMs < routeLimits.memoryMs
      if (isRecent && last.taskKey !== taskKey && hasPlace(name)) shared ??= name
      setBounded(this.#recent, key, { taskKey, atMs: nowMs }, routeLimits.recentMax)
    }
    const own = current === '' ? candidates.find(hasPlace) : undefined
    return this.#keep(shared ?? own ?? current, current, nowMs)
  }

  /**
   * Returns the route for the retries of tasks that timed out on the route `name`, if there is a
   * place for it. Their payloads may be the cause, so they must not be the probes for other tasks.
   */
  separateRetries(name: string, nowMs: number): string | undefined {
    const retries = name + retriesSuffix
    const hasPlace = this.#routes.has(retries) || this.size < routeLimits.narrowestMax
    return hasPlace && !name.endsWith(retriesSuffix) ? this.#keep(retries, name, nowMs) : undefined
  }

  recordDuration(name: string, tookMs: number, nowMs: number): void {
    const route = this.#routes.get(name)
    if (tookMs < routeLimits.slowMs) {
      if (!this.isSlow(name, nowMs)) this.#sharedUntilMs = nowMs + routeLimits.memoryMs
    } else if (route !== undefined) route.slowUntilMs = nowMs + tookMs + routeLimits.memoryMs
  }

  /** A route stays suspect while tasks wait on its list, or newer tasks would overtake them. */
  noteWaiting(name: string, nowMs: number): void {
    const route = this.#routes.get(name)
    if (route !== undefined) route.neededAtMs = nowMs
    if (this.isSlow(name, nowMs)) return
    this.#sharedUntilMs = Math.max(this.#sharedUntilMs, nowMs + pruneMs)
  }

  /** Returns whether the route has to leave connections to others (LIMIT-32). */
  mustShare(name: string, nowMs: number): boolean {
    if (!this.isSlow(name, nowMs)) return false
    const { failures, open } = this.circuitOf(name)
    return nowMs < this.#sharedUntilMs || failures > 0 || open !== undefined
  }

  /** Returns how many more attempts the route may have by LIMIT-32. */
  computeShare(name: string, connections: number, inFlight: number, nowMs: number): number {
    if (!this.mustShare(name, nowMs)) return Infinity
    const assured = Math.max(1, Math.floor(connections * routeLimits.slowShareMin))
    const room = assured - this.countSlowAttempts(nowMs)
    // The host's other attempts count too, since some began before their routes were known as slow.
    return Math.max(room, Math.floor(connections * routeLimits.slowShare) - inFlight)
  }

  /** Forgets the routes that have recovered, or that have no tasks any more. */
  prune(nowMs: number): void {
    if (nowMs - this.#prunedAtMs < pruneMs) return
    this.#prunedAtMs = nowMs
    for (const [name, { circuit, neededAtMs, slowUntilMs }] of this.#routes) {
      const isProbing = circuit.open !== undefined && circuit.admissionCount > 0
      const untilMs = Math.max(neededAtMs, circuit.nextProbeMs) + routeLimits.memoryMs
      if (!isProbing && nowMs > Math.max(untilMs, slowUntilMs)) this.#routes.delete(name)
    }
  }

  countSlowAttempts(nowMs: number): number {
    let count = 0
    for (const { circuit, slowUntilMs } of this.#routes.values()) {
      if (nowMs < slowUntilMs) count += circuit.inFlight
    }
    return count
  }

  isSlow(name: string, nowMs: number): boolean {
    return nowMs < (this.#routes.get(name)?.slowUntilMs ?? -Infinity)
  }

  /** Makes a route suspect, or keeps it so. Until now its tasks have obeyed `wider`. */
  #keep(name: string, wider: string, nowMs: number): string {
    const known = this.#routes.get(name)
    if (known !== undefined) known.neededAtMs = nowMs
    else if (name !== '') {
      const circuit = new Circuit()
      // Otherwise a failed probe would release the backlog of its own route.
      circuit.open = this.circuitOf(wider).open
      this.#routes.set(name, { circuit, neededAtMs: nowMs, slowUntilMs: -Infinity })
    }
    return name
  }
}
