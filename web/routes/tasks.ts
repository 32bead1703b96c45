// The routes of the job, task, failure, receiver, worker and operation pages.

import type { PageEntry } from './page-entry.ts'
import { Failures } from '../pages/failures/failures.ts'
import { JobPage } from '../pages/jobs/job.ts'
import { Jobs } from '../pages/jobs/jobs.ts'
import { Operations } from '../pages/operations/operations.ts'
import { Receivers } from '../pages/receivers/receivers.ts'
import { TaskPage } from '../pages/tasks/task.ts'
import { Tasks } from '../pages/tasks/tasks.ts'
import { Workers } from '../pages/workers/workers.ts'

const work = { group: 'work', order: 10 } as const
const monitor = (order: number) => ({ group: 'monitor', order }) as const
const hidden = { group: 'hidden', order: 0 } as const

export const pages: readonly PageEntry[] = [
  { page: 'jobs', title: 'Jobs', icon: 'jobs', ...work, order: 5, list: Jobs, one: JobPage },
  { page: 'tasks', title: 'Tasks', icon: 'tasks', ...work, list: Tasks, one: TaskPage },
  { page: 'failures', title: 'Failures', icon: 'failures', ...monitor(10), list: Failures },
  {
    page: 'dead-letters',
    title: 'Dead letters',
    icon: 'failures',
    ...hidden,
    listedAs: 'failures',
    list: Failures,
  },
  { page: 'receivers', title: 'Receivers', icon: 'receivers', ...monitor(12), list: Receivers },
  { page: 'workers', title: 'Workers', icon: 'workers', ...monitor(14), list: Workers },
  { page: 'operations', title: 'Operations', icon: 'operations', ...monitor(16), list: Operations },
]
