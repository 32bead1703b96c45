// Holds what circuit-breaker.ts knows about one host: its attempts, responses and circuits.

import { Circuit } from './circuit.ts'
import type { SuspectRoutes } from './suspect-routes.ts'

const windowMs = 500

export interface Host {
  inFlight: number
  /** The attempts in flight, plus those that were freed and have not left yet. */
  admissionCount: number
  /** When `admissionCount` last rose from zero. */
  busySinceMs: number
  /** The most attempts that have been in flight since then. */
  peakInFlight: number
  /**
   * The start of the current counting window. The next two fields count the responses in this
   * window and in the previous one.
   */
  windowFromMs: number
  answered: number
  answeredBefore: number
  readonly circuit: Circuit
  /** The last attempt did not reach the host, so its circuit holds all routes if it is open. */
  isUnreachable: boolean
  /** When a task outside the suspect routes was last answered, while there were such routes. */
  othersAnsweredMs: number
  /** Undefined while no route is suspect. */
  routes: SuspectRoutes | undefined
}

export function createHost(nowMs: number): Host {
  return {
    inFlight: 0,
    admissionCount: 0,
    busySinceMs: nowMs,
    peakInFlight: 0,
    windowFromMs: nowMs,
    answered: 0,
    answeredBefore: 0,
    circuit: new Circuit(),
    isUnreachable: false,
    othersAnsweredMs: -Infinity,
    routes: undefined,
  }
}

export function isDown(host: Host): boolean {
  return host.isUnreachable && host.circuit.open !== undefined
}

export function findCircuit(host: Host, route: string): Circuit {
  return host.routes === undefined || isDown(host) ? host.circuit : host.routes.circuitOf(route)
}

export function pruneRoutes(host: Host, nowMs: number): void {
  host.routes?.prune(nowMs)
  if (host.routes?.size === 0) host.routes = undefined
}

export function countRecentResponses(host: Host, nowMs: number): number {
  advanceWindow(host, nowMs)
  return host.answered + host.answeredBefore
}

export function advanceWindow(host: Host, nowMs: number): void {
  const passed = Math.floor((nowMs - host.windowFromMs) / windowMs)
  if (passed <= 0) return
  host.answeredBefore = passed === 1 ? host.answered : 0
  host.answered = 0
  host.windowFromMs += passed * windowMs
}
