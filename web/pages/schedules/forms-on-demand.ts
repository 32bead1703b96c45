// The forms that create and edit a schedule, which are loaded on demand.

import { onDemandForm } from '#web/controls/on-demand-form'

export const NewSchedule = onDemandForm(async () => (await import('./new-schedule.ts')).NewSchedule)
export const EditSchedule = onDemandForm(
  async () => (await import('./edit-schedule.ts')).EditSchedule,
)
