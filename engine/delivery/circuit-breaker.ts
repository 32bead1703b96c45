// How many attempts the receivers behind one host may have under way at this node, so that one that
// is dead, hangs, is slow or asks for less costs the others nothing.
// Owns: what is under way and what came of it lately, per host.  Does not: hold tasks back
// (scheduler/leader-scheduler.ts), judge answers (delivery/retry-rules.ts), read a clock.
//   LIMIT-6. A host that answers may have as much under way as its connections carry and as it
//       answered
//     within the last second: one that is fast soon has all there is, one that is slow never has.
//   LIMIT-7. A host that has not answered lately has at most a quarter of what is free: however
//       many
//     hang, another one finds room.
//   LIMIT-8. After enough failures in a row the gate is shut. Then one attempt at a time tries the
//       host,
//     with growing pauses, until one is answered.
//   LIMIT-9. Of a host that asked for less half as much is under way, and one more with each round
//       of
//     answers.

import { assert } from '#base/assert'

/** What the end of an attempt says about its host. */
export type HostSign =
  /** It answers, whatever it says. */
  | 'ANSWERED'
  /** It asked for less. */
  | 'THROTTLED'
  /** No connection, or no answer. */
  | 'SILENT'
  /** Nothing: it was not asked. */
  | 'NONE'

export interface HostWait {
  readonly reason: 'SILENT' | 'THROTTLED' | 'BUSY'
  /** By the clock of the calls; 0: as soon as another attempt there ends. */
  readonly untilMs: number
  /** When its gate was shut; absent: it is not. */
  readonly sinceMs?: number
}

/** An attempt that was let through; it comes back once. */
export interface HostPass {
  readonly host: string
  readonly atMs: number
  /** Tries a host whose gate is shut. */
  readonly isTry: boolean
  /** It takes no room of this node's executor: another one runs it. */
  isElsewhere: boolean
}

export interface CircuitBreakerOptions {
  /** Attempts under way at the same time, over all hosts. */
  readonly concurrency: number
  /** Connections to one host. */
  readonly perHostMax: number
}

export const hostLimits = {
  /** Strikes in a row that shut a gate. A quick failure is one, a slow one or a refusal up to 7. */
  failureThreshold: 20,
  strikesOfOneMax: 7,
  /** A failure that took so long is one strike more. */
  strikeMs: 1_000,
  /** The first pause of a shut gate; each one is twice the one before. */
  pauseMs: 100,
  /** The longest pause, besides the time that the last try took. */
  pauseMsMax: 5_000,
  /** A try that took longer counts as this. */
  tookMsMax: 30_000,
  /** Heeded of what a host asks for; after this it is tried again. */
  retryAfterMsMax: 5 * 60_000,
  /** So long a host that was asked for the first time is expected to answer at any moment. */
  freshMs: 250,
  /** Hosts that are remembered; those with nothing to remember go first. */
  hostsMax: 10_000,
} as const

/** Of all attempts, those that may try shut hosts at the same time. */
const triesShare = 0.125
/** What a host without answers may have of what is free. */
const unknownShare = 0.25
const windowMs = 500

interface Host {
  inFlight: number
  /** Since when something has been under way without a pause. */
  askedAtMs: number
  /** Answers in the half second that began then, and in the one before. */
  windowFromMs: number
  answered: number
  answeredBefore: number
  /** Attempts at the same time, since it asked for less; Infinity: it did not. */
  share: number
  sharedAtMs: number
  strikes: number
  shut: Shut | undefined
}

interface Shut {
  readonly reason: 'SILENT' | 'THROTTLED'
  readonly sinceMs: number
  untilMs: number
  pauses: number
  isTried: boolean
}

export class CircuitBreakers {
  private readonly o: CircuitBreakerOptions
  private readonly hosts = new Map<string, Host>()
  private inFlight = 0
  private tries = 0

  constructor(options: CircuitBreakerOptions) {
    this.o = options
  }

  get hostCount(): number {
    return this.hosts.size
  }

