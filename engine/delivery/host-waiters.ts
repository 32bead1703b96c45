// Keeps the callbacks that wait for a host to have room. Each is called once, at the next change.

export class HostWaiters {
  readonly #byHost = new Map<string, Set<() => void>>()

  add(host: string, wake: () => void): void {
    this.#byHost.set(host, (this.#byHost.get(host) ?? new Set()).add(wake))
  }

  delete(host: string, wake: () => void): void {
    const waiters = this.#byHost.get(host)
    waiters?.delete(wake)
    if (waiters?.size === 0) this.#byHost.delete(host)
  }

  wake(host: string): void {
    const waiters = this.#byHost.get(host)
    if (waiters === undefined) return
    this.#byHost.delete(host)
    for (const wake of waiters) wake()
  }
}
