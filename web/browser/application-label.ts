// The label that names a worker's application, and the link to the workers that have it.

import type { Route } from './route.ts'

export const applicationLabel = 'schedd/application'

export function routeToWorkers(application: string): Partial<Route> {
  return { page: 'workers', query: { labels: `${applicationLabel}=${application}` } }
}
