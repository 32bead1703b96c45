// The routes of the overview, history, events, cluster and alerts pages.

import type { PageEntry } from './page-entry.ts'
import { Alerts } from '../pages/alerts/alerts.ts'
import { Cluster } from '../pages/cluster/cluster.ts'
import { Events } from '../pages/events/events.ts'
import { HistoryPage } from '../pages/history/history.ts'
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
    list: HistoryPage,
  },
  { page: 'events', title: 'Events', icon: 'events', group: 'monitor', order: 60, list: Events },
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
    list: Alerts,
    isShown: ({ route, session }) =>
      session.mayCall('NotificationService/ListNotificationRules', route.namespace),
  },
]
