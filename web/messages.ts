// The API's messages as the dashboard gets them.

import type { Message } from '#proto/fields'

export type { Message }
export type Schedule = Message<'Schedule'>
export type Task = Message<'Task'>
export type TaskState = NonNullable<Task['state']>
