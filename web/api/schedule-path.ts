// The address of a schedule in the REST API, for all pages that read or change one.

import type { Schedule } from '../messages.ts'
import { path } from './api.ts'

export const schedulePath = ({ namespace = '', scheduleId = '' }: Schedule): string =>
  path`/v1/namespaces/${namespace}/schedules/${scheduleId}`
