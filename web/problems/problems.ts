// Polls the list of problems, which the page frame and the overview share through a context. The
// problems are detected on the server, in engine/api/problems.

import { createContext } from 'preact'
import { apiEvents, get, path } from '../api/api.ts'
import { type Live, useEvent, useLive } from '../api/live.ts'
import type { PageProps } from '../api/session.ts'
import type { Listing } from './verdict.ts'

export const Problems = createContext<Live<Listing>>({
  value: undefined,
  error: undefined,
  reload: async () => {},
})

/**
 * Polls the problems of the current namespace and of the cluster, with a summary of every other
 * namespace.
 */
export function useProblems({ route, session }: PageProps): Live<Listing> {
  const namespace = session.sees(route.namespace) ? route.namespace : '-'
  const at = path`/v1/namespaces/${namespace}/problems`
  const live = useLive(at, 5_000, (signal) => get<'ListProblemsResponse'>(at, {}, signal))
  useEvent(apiEvents, 'changed', live.reload)
  return live
}
