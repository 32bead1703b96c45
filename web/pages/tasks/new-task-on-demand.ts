// The form that creates a task, which is loaded on demand.

import { onDemandForm } from '#web/controls/on-demand-form'

export const NewTask = onDemandForm(async () => (await import('./new-task.ts')).NewTask)
