// Tasks of one shard before the gates of what they burden, their hosts or their concurrency keys:
// who may start, and where the others wait.
// Owns: passes of tasks that are being granted, names of waiting places.  Does not: open gates
// (circuit-breaker.ts), hold tasks (the machine's ready lanes do).
//   LIMIT-10. Who waits for a host waits at a place of its own, where nobody waits behind it, and
//       comes
//     back once, when there is room for it.
//   LIMIT-12. An attempt that its receiver took over burdens the host no more, however long it
//       takes.
//   LIMIT-13. Who asks for less is heeded for the concurrency key as well, wherever its tasks go.
//   LIMIT-15. Who shares a queue by turns starts past nobody of the queue that waits for the same
//       host.

import { SlotMap } from '#base/slot-map'
import type {
  CircuitBreakers,
  HostPass,
  HostSign,
  HostWait,
} from '#engine/delivery/circuit-breaker'
import { hostOfTask, signOf } from '#engine/delivery/host-of'
import {
  type AttemptRecord,
  dueExtraOf,
  isPutOff,
  type Machine,
  missedStart,
  type TaskRecord,
} from '#machine'
import type { Gate } from '../start-conditions.ts'
import { type HostDelay, joinedDelays } from './host-delays.ts'

/** What an attempt burdens, and what its end says of that. */
export interface LimitedResource {
  readonly kind: string
  /** As its gate is called; '' : the task burdens nothing of the kind. */
  readonly nameOf: (task: TaskRecord) => string
  readonly signOf: (attempt: AttemptRecord | undefined) => HostSign
}

const hosts: LimitedResource = { kind: 'host', nameOf: hostOfTask, signOf }

/**
 * A concurrency key is burdened like a host, but for silence, which says something of the host
 * only. Its gates have no bound of their own: the answers alone lower its share.
 */
export const concurrencyKeys: LimitedResource = {
  kind: 'throttle',
  nameOf: ({ key, definition: { queue, extra } }) => {
    const concurrencyKey = extra?.concurrencyKey ?? ''
    return concurrencyKey === ''
      ? ''
      : `${key.slice(0, key.indexOf('/'))}/${queue}/${concurrencyKey}`
  },
  signOf: (attempt) => {
    const sign = signOf(attempt)
    return sign === 'SILENT' ? 'NONE' : sign
  },
}

/** Tasks that one step of a shard moves aside for their hosts' sake: each is read for it. */
export const hostMovesPerStepMax = 32
/**
 * A move for a host that will have room in a moment counts as so many: what would be read now and
 * set aside would only be read again then.
 */
const quickMoveWeight = 8
/** So many answers within the last second make a move count for one more. */
const answersPerWeight = 128
/** So long a step that met such a host rests, unless an attempt ends before. */
const quickRestMs = 20

interface InFlight {
  readonly pass: HostPass
  readonly task: number
  readonly token: number
}

export class ResourceQueues {
  private readonly of: LimitedResource
  private readonly prefix: string
  private readonly gates: CircuitBreakers
  private readonly monotonicMs: () => number
  private readonly onRoom: () => void
  /** Of tasks whose grants are planned or on their way, by key. */
  private readonly passes = new SlotMap<
    string,
    { readonly pass: HostPass; readonly task: number }
  >()
  private readonly underWay = new SlotMap<string, InFlight>()
  private moved = 0
  private metQuick = false
  /** Read once for the question and the pass. */
  private asked: { readonly task: TaskRecord; readonly host: string } | undefined

  constructor(options: {
    readonly gates: CircuitBreakers
    readonly monotonicMs: () => number
    /** Something ended: tasks of any shard may have room now. */
    readonly onRoom: () => void
    /** Absent: hosts. */
    readonly of?: LimitedResource
  }) {
    this.of = options.of ?? hosts
    this.prefix = `${this.of.kind}|`
    this.gates = options.gates
    this.monotonicMs = options.monotonicMs
    this.onRoom = options.onRoom
  }

