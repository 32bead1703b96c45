// Keeps the outcomes of tasks together that a worker has received together. Job processes finish
// one after another, so each outcome would otherwise be sent in a message of its own, and cost the
// cluster a commit of its own. Its slot's next task would then arrive alone too. For short jobs,
// those commits take more CPU time than the worker and all its processes.

/** How long the first outcome waits for the others. Those that end later are reported at once. */
export const convoyWaitMsMax = 3

export class Convoy {
  #runningCount = 0
  #timer: NodeJS.Timeout | undefined
  readonly #departure = Promise.withResolvers<void>()

  join(): void {
    this.#runningCount += 1
  }

  /** Records that a member has ended, and resolves when its outcome should be reported. */
  arrive(): Promise<void> {
    this.#runningCount -= 1
    if (this.#runningCount > 0) this.#timer ??= setTimeout(this.#departure.resolve, convoyWaitMsMax)
    else {
      clearTimeout(this.#timer)
      this.#departure.resolve()
    }
    return this.#departure.promise
  }
}
