// Test helpers that run a random workload against a write-ahead log with small segments on a
// simulated disk. For each write (round) they record the expected content of the log, and how many
// disk operations had happened when the write was acknowledged.

import { basename } from 'node:path'
import { type Clock, nextTurn, systemClock, type Timer } from '#base/clock'
import { createPrng } from '#base/prng'
import type { LogStore } from '#raft/host/ports'
import { segmentSequence } from '../wal/wal-format.ts'
import { openWal, type WalOptions } from '../wal/wal.ts'
import { LogModel } from './memory-store.ts'
import { type DiskImage, SimulatedDisk } from './simulated-files.ts'
import { describeRaftGroups, Workload } from './store-workload.ts'

export const directory = '/log'
export const growthBytes = 512

/**
 * A clock whose timers fire only on request. The log writes its end marker on a timer, so the test
 * decides when that happens.
 */
export class ManualTimerClock implements Clock {
  #waiting: (() => void)[] = []

  monotonicMs(): number {
    return 0
  }
  wallMs(): number {
    return 0
  }
  after(_delayMs: number, act: () => void): Timer {
    this.#waiting.push(act)
    return { cancel: () => void (this.#waiting = this.#waiting.filter((other) => other !== act)) }
  }
  soon(act: () => void): void {
    systemClock.soon(act)
  }

  /** Fires all pending timers. */
  fireTimers(): void {
    const due = this.#waiting
    this.#waiting = []
    for (const act of due) act()
  }
}

export function open(disk: SimulatedDisk, options: Partial<WalOptions> = {}): Promise<LogStore> {
  // The random mark of each segment is seeded too, so that every run writes the same bytes.
  const prng = createPrng(disk.base.size + 1)
  return openWal({
    directory,
    files: disk.files,
    segmentBytesMax: 2048,
    growthBytes,
    sealedSegmentsMax: 2,
    inlineBytesMax: 64,
    newMark: () => prng.range(1, 2 ** 32),
    clock: new ManualTimerClock(),
    ...options,
  })
}

/** Opens and closes the log as a restart would, and returns its content as text. */
export async function restart(disk: SimulatedDisk): Promise<string> {
  const store = await open(disk)
  const text = describeRaftGroups(store.recovered())
  await store.close()
  return text
}

export interface Run {
  readonly disk: SimulatedDisk
  /** `states[i]`: what the log holds after i rounds. */
  readonly states: readonly string[]
  /** `acknowledgedAt[i]` is the number of disk operations when round i was acknowledged. */
  readonly acknowledgedAt: readonly number[]
}

export interface RunOptions {
  readonly seed: number
  readonly rounds: number
  readonly disk?: SimulatedDisk
  readonly groupCount?: number
  readonly neverReleased?: readonly number[]
  readonly close?: boolean
  /** If true, the log is left idle at the end, so that the end marker covers all of it. */
  readonly rest?: boolean
  readonly wal?: Partial<WalOptions>
}

export async function record(options: RunOptions): Promise<Run> {
  const disk = options.disk ?? new SimulatedDisk()
  const workload = new Workload(createPrng(options.seed), {
    groupCount: options.groupCount ?? 3,
    payloadBytesMax: 120,
    neverReleased: options.neverReleased ?? [],
  })
  const model = new LogModel()
  const clock = new ManualTimerClock()
  const store = await open(disk, { clock, ...options.wal })
  const states = [describeRaftGroups(model.recovered())]
  const acknowledgedAt = [disk.steps.length]
  for (let i = 0; i < options.rounds; i += 1) {
    const { releases, round } = workload.next()
    for (const { group, snapshot } of releases) {
      store.release(group, snapshot)
      model.release(group, snapshot)
    }
    await store.write(round)
    model.write(round)
    states.push(describeRaftGroups(model.recovered()))
    acknowledgedAt.push(disk.steps.length)
  }
  if (options.rest === true) {
    clock.fireTimers()
    // Writing the end marker takes a few turns of the event loop.
    for (let i = 0; i < 10; i += 1) await nextTurn(clock)
  }
  if (options.close === true) await store.close()
  return { disk, states, acknowledgedAt }
}

/** Returns how many rounds had been acknowledged after `steps` disk operations. */
export function countAcknowledged(run: Run, steps: number): number {
  return run.acknowledgedAt.findLastIndex((at) => at <= steps)
}

export const listSegments = (disk: SimulatedDisk): readonly string[] => segmentsIn(disk.image())

export function segmentsIn(image: DiskImage): readonly string[] {
  return [...image.keys()].filter((path) => segmentSequence(basename(path)) !== undefined)
}
