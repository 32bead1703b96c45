// An append-only list in which a test can wait for a matching entry.

/** The timeout for waits in the suite. It is only reached if the awaited thing never happens. */
export const waitMsMax = 60_000

export class EventLog<Entry> {
  readonly all: Entry[] = []
  private readonly listeners = new Set<(entry: Entry) => void>()

  add(entry: Entry): void {
    this.all.push(entry)
    for (const listener of this.listeners) listener(entry)
  }

  onEach(listener: (entry: Entry) => void): void {
    this.listeners.add(listener)
  }

  /** Returns the first matching entry, and waits for one if there is none yet. */
  async find(what: string, matches: (entry: Entry) => boolean): Promise<Entry> {
    const known = this.all.find(matches)
    if (known !== undefined) return known
    const { promise, resolve, reject } = Promise.withResolvers<Entry>()
    const listener = (entry: Entry): void => {
      if (matches(entry)) resolve(entry)
    }
    this.listeners.add(listener)
    // The timer is unreferenced, because a wait that lost a `Promise.race` must not keep Node
    // alive.
    const timer = setTimeout(
      () => reject(new Error(`timed out waiting for ${what}`)),
      waitMsMax,
    ).unref()
    try {
      return await promise
    } finally {
      clearTimeout(timer)
      this.listeners.delete(listener)
    }
  }
}
