// The types of the API's messages, in the JSON form that the dashboard receives.

import type { Message } from '#proto/fields'

export type { Message }
export type Schedule = Message<'Schedule'>
export type Task = Message<'Task'>
export type TaskState = NonNullable<Task['state']>