  /** Undefined: there is no room now. */
  enter(name: string, nowMs: number): HostPass | undefined {
    const known = this.hosts.get(name)
    if (this.roomOf(known, nowMs) < 1) return undefined
    const host = known ?? this.added(name, nowMs)
    if (host.inFlight === 0) host.askedAtMs = nowMs
    host.inFlight += 1
    this.inFlight += 1
    const { shut } = host
    if (shut !== undefined) {
      shut.isTried = true
      this.tries += 1
    }
    return { host: name, atMs: nowMs, isTry: shut !== undefined, isElsewhere: false }
  }

  /** Another node runs the attempt. */
  moveAway(pass: HostPass): void {
    if (pass.isElsewhere) return
    pass.isElsewhere = true
    this.inFlight -= 1
  }

  /** Attempts that may be let through now. */
  roomAt(name: string, nowMs: number): number {
    return this.roomOf(this.hosts.get(name), nowMs)
  }

  /** It was asked just now and nothing speaks against it: there will be room in a moment. */
  isFresh(name: string, nowMs: number): boolean {
    const host = this.hosts.get(name)
    if (host === undefined || host.shut !== undefined || host.strikes > 0) return false
    return nowMs - host.askedAtMs < hostLimits.freshMs && answeredLately(host, nowMs) === 0
  }

  /** Answers of the last second, at most. */
  answersOf(name: string, nowMs: number): number {
    const host = this.hosts.get(name)
    return host === undefined ? 0 : answeredLately(host, nowMs)
  }

  /** Why there is no room; undefined: there is. */
  waitAt(name: string, nowMs: number): HostWait | undefined {
    const host = this.hosts.get(name)
    if (this.roomOf(host, nowMs) >= 1) return undefined
    const shut = host?.shut
    if (shut === undefined) {
      const reason = (host?.share ?? 0) === Infinity ? 'BUSY' : 'THROTTLED'
      return { reason, untilMs: 0 }
    }
    const { reason, untilMs, sinceMs } = shut
    return { reason, untilMs: Math.max(untilMs, nowMs), sinceMs }
  }

  /** Why its gate is shut; undefined: it is not. */
  shutAt(name: string): Shut['reason'] | undefined {
    return this.hosts.get(name)?.shut?.reason
  }

  /** 0: its gate is open. */
  shutUntilMs(name: string): number {
    return this.hosts.get(name)?.shut?.untilMs ?? 0
  }

  /** Hosts whose gates are shut, with why and until when they are not tried. */
  shutHosts(): { readonly host: string; readonly wait: HostWait }[] {
    const found: { host: string; wait: HostWait }[] = []
    for (const [host, { shut }] of this.hosts) {
      if (shut === undefined) continue
      const { reason, untilMs, sinceMs } = shut
      found.push({ host, wait: { reason, untilMs, sinceMs } })
    }
    return found
  }

  /** The attempt is over, or was not begun (NONE). `retryAfterMs`: what the host asked for. */
  leave(pass: HostPass, sign: HostSign, nowMs: number, retryAfterMs = 0): void {
    const host = this.hosts.get(pass.host)
    assert(host !== undefined && host.inFlight > 0, 'who leaves a host has entered', () => pass)
    host.inFlight -= 1
    if (!pass.isElsewhere) this.inFlight -= 1
    if (pass.isTry) {
      this.tries -= 1
      if (host.shut !== undefined) host.shut.isTried = false
    }
    if (sign === 'NONE') return
    if (sign === 'ANSWERED') {
      answered(host, pass, nowMs)
      return
    }
    const tookMs = Math.min(nowMs - pass.atMs, hostLimits.tookMsMax)
    if (sign === 'THROTTLED') halve(host, pass, nowMs)
    const pauseMs = sign === 'SILENT' ? tookMs : Math.min(retryAfterMs, hostLimits.retryAfterMsMax)
    struck(host, { sign, pauseMs, tookMs, isTry: pass.isTry, nowMs })
  }

