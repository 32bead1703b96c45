// The namespaces that the user may see.

import { apiEvents, get } from './api.ts'
import { useEvent, useLive } from './live.ts'
import type { Session } from './session.ts'

export function useNamespaces(session: Session): readonly string[] {
  const { value = [], reload } = useLive('namespace names', 30_000, async (signal) => {
    if (!session.may('VIEWER')) return session.namespaces
    const query = { pageSize: '1000' }
    const { namespaces = [] } = await get<'ListNamespacesResponse'>('/v1/namespaces', query, signal)
    return namespaces.flatMap(({ namespace }) => namespace ?? [])
  })
  useEvent(apiEvents, 'changed', reload)
  return value
}
