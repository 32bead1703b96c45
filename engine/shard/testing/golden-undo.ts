// Sample commands that cancel tasks and bring them back. golden.test.ts checks that their encoded
// bytes never change.

import { buildInitialTask, plainTask, type TaskDefinition } from '#machine'

export function undoCommands(definition: TaskDefinition, hash: number) {
  const [key, operation] = ['default/a', 'op-1']
  const fields = { key, definition, requests: [], origin: undefined }
  const cancelMark = { operation, state: 'RETRYING', nextAttemptAtMs: 3, removedCount: 4 } as const
  const task = {
    ...buildInitialTask(fields, { number: 1, atMs: 2 }),
    extra: { ...plainTask, cancelMark },
  }
  return {
    CancelTask: [
      { type: 'CancelTask', key, expectedVersion: 0, requestHash: hash },
      { type: 'CancelTask', key, expectedVersion: 2, requestHash: 0, reason: 'no more' },
      { type: 'CancelTask', key, expectedVersion: 0, requestHash: 0, operation },
    ],
    UncancelTask: [{ type: 'UncancelTask', key, operation }],
    FinishUncancel: [{ type: 'FinishUncancel', key, operation }],
    UndeleteTask: [{ type: 'UndeleteTask', task, requestHash: 5, memoryMs: 6 }],
  } as const
}