  /** A new step of the shard. What ended since the last one is on record, wherever it ran. */
  begin(machine: Machine): void {
    this.moved = 0
    this.metQuick = false
    const before = this.underWay.size
    for (const [key, { pass, task, token }] of this.underWay) {
      if (machine.leaseTokenOf(task) === token) {
        if (!machine.isTakenOver(task)) continue
        // It has answered: how long it takes for the rest is its own affair.
        this.underWay.delete(key)
        this.gates.leave(pass, 'ANSWERED', this.monotonicMs())
        continue
      }
      this.underWay.delete(key)
      const record = machine.readTask(key)
      const attempt = record?.attempts.findLast((one) => one.token === token)
      const askedMs = attempt?.details?.retryAfterMs
      // Of an attempt that put its task off there is no record, but it was answered.
      const hasAnswered = attempt === undefined && record !== undefined && isPutOff(record)
      const sign = hasAnswered ? 'ANSWERED' : this.of.signOf(attempt)
      this.gates.leave(pass, sign, this.monotonicMs(), askedMs)
    }
    if (this.underWay.size < before) this.onRoom()
  }

  /** Another node leads the shard: it counts anew. */
  reset(): void {
    for (const { pass } of [...this.underWay.values(), ...this.passes.values()]) {
      this.gates.leave(pass, 'NONE', this.monotonicMs())
    }
    this.underWay.clear()
    this.passes.clear()
  }

  /** Enough was moved aside in this step. */
  get isTired(): boolean {
    return this.moved >= hostMovesPerStepMax
  }

  /** When the next step may look at those that this one did not. */
  get restMs(): number {
    return this.metQuick ? quickRestMs : 1
  }

  /** Holds tasks back whose hosts have no room; who starts has a pass until its lease is gone. */
  gate(machine: () => Machine): Gate {
    return {
      kinds: [this.of.kind],
      placeFor: (task, asOfMs) => {
        // What missed its start is no attempt: it waits for nothing.
        const host = missedStart(task, asOfMs) ? '' : this.hostOf(task)
        if (host === '') return undefined
        const place = this.placeOf(task, host)
        const ready = machine()
        // What was released for the room that there is has it before others.
        const kept = ready.cameBack(task.key) ? 0 : ready.releasedCount(place)
        const nowMs = this.monotonicMs()
        const hasRoom = this.gates.roomAt(host, nowMs) - kept >= 1
        if (hasRoom && !this.wouldOvertake(task, place, ready)) return undefined
        const weight = this.weightOfMove(host, nowMs)
        this.metQuick ||= weight >= quickMoveWeight
        this.moved += weight
        return place
      },
      pass: (task, asOfMs) => {
        if (!missedStart(task, asOfMs)) this.pass(task)
      },
      roomAt: (place) =>
        this.gates.roomAt(hostAt(place), this.monotonicMs()) - machine().releasedCount(place),
    }
  }

  /**
   * LIMIT-15. Those that wait for the host take turns, and so do those that were released; past
   * them its key would have more than its share.
   */
  private wouldOvertake(task: TaskRecord, place: string, ready: Machine): boolean {
    const fairnessKey = dueExtraOf(task)?.fairnessKey ?? ''
    if (fairnessKey === '' || ready.cameBack(task.key)) return false
    return ready.heldCount(place) > 0 || ready.releasedCount(place) > 0
  }

  /** The sooner its host has room, the less it is worth to look behind a task. */
  private weightOfMove(host: string, nowMs: number): number {
    if (this.gates.isFresh(host, nowMs)) return quickMoveWeight
    return 1 + Math.floor(this.gates.answersOf(host, nowMs) / answersPerWeight)
  }

  private hostOf(task: TaskRecord): string {
    if (this.asked?.task !== task) this.asked = { task, host: this.of.nameOf(task) }
    return this.asked.host
  }

