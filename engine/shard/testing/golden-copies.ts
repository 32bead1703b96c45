// The command and the record of a copy, whose bytes golden.test.ts pins.

import { type CreateTask, plainTask, type TaskDefinition, type TaskRecord } from '#machine'

export function buildCopyCommand(definition: TaskDefinition, requestHash: number): CreateTask {
  const source = { key: 'n/a', number: 3, version: 4, isBulk: true, unlinkedKeys: ['n/c'] }
  return { type: 'CreateTask', key: 'n/b', definition, requestHash, source }
}

export const copyParts: Pick<TaskRecord, 'origin' | 'extra'> = {
  origin: { scheduleKey: 'n/s', nominalMs: 9, missed: { missedCount: 2, firstMissedMs: 7 } },
  extra: { ...plainTask, lineage: { id: 'n/b', keys: ['n/a', 'n/b'], settledBy: 'n/a' } },
}