  private roomOf(host: Host | undefined, nowMs: number): number {
    const { concurrency, perHostMax } = this.o
    const shut = host?.shut
    if (shut !== undefined) {
      if (shut.isTried || nowMs < shut.untilMs) return 0
      return this.tries < Math.max(1, concurrency * triesShare) ? 1 : 0
    }
    const free = Math.max(0, concurrency - this.inFlight)
    const unknownMax = Math.min(perHostMax, Math.max(1, Math.floor(free * unknownShare)))
    if (host === undefined) return unknownMax
    const lately = answeredLately(host, nowMs)
    const max = lately === 0 ? unknownMax : perHostMax + lately
    return Math.max(0, Math.floor(Math.min(max, host.share)) - host.inFlight)
  }

  private added(name: string, nowMs: number): Host {
    if (this.hosts.size >= hostLimits.hostsMax) this.forget(nowMs)
    const host: Host = {
      inFlight: 0,
      askedAtMs: nowMs,
      windowFromMs: nowMs,
      answered: 0,
      answeredBefore: 0,
      share: Infinity,
      sharedAtMs: -Infinity,
      strikes: 0,
      shut: undefined,
    }
    this.hosts.set(name, host)
    return host
  }

  /** Those that nothing is known of; then, if all are in trouble, those that nobody asks for. */
  private forget(nowMs: number): void {
    const drop = (isIt: (host: Host) => boolean): void => {
      for (const [name, host] of this.hosts) {
        if (host.inFlight === 0 && isIt(host)) this.hosts.delete(name)
      }
    }
    drop((host) => host.shut === undefined && answeredLately(host, nowMs) === 0)
    if (this.hosts.size >= hostLimits.hostsMax) drop(() => true)
  }
}

function answered(host: Host, pass: HostPass, nowMs: number): void {
  turn(host, nowMs)
  host.answered += 1
  // It asked for a pause after this attempt had begun: that it took this one means nothing.
  if (host.shut?.reason === 'THROTTLED' && !pass.isTry) return
  host.strikes = 0
  host.shut = undefined
  if (host.share === Infinity) return
  host.share += 1 / host.share
  if (host.share > 2 * answeredLately(host, nowMs) + wideShare) host.share = Infinity
}

/** A share that holds nobody back any more is forgotten. */
const wideShare = 32

/** Once for all that were under way when it first asked (LIMIT-9). */
function halve(host: Host, pass: HostPass, nowMs: number): void {
  if (pass.atMs <= host.sharedAtMs) return
  host.share = Math.max(1, Math.floor(Math.min(host.share, host.inFlight + 1) / 2))
  host.sharedAtMs = nowMs
}

interface Strike {
  readonly sign: 'SILENT' | 'THROTTLED'
  /** What it asked for, or as long as it kept us waiting. */
  readonly pauseMs: number
  readonly tookMs: number
  readonly isTry: boolean
  readonly nowMs: number
}

function struck(host: Host, { sign, pauseMs, tookMs, isTry, nowMs }: Strike): void {
  const { shut } = host
  // Of attempts that were under way when the gate shut nothing new is learned.
  if (shut !== undefined && !isTry) return
  const { failureThreshold, strikesOfOneMax, strikeMs } = hostLimits
  const slow = 1 + Math.floor(tookMs / strikeMs)
  host.strikes += sign === 'THROTTLED' ? strikesOfOneMax : Math.min(slow, strikesOfOneMax)
  if (shut === undefined && host.strikes < failureThreshold) return
  const pauses = (shut?.pauses ?? 0) + 1
  const growingMs = Math.min(
    hostLimits.pauseMs * 2 ** Math.min(pauses - 1, 16),
    hostLimits.pauseMsMax,
  )
  const untilMs = nowMs + (sign === 'SILENT' ? growingMs + pauseMs : Math.max(growingMs, pauseMs))
  const sinceMs = shut?.sinceMs ?? nowMs
  host.shut = { reason: sign, sinceMs, untilMs, pauses, isTried: false }
}

function answeredLately(host: Host, nowMs: number): number {
  turn(host, nowMs)
  return host.answered + host.answeredBefore
}

function turn(host: Host, nowMs: number): void {
  const passed = Math.floor((nowMs - host.windowFromMs) / windowMs)
  if (passed <= 0) return
  host.answeredBefore = passed === 1 ? host.answered : 0
  host.answered = 0
  host.windowFromMs += passed * windowMs
}
