// Lets a page give the browser's tab a better name than the id in its URL, once it has loaded.

import { createContext } from 'preact'
import { useContext, useLayoutEffect } from 'preact/hooks'

export const PageSubject = createContext<(subject: string | undefined) => void>(() => {})

export function usePageSubject(subject: string | undefined): void {
  const setSubject = useContext(PageSubject)
  useLayoutEffect(() => {
    setSubject(subject)
    return () => setSubject(undefined)
  }, [subject])
}
