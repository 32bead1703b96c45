// The routes of the queue and settings pages.

import { onDemand } from './on-demand.ts'
import type { PageEntry } from './page-entry.ts'
import { QueuePage } from '../pages/queues/queue.ts'
import { Queues } from '../pages/queues/queues.ts'

export const pages: readonly PageEntry[] = [
  {
    page: 'queues',
    title: 'Queues',
    icon: 'queues',
    group: 'work',
    order: 40,
    list: Queues,
    one: QueuePage,
  },
  {
    page: 'settings',
    title: 'Settings',
    icon: 'settings',
    group: 'manage',
    order: 90,
    list: onDemand(async () => (await import('../pages/settings/settings.ts')).Settings),
  },
]
