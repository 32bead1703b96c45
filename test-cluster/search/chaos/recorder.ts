// Records the calls, arrivals, leader changes and faults of a chaos run on a single clock. It
// writes them to history.jsonl, and keeps in memory what the report needs.

import { createWriteStream, type WriteStream } from 'node:fs'
import { epochMs } from '#test-cluster/sim/machine-clock'
import type { FaultType } from './scenario.ts'

export interface CallRecord {
  readonly method: string
  readonly node: number
  readonly fromMs: number
  readonly untilMs: number
  /** 'done', or the code of the refusal. */
  readonly outcome: string
}

export interface LeaderRecord {
  readonly ms: number
  readonly node: number
  readonly shard: number
  readonly leads: boolean
}

export interface FaultRecord {
  readonly type: FaultType
  readonly what: string
  readonly nodes: readonly number[]
  readonly fromMs: number
  untilMs: number
  /** Evidence that the fault took effect, or undefined if there is none. */
  proof: string | undefined
}

export class Recorder {
  readonly calls: CallRecord[] = []
  readonly leaders: LeaderRecord[] = []
  readonly faults: FaultRecord[] = []
  answeredCount = 0
  /** When the work began: time 0 of the report. */
  beganMs: number
  onSay: (line: string) => void = () => {}
  private readonly lines: WriteStream
  private lagMs = 0

  constructor(path: string) {
    this.lines = createWriteStream(path)
    this.beganMs = this.nowMs()
  }

  /** Returns monotonic, fractional milliseconds since the simulation's epoch. */
  nowMs(): number {
    return performance.timeOrigin + performance.now() - epochMs
  }

  /** Returns the most by which the adjustable system clock has been seen ahead of `nowMs`. */
  aheadMs(): number {
    this.lagMs = Math.max(this.lagMs, Date.now() - epochMs - this.nowMs())
    return this.lagMs
  }

  sinceBegan(ms: number = this.nowMs()): string {
    return `${((ms - this.beganMs) / 1_000).toFixed(3).padStart(8)} s`
  }

  say(who: string, what: string): void {
    this.write('say', { who, what })
    this.onSay(`${this.sinceBegan()}  ${who.padEnd(9)} ${what}`)
  }

  call(record: CallRecord): void {
    this.calls.push(record)
    if (record.outcome === 'done') this.answeredCount += 1
    this.write('call', record)
  }

  leader(record: LeaderRecord): void {
    this.leaders.push(record)
    this.write('leader', record)
  }

  write(type: string, record: object): void {
    this.lines.write(`${JSON.stringify({ type, ms: this.nowMs(), ...record })}\n`)
  }

  async close(): Promise<void> {
    await new Promise<void>((resolve) => this.lines.end(resolve))
  }
}
