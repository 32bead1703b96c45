// Counts a shard's leases for its limits, and reports their changes. The machine counts them by
// namespace, queue and key. Which hosts have a limit is not replicated, so those are counted here.

import type { LeasedTask, LeaseListener, StateView, TaskRecord } from '#machine'

type ScopeOf = (task: TaskRecord) => string | undefined

export class LeaseCounts implements LeaseListener {
  /** Is told of each scope whose count changes. */
  onChange: ((scope: string) => void) | undefined
  /** These are told the key of each task whose lease ends or is replaced. */
  readonly endListeners: ((key: string) => void)[] = []
  readonly #state: () => StateView
  readonly #byHost = new Map<string, number>()
  readonly #hostByTask = new Map<number, string>()
  #hostScopeOf: ScopeOf = () => undefined

  constructor(state: () => StateView) {
    this.#state = state
  }

  countAt(scope: string): number {
    return this.#byHost.get(scope) ?? this.#state().leases.countAt(scope)
  }

  listScopes(): string[] {
    return [...this.#state().leases.byScope.keys(), ...this.#byHost.keys()]
  }

  /** Replaces the function that names a task's limited host. Reads every leased task. */
  setHostScope(hostScopeOf: ScopeOf): void {
    const { leases, tasks } = this.#state()
    for (const host of this.#hostByTask.values()) this.#count(host, -1)
    this.#hostByTask.clear()
    this.#hostScopeOf = hostScopeOf
    for (const { key } of leases.unordered()) {
      const task = tasks.read(key)
      if (task !== undefined) this.leaseAdded(task, [])
    }
  }

  leaseAdded(task: TaskRecord, scopes: readonly string[]): void {
    if (this.onChange) scopes.forEach(this.onChange)
    const host = this.#hostScopeOf(task)
    if (host === undefined) return
    this.#hostByTask.set(task.number, host)
    this.#count(host, 1)
  }

  leaseRemoved({ key, number }: LeasedTask, scopes: readonly string[]): void {
    if (this.onChange) scopes.forEach(this.onChange)
    const host = this.#hostByTask.get(number)
    if (host !== undefined) this.#count(host, -1)
    this.#hostByTask.delete(number)
    for (const listener of this.endListeners) listener(key)
  }

  #count(host: string, change: number): void {
    const count = (this.#byHost.get(host) ?? 0) + change
    if (count === 0) this.#byHost.delete(host)
    else this.#byHost.set(host, count)
    this.onChange?.(host)
  }
}
