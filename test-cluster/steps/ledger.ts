// Watches what the handlers of the model do, and reports what the rules of steps forbid.

import type { Scene } from '../sim/scene.ts'

/** What the cluster has confirmed. A restore takes it back to the time of the backup. */
interface Confirmed {
  /** The token under which each step's result was stored, by task id and name. */
  readonly stored: Map<string, number>
  readonly newestTokens: Map<string, number>
}

export class StepLedger {
  confirmed: Confirmed = { stored: new Map(), newestTokens: new Map() }
  /** A call whose child was cancelled gets a new child, and so new keys, when it is redriven. */
  mayReplaceChildren = false
  readonly #scene: Scene
  readonly #seen: Set<string>
  readonly #keys = new Map<string, string>()
  readonly #owners = new Map<string, string>()
  readonly #sleepStarts = new Map<string, number>()

  /** `seen` collects the hard cases that have occurred. */
  constructor(scene: Scene, seen: Set<string>) {
    this.#scene = scene
    this.#seen = seen
  }

  check(holds: boolean, violation: string): void {
    if (!holds) this.#scene.cluster.violations.push(`${this.#scene.cluster.now} s: ${violation}`)
  }

  note(hardCase: string): void {
    this.#seen.add(hardCase)
  }

  isOvertaken(taskId: string, token: number): boolean {
    return token < (this.confirmed.newestTokens.get(taskId) ?? 0)
  }

  beginWork(at: { taskId: string; path: string; token: number }, name: string, key: string): void {
    const step = `${at.path} ${name}`
    // A stalled worker cannot know what a later attempt has stored, but every other one must.
    const storedBy = this.confirmed.stored.get(`${at.taskId} ${name}`) ?? Infinity
    this.check(at.token < storedBy, `STEP-1: the stored step ${step} runs again`)
    const id = this.mayReplaceChildren ? `${at.taskId} ${name}` : step
    this.check((this.#keys.get(id) ?? key) === key, `STEP-7: ${step} has another key`)
    this.check((this.#owners.get(key) ?? step) === step, `STEP-7: ${step} has a used key`)
    this.#keys.set(id, key)
    this.#owners.set(key, step)
  }

  async watchSleep(step: string, ms: number, sleep: () => Promise<void>): Promise<void> {
    const fromMs = this.#sleepStarts.get(step) ?? this.#scene.nowMs
    this.#sleepStarts.set(step, fromMs)
    await sleep()
    this.check(this.#scene.nowMs >= fromMs + ms, `STEP-4: the sleep ${step} has ended early`)
  }
}
