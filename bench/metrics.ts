// What counting costs for the life of one task: created, granted, completed. Every replica sums
// each entry; only the leader adds the sums to its metrics.

import type { Term } from '#base/brand'
import {
  measureChanged,
  measureCreated,
  type Measurement,
} from '#engine/machine/effects/measurements'
import { TaskCounters } from '#engine/node/metrics-counters'
import { EntrySummary } from '#engine/shard/entry-summary'
import type { ApplyListener } from '#engine/shard/replica'
import { initialTask, type TaskRecord } from '#machine'
import type { Entry } from '#raft/core'
import type { MicroBench } from './micro.ts'
import { definitionDue, keyOf } from './sample-tasks.ts'

const perEntry = 250
const entries = 4_000
const term = 1 as Term
const dueMs = 1_800_000_000_000

export const metricsBench: MicroBench = {
  name: 'metrics',
  summary: `counting ${perEntry * entries} tasks that are created, granted and completed`,
  run: async () => {
    const cases = [
      { name: 'follower', leads: false, queues: 1 },
      { name: 'leader, one queue', leads: true, queues: 1 },
      { name: 'leader, 100 queues in turn', leads: true, queues: 100 },
    ]
    for (const one of cases) count(one) // Compiles.
    return cases.map((one) => ({ name: one.name, value: count(one), unit: 'µs/task' }))
  },
}

/** CPU time, which a busy machine changes less than the time that passes. */
function count({ leads, queues }: { readonly leads: boolean; readonly queues: number }): number {
  let listener: Partial<ApplyListener> = {}
  const lead = new TaskCounters(queues).watch({ listen: (given) => (listener = given) })
  if (leads) lead(term)
  const lives = Array.from({ length: perEntry }, (_, i) => lifeOf(i, `queue-${i % queues}`))
  const before = process.cpuUsage()
  for (let entry = 0; entry < entries; entry += 1) {
    const sink = { measurements: [] as Measurement[] }
    for (const { created } of lives) measureCreated(sink, created)
    for (const { created, running } of lives) measureChanged(sink, running, created)
    for (const { running, completed } of lives) measureChanged(sink, completed, running)
    listener.applied?.({ term } as Entry, new EntrySummary(dueMs, sink.measurements), [])
  }
  const { user, system } = process.cpuUsage(before)
  return (user + system) / (perEntry * entries)
}

function lifeOf(
  number: number,
  queue: string,
): Record<'created' | 'running' | 'completed', TaskRecord> {
  const definition = { ...definitionDue(dueMs), queue }
  const fields = { key: keyOf(number), definition, requests: [], origin: undefined }
  const created = initialTask(fields, { number, atMs: dueMs - 1_000 })
  const holder = { sessionId: 1, nodeId: 1, token: 1, attempt: 1 }
  const lease = { ...holder, grantedAtMs: dueMs + 3, deadlineMs: dueMs + 30_000 }
  const attempt = {
    ...holder,
    startedAtMs: dueMs + 4,
    endedAtMs: dueMs + 40,
    status: 200,
    error: '',
    outcome: 'SUCCEEDED' as const,
    response: new Uint8Array(0),
  }
  return {
    created,
    running: { ...created, state: 'RUNNING', lease },
    completed: { ...created, state: 'COMPLETED', attempts: [attempt] },
  }
}
