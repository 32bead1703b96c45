// Lets a real node store one record of each kind. An aged store consists of varied copies of them.

import { join } from 'node:path'
import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import {
  decodeMeta,
  decodeSchedule,
  decodeTask,
  type StoredMeta,
} from '#engine/shard/codec/record-codec'
import type { ScheduleRecord, TaskRecord } from '#machine'
import { shardOf } from '#proto'
import { keys, openStateStore } from '#storage'
import { Lab } from '../lab.ts'
import { backlogHandler, dayMs, midnightMs, shardCount } from './shape.ts'

export interface Samples {
  readonly pending: TaskRecord
  readonly completed: TaskRecord
  readonly dead: TaskRecord
  readonly job: TaskRecord
  readonly schedule: ScheduleRecord
  readonly meta: StoredMeta
}

export async function takeSamples(directory: string): Promise<Samples> {
  const lab = await Lab.open({ nodes: 1, directory, smoke: true })
  try {
    const { client, hookUrl: webhook } = lab
    await lab.addDaily([{ taskId: 'schedule', at: midnightMs }])
    await client.createTask({ taskId: 'pending', webhook, delayMs: dayMs })
    await client.createTask({ taskId: 'completed', webhook })
    // Nothing listens on this port.
    const refused = 'http://127.0.0.1:1/'
    await client.createTask({ taskId: 'dead', webhook: refused, retry: { maxAttempts: 1 } })
    await client.createTask({
      taskId: 'job',
      worker: { handler: backlogHandler },
      concurrencyKey: 'customer',
    })
    await Promise.all([client.waitTask('completed'), client.waitTask('dead')])
    const node = lab.cluster.process(1)
    await node.stop()
    return await readSamples(join(node.directory, 'data', 'state'))
  } finally {
    await lab.close()
  }
}

async function readSamples(folder: string): Promise<Samples> {
  const store = await openStateStore(folder)
  const read = (id: string, keyOf: typeof keys.taskKey): Uint8Array => {
    const key = keyOf(shardOf('default', id, shardCount) as RaftGroupId, `default/${id}`)
    return defined(store.get(key), 'a stopped node has flushed its records')
  }
  const readTask = (id: string): TaskRecord => decodeTask(read(id, keys.taskKey), `default/${id}`)
  try {
    return {
      pending: readTask('pending'),
      completed: readTask('completed'),
      dead: readTask('dead'),
      job: readTask('job'),
      schedule: decodeSchedule(read('schedule', keys.scheduleKey)),
      meta: decodeMeta(read('job', keys.metaKey)),
    }
  } finally {
    await store.close()
  }
}
