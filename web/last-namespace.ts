// The namespace that this browser used last, which an address without one leads to.

import { useEffect } from 'preact/hooks'
import type { Live } from './live.ts'

const storedAs = 'schedd-namespace'

/** As of the page's load: another tab must not lead this one away. */
export const lastNamespace: string | null = localStorage.getItem(storedAs)

/** `answer`: any about the namespace, so that a misspelt or deleted one is not kept. */
export function useLastNamespace(namespace: string, answer: Live<unknown>): void {
  const isMissing = answer.error?.status === 'NOT_FOUND'
  const exists = answer.value !== undefined && !isMissing
  useEffect(() => {
    if (exists) localStorage.setItem(storedAs, namespace)
    else if (isMissing && lastNamespace === namespace) localStorage.removeItem(storedAs)
  }, [namespace, exists, isMissing])
}
