// Detects a loop that awaits only settled promises. Such a loop never returns to the event loop, so
// it would hang the simulation just as it hangs a node. Loops that do yield, but let no time pass,
// are detected by event-queue.ts.

import { promiseHooks } from 'node:v8'

/** The code that one event sets off may create this many promises. */
const promisesPerEventMax = 200_000
/** One stack shows only a part of an asynchronous loop, so several are reported. */
const sampleCount = 20

export class SpinGuard {
  readonly #stopCounting: () => void
  #count = 0
  #thaw: (() => void) | undefined

  constructor(violated: (what: string) => void) {
    const stacks = new Set<string>()
    this.#stopCounting = promiseHooks.onInit(() => {
      this.#count += 1
      const excess = this.#count - promisesPerEventMax
      if (excess <= 0 || excess > sampleCount) return
      stacks.add(captureStack())
      if (excess < sampleCount) return
      violated(`a loop spins without yielding to the event loop:\n${[...stacks].join('\n\n')}`)
      this.#thaw = freezePromises()
    }) as () => void
  }

  /** Call this in every turn of the real event loop. */
  beginTurn(): void {
    this.#count = 0
    this.#thaw?.()
    this.#thaw = undefined
  }

  close(): void {
    this.#stopCounting()
  }
}

function captureStack(): string {
  const lines = (new Error('here').stack ?? '').split('\n')
  return lines
    .filter((line) => line.includes('file:') && !line.includes(import.meta.url))
    .join('\n')
}

/**
 * Ends the spinning loop, so that the run can report its seed. An exception would not do, because
 * retry loops catch it. Instead, no promise that is awaited from now on ever resumes its caller:
 * `await` calls `then` if it does not recognize the constructor. The result undoes this.
 */
function freezePromises(): () => void {
  const original = Object.getOwnPropertyDescriptors(Promise.prototype)
  const pending = new Promise(() => {})
  Reflect.set(Promise.prototype, 'constructor', undefined)
  Reflect.set(Promise.prototype, 'then', () => pending)
  // oxlint-disable-next-line no-extend-native -- This restores the original properties.
  return () => void Object.defineProperties(Promise.prototype, original)
}
