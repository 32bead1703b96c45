// Polls the API while the page is visible, and caches the last responses, so that a revisited page
// renders at once.

import { createContext } from 'preact'
import { useCallback, useContext, useEffect, useRef, useState } from 'preact/hooks'
import { ApiError } from './api.ts'

export interface Live<T> {
  /** The latest successful response, or undefined if there has been none yet. */
  readonly value: T | undefined
  /** The error of the latest poll. */
  readonly error: ApiError | undefined
  /** Polls now; resolves when the response has arrived. */
  readonly reload: () => Promise<void>
}

const cachedMax = 60
const cache = new Map<string, unknown>()

function addToCache(key: string, value: unknown): void {
  cache.delete(key)
  cache.set(key, value)
  const [oldest = ''] = cache.keys()
  if (cache.size > cachedMax) cache.delete(oldest)
}

/** Discards the cached responses, because the next user to sign in may have other permissions. */
export function clearCache(): void {
  cache.clear()
}

/** This context is true inside a page that the user has frozen to stop it from updating. */
export const Frozen = createContext(false)

/**
 * Calls `load` every `everyMs` and returns the latest result. `key` identifies the data in the
 * cache, and must be unique across all pages. When it changes, the old value is no longer shown.
 */
export function useLive<T>(
  key: string,
  everyMs: number,
  load: (signal: AbortSignal) => Promise<T>,
): Live<T> {
  const [state, setState] = useState<Omit<Live<T>, 'reload'> & { readonly of: string }>({
    of: key,
    value: undefined,
    error: undefined,
  })
  const newest = useRef(load)
  newest.current = load
  const poll = useRef(async () => {})
  useEffect(() => {
    const stop = new AbortController()
    let timer = 0
    let isWanted = false
    let polling: Promise<void> | undefined
    const once = async (): Promise<void> => {
      isWanted = true
      polling ??= pollWhileWanted().finally(() => (polling = undefined))
      await polling
    }
    const pollWhileWanted = async (): Promise<void> => {
      clearTimeout(timer)
      while (isWanted && !document.hidden && !stop.signal.aborted) {
        isWanted = false
        const result = await newest.current(stop.signal).then(
          (value) => ({ value, error: undefined }),
          (error: unknown) => ({ error: asApiError(error) }),
        )
        if (stop.signal.aborted) return
        if (result.error === undefined) addToCache(key, result.value)
        // The last value stays on screen while the node is unreachable, but not once it is deleted.
        const isGone = result.error?.status === 'NOT_FOUND'
        if (isGone) cache.delete(key)
        setState((before) => ({
          of: key,
          value: before.of === key && !isGone ? before.value : (cache.get(key) as T | undefined),
          ...result,
        }))
      }
      timer = window.setTimeout(() => void once(), everyMs)
    }
    poll.current = once
    const look = (): void => void once()
    look()
    document.addEventListener('visibilitychange', look)
    return () => {
      document.removeEventListener('visibilitychange', look)
      clearTimeout(timer)
      stop.abort()
    }
  }, [key, everyMs])
  const reload = useCallback(() => poll.current(), [])
  const isOld = state.of !== key
  const value = isOld || state.value === undefined ? (cache.get(key) as T) : state.value
  return { value: useUnlessFrozen(key, value), error: isOld ? undefined : state.error, reload }
}

/**
 * Returns `value`, or while the page is frozen, the value from when it was frozen. Polling
 * continues, so the page is current as soon as it is unfrozen. Data that had not been shown before
 * the freeze keeps updating.
 */
export function useUnlessFrozen<T>(key: string, value: T): T {
  const shown = useRef<{ readonly key: string; readonly value: T }>(undefined)
  if (!useContext(Frozen)) shown.current = { key, value }
  return (shown.current?.key === key ? shown.current.value : undefined) ?? value
}

export function useEvent(target: EventTarget, type: string, listener: () => unknown): void {
  useEffect(() => {
    target.addEventListener(type, listener)
    return () => target.removeEventListener(type, listener)
  }, [target, type, listener])
}

/**
 * Returns the value once it has not changed for `quietMs`, so that typing does not cause a request
 * for every keystroke.
 */
export function useDebounced<T>(value: T, quietMs = 300): T {
  const [settled, setSettled] = useState(value)
  const serialized = JSON.stringify(value)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), quietMs)
    return () => clearTimeout(timer)
  }, [serialized, quietMs])
  return settled
}

function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error
  // `fetch` reports a network failure as a TypeError.
  const isLost = error instanceof TypeError || (error as Error).name === 'TimeoutError'
  if (isLost) return new ApiError('OFFLINE', 'Node unreachable; retrying …')
  return new ApiError('UNKNOWN', (error as Error).message)
}

/** Whether the node itself did not answer. */
export const isOffline = (error: ApiError | undefined): boolean => error?.status === 'OFFLINE'