  private pass(task: TaskRecord): void {
    const host = this.hostOf(task)
    const pass = host === '' ? undefined : this.gates.enter(host, this.monotonicMs())
    if (pass !== undefined) this.passes.set(task.key, { pass, task: task.number })
  }

  /** Other nodes' executors run these. */
  moveAway(tasks: readonly TaskRecord[]): void {
    for (const { key } of tasks) {
      const planned = this.passes.get(key)
      if (planned !== undefined) this.gates.moveAway(planned.pass)
    }
  }

  /** The entry has come that tasks were granted by, or never will: who has a lease has begun. */
  settled(machine: Machine): void {
    for (const [key, { pass, task }] of this.passes) {
      const token = machine.leaseTokenOf(task)
      if (token === undefined) this.gates.leave(pass, 'NONE', this.monotonicMs())
      else this.underWay.set(key, { pass, task, token })
    }
    this.passes.clear()
  }

  /** Some tasks wait for their hosts. */
  waits(machine: Machine): boolean {
    return machine.waitLists().some((place) => place.startsWith(this.prefix))
  }

  /** Why there is no room at a host's place; undefined: it is none's. */
  reasonAt(place: string): HostWait['reason'] | undefined {
    if (!place.startsWith(this.prefix)) return undefined
    return this.gates.waitAt(hostAt(place), this.monotonicMs())?.reason ?? 'BUSY'
  }

  /** Why a host is given up for now, in words; '' : it is not. Undefined: the place is none's. */
  troubleAt(place: string): string | undefined {
    if (!place.startsWith(this.prefix)) return undefined
    const host = hostAt(place)
    const reason = this.gates.shutAt(host)
    if (reason === undefined) return ''
    const name = host.slice(host.indexOf('/') + 1)
    return `${name}, which ${reason === 'SILENT' ? 'did not answer' : 'had asked for less'}`
  }

  /** Hosts that tasks of a queue, `namespace/queue`, wait for. */
  delaysOf(machine: Machine, queue: string, wallMs: number): HostDelay[] {
    const nowMs = this.monotonicMs()
    const places = machine
      .waitLists()
      .filter((place) => place.startsWith(`${this.prefix}${queue}/`))
    const delays = places.flatMap((place): HostDelay[] => {
      const host = hostAt(place)
      const wait = this.gates.waitAt(host, nowMs)
      if (wait === undefined) return []
      const { reason, untilMs, sinceMs } = wait
      const nextTryMs = untilMs === 0 ? 0 : wallMs + Math.ceil(untilMs - nowMs)
      const shutMs = sinceMs === undefined ? 0 : wallMs - Math.ceil(nowMs - sinceMs)
      return [{ host, reason, nextTryMs, waiting: machine.heldCount(place), sinceMs: shutMs }]
    })
    return joinedDelays(delays)
  }

  /** In how many milliseconds a host where tasks wait is tried; Infinity: none is shut. */
  nextTryInMs(machine: Machine): number {
    const nowMs = this.monotonicMs()
    let inMs = Number.POSITIVE_INFINITY
    for (const place of machine.waitLists()) {
      if (!place.startsWith(this.prefix)) continue
      const untilMs = this.gates.waitAt(hostAt(place), nowMs)?.untilMs ?? 0
      if (untilMs > nowMs) inMs = Math.min(inMs, untilMs - nowMs)
    }
    return inMs
  }

  /** `kind|namespace/queue/name`; neither of the first two holds a slash. */
  private placeOf({ key, definition }: TaskRecord, name: string): string {
    return `${this.prefix}${key.slice(0, key.indexOf('/'))}/${definition.queue}/${name}`
  }
}

export function isHostPlace(place: string): boolean {
  return place.startsWith('host|')
}

function hostAt(place: string): string {
  return place.slice(place.indexOf('/', place.indexOf('/') + 1) + 1)
}
