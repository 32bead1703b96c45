// One timer that gives logical time to all Raft groups of a node.
//
// A stalled node must not mistake its own stall for its peers' silence (PITFALL-34). So a late tick
// counts only once, however late it is. It also yields to the event loop first, so that the
// messages that arrived during the stall are read: Node runs timers before it reads sockets.

import type { Clock, Timer } from '#base/clock'

export interface Ticker {
  start(): void
  stop(): void
  /** How late the last tick came, in milliseconds: the event loop's stall as this node sees it. */
  readonly lastDelayMs: number
}

export function createTicker(options: {
  readonly clock: Clock
  readonly tickMs: number
  readonly onTick: () => void
}): Ticker {
  const { clock, tickMs, onTick } = options
  let timer: Timer | undefined
  let previousMs = 0
  let lastDelayMs = 0
  let stopped = false

  function tick(): void {
    const nowMs = clock.monotonicMs()
    lastDelayMs = Math.max(0, nowMs - previousMs - tickMs)
    previousMs = nowMs
    timer = clock.after(tickMs, tick)
    if (lastDelayMs < tickMs) onTick()
    else clock.soon(lateTick)
  }

  function lateTick(): void {
    if (!stopped) onTick()
  }

  return {
    start(): void {
      previousMs = clock.monotonicMs()
      timer = clock.after(tickMs, tick)
    },
    stop(): void {
      stopped = true
      timer?.cancel()
    },
    get lastDelayMs(): number {
      return lastDelayMs
    },
  }
}
