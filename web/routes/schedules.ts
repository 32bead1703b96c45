// The routes of the schedule and forecast pages.

import { onDemand } from './on-demand.ts'
import type { PageEntry } from './page-entry.ts'
import { Schedules } from '../pages/schedules/schedules.ts'

export const pages: readonly PageEntry[] = [
  {
    page: 'schedules',
    title: 'Schedules',
    icon: 'schedules',
    group: 'work',
    order: 20,
    list: Schedules,
    one: onDemand(async () => (await import('../pages/schedules/schedule.ts')).SchedulePage),
  },
  {
    page: 'forecast',
    title: 'Forecast',
    icon: 'forecast',
    group: 'work',
    order: 25,
    list: onDemand(async () => (await import('../pages/forecast/forecast.ts')).ForecastPage),
  },
]
