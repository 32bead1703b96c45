// Remembers the namespace that this browser used last. A URL without a namespace opens it.

import { useEffect } from 'preact/hooks'
import { toStorageKey } from '../browser/base-path.ts'
import type { Live } from './live.ts'

const storedAs = toStorageKey('namespace')

/**
 * The value is read once, when the page loads, so that another tab cannot switch this tab's
 * namespace.
 */
export const lastNamespace: string | null = localStorage.getItem(storedAs)

/**
 * Stores the namespace once it is known to exist, so that a misspelt or deleted name is not kept.
 * `answer` can be the result of any API call about the namespace.
 */
export function useLastNamespace(namespace: string, answer: Live<unknown>): void {
  const isMissing = answer.error?.status === 'NOT_FOUND'
  const exists = answer.value !== undefined && !isMissing
  useEffect(() => {
    if (exists) localStorage.setItem(storedAs, namespace)
    else if (isMissing && lastNamespace === namespace) localStorage.removeItem(storedAs)
  }, [namespace, exists, isMissing])
}
