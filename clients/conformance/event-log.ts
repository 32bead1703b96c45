// A list that grows, in which a case can wait for an entry.

/** Nothing in a case takes this long unless it never comes. */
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

  /** The first entry that matches, whether it is there already or comes later. */
  async find(what: string, matches: (entry: Entry) => boolean): Promise<Entry> {
    const known = this.all.find(matches)
    if (known !== undefined) return known
    const { promise, resolve, reject } = Promise.withResolvers<Entry>()
    const listener = (entry: Entry): void => {
      if (matches(entry)) resolve(entry)
    }
    this.listeners.add(listener)
    // A wait that lost a race must not keep the process alive.
    const timer = setTimeout(
      () => reject(new Error(`waited in vain for ${what}`)),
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
