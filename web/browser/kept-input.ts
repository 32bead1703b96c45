// Keeps what the user has typed on a page while other pages are shown, until a reload or sign-out.

import { useState } from 'preact/hooks'

const kept = new Map<string, unknown>()

export const forgetKeptInput = (): void => kept.clear()

/** Works like `useState`, but the value outlives the component. `initial` must be a constant. */
export function useKeptInput<T>(key: string, initial: T): [T, (change: (before: T) => T) => void] {
  const [, redraw] = useState<T>()
  const read = (): T => (kept.get(key) as T | undefined) ?? initial
  const write = (change: (before: T) => T): void => {
    kept.set(key, change(read()))
    redraw(read)
  }
  return [read(), write]
}
