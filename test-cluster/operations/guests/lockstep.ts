// Keeps the clocks of a scene's guests together.
//
// A guest's clock counts instructions (emulator.ts), so a busy guest falls behind an idle one by
// most of a second each second. The idle one would then take its peer for dead. We therefore freeze
// every guest that is ahead until the slowest has caught up. The guests notice nothing of that.

import { setTimeout as delay } from 'node:timers/promises'
import type { Emulator } from './emulator.ts'

export type Timed = Pick<Emulator, 'readUptimeMs' | 'setFrozen'>

/** This is far below the election timeout of 600 ms, and the 200 ms of the alert about clocks. */
const leadMsMax = 40
const pollMs = 20

interface Member {
  /** The common time at which the guest's uptime was zero. */
  readonly bootMs: number
  isFrozen: boolean
}

interface Reading {
  readonly guest: Timed
  readonly member: Member
  readonly nowMs: number
}

export class Lockstep {
  readonly #members = new Map<Timed, Member>()
  #isStopped = false
  readonly #running = this.#run()
  /** The largest difference that was seen between two guests. */
  skewMsMax = 0

  /** Returns the guests' time, or real time if none of them runs. */
  async nowMs(): Promise<number> {
    const readings = await this.#readAll()
    return readings.length === 0 ? Date.now() : findSlowestMs(readings)
  }

  /**
   * Adds a guest that has booted, and returns the common time at which its uptime was zero. A guest
   * that is alone keeps the time of its hardware clock, which showed `poweredOnMs` at first.
   */
  async add(guest: Timed, poweredOnMs: number): Promise<number> {
    const isAlone = this.#members.size === 0
    const bootMs = isAlone ? poweredOnMs : (await this.nowMs()) - (await guest.readUptimeMs())
    this.#members.set(guest, { bootMs, isFrozen: false })
    return bootMs
  }

  remove(guest: Timed): void {
    this.#members.delete(guest)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await delay(pollMs)
      const members = [...this.#members.values()]
      if (members.length > 1 || members.some(({ isFrozen }) => isFrozen)) await this.#align()
    }
  }

  async #align(): Promise<void> {
    const readings = await this.#readAll()
    const slowestMs = findSlowestMs(readings)
    const changes = readings.map(async ({ guest, member, nowMs }) => {
      this.skewMsMax = Math.max(this.skewMsMax, nowMs - slowestMs)
      const isAhead = nowMs - slowestMs > leadMsMax
      if (isAhead === member.isFrozen) return
      member.isFrozen = isAhead
      await guest.setFrozen(isAhead)
    })
    await Promise.allSettled(changes)
  }

  /** Leaves out a guest that loses its power at this moment. */
  async #readAll(): Promise<Reading[]> {
    const readings = [...this.#members].map(async ([guest, member]) => {
      return { guest, member, nowMs: member.bootMs + (await guest.readUptimeMs()) }
    })
    const results = await Promise.allSettled(readings)
    return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  }
}

const findSlowestMs = (readings: readonly Reading[]): number =>
  Math.min(...readings.map(({ nowMs }) => nowMs))
