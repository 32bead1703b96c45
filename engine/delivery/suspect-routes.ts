// Tracks the routes of one host that may be hanging, so that they do not block its other routes. A
// route stands for requests that are alike (`routeOfTask`). It becomes suspect when one of its
// attempts hangs or probes the host, and it is cleared by its next response.
//   LIMIT-30. While hanging attempts keep a host's breaker open, each route has a probe of its own.
//       While the breaker is closed, a route that keeps hanging gets few of the connections.

/** The most suspect routes of a host. Any further routes share the host's own probe. */
const routesMax = 8
/** A route's connections are limited once this many of its attempts in a row have hung. */
const hangsMax = 3
/** A route is cleared if it has not been tried for this long after its pause. */
const idleMsMax = 60_000

export interface SuspectRoute {
  /** The attempts that began while the route was suspect, and have not ended. */
  inFlight: number
  hangCount: number
  /** The earliest time of the route's next probe. */
  untilMs: number
}

export class SuspectRoutes {
  readonly #routes = new Map<string, SuspectRoute>()

  get size(): number {
    return this.#routes.size
  }

  get isFull(): boolean {
    return this.#routes.size >= routesMax
  }

  find(name: string): SuspectRoute | undefined {
    return this.#routes.get(name)
  }

  /** Returns how many more attempts the route may have while the host's breaker is closed. */
  roomAt(name: string, connections: number): number {
    const route = this.#routes.get(name)
    if (route === undefined || route.hangCount < hangsMax) return Infinity
    return Math.ceil(connections / routesMax) - route.inFlight
  }

  /** Counts an attempt that begins. Returns its route if that is suspect. */
  enter(name: string, isProbe: boolean, nowMs: number): SuspectRoute | undefined {
    const route = this.#findOrAdd(name, isProbe ? routesMax : 0, nowMs)
    if (route !== undefined) route.inFlight += 1
    return route
  }

  recordHang(name: string, nowMs: number): void {
    // Half of the places are kept for probes, or hanging routes could leave none for a healthy one.
    const route = this.#findOrAdd(name, routesMax / 2, nowMs)
    if (route === undefined) return
    route.hangCount += 1
    route.untilMs = Math.max(route.untilMs, nowMs)
  }

  recordResponse(name: string): void {
    this.#routes.delete(name)
  }

  clearIdle(nowMs: number): void {
    for (const [name, { inFlight, untilMs }] of this.#routes) {
      if (inFlight === 0 && nowMs - untilMs > idleMsMax) this.#routes.delete(name)
    }
  }

  #findOrAdd(name: string, sizeMax: number, nowMs: number): SuspectRoute | undefined {
    if (!this.#routes.has(name) && this.#routes.size < sizeMax) {
      this.#routes.set(name, { inFlight: 0, hangCount: 0, untilMs: nowMs })
    }
    return this.#routes.get(name)
  }
}
