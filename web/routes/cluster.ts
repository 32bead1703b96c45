// The routes of the overview, history, events, cluster and alerts pages.

import { onDemand } from './on-demand.ts'
import type { PageEntry } from './page-entry.ts'
import { Cluster } from '../pages/cluster/cluster.ts'
import { Overview } from '../pages/overview/overview.ts'

export const pages: readonly PageEntry[] = [
  {
    page: 'overview',
    title: 'Overview',
    icon: 'overview',
    group: 'work',
    order: 0,
    list: Overview,
  },
  {
    page: 'history',
    title: 'History',
    icon: 'history',
    group: 'monitor',
    order: 5,
    list: onDemand(async () => (await import('../pages/history/history.ts')).HistoryPage),
  },
  {
    page: 'events',
    title: 'Events',
    icon: 'events',
    group: 'monitor',
    order: 60,
    list: onDemand(async () => (await import('../pages/events/events.ts')).Events),
  },
  {
    page: 'cluster',
    title: 'Cluster',
    icon: 'cluster',
    group: 'manage',
    order: 50,
    list: Cluster,
    isShown: ({ session }) => session.may('VIEWER'),
  },
  {
    page: 'alerts',
    title: 'Alerts',
    icon: 'alerts',
    group: 'monitor',
    order: 55,
    list: onDemand(async () => (await import('../pages/alerts/alerts.ts')).Alerts),
    isShown: ({ route, session }) =>
      session.mayCall('NotificationService/ListNotificationRules', route.namespace),
  },
]
