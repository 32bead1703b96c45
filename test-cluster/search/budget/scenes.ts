// The named workloads of the budget check. Each puts a backlog on one of eight shards, where it
// exceeds an eighth of the node's budget. In the `-overflow` variant it exceeds the whole budget.

import { type Batch, farAheadMs, hourly, idleWorker, type Workload } from './workload.ts'

const cluster = { nodes: 1, shards: 8 }
const together = 'ids'

/**
 * Urgent webhooks are due just after another queue's campaign. A slow CPU stands in for size. The
 * campaign takes it 26 seconds to sort, which must be over before the scene rests.
 */
const campaign: Workload = {
  ...cluster,
  budgetTasks: 4_000,
  cpuSlowdown: 200,
  lengthMs: farAheadMs + 80_000,
  queues: [
    {
      id: 'campaign',
      batches: [{ name: 'offer', count: 2_000, createMs: 0, dueMs: farAheadMs + 40_000, together }],
    },
    {
      id: 'reminders',
      batches: [
        {
          name: 'reminder',
          count: 8,
          createMs: 0,
          dueMs: farAheadMs + 40_100,
          startedByMs: farAheadMs + 42_100,
          host: 'app',
          priority: 9,
          together,
        },
      ],
    },
  ],
}

function planMails(tenant: string, count: number, createMs: number): Batch {
  const fairness = { key: tenant, weight: 1 }
  return { name: tenant, count, createMs, fairness, concurrencyKeys: [tenant, count], together }
}

/** A small tenant arrives after a large one's group, whose jobs each have a concurrency key. */
const group: Workload = {
  ...cluster,
  budgetTasks: 400,
  lengthMs: 12_000,
  queues: [
    {
      id: 'mail',
      worker: { fromMs: 4_000, slots: 4, runMs: 100 },
      batches: [
        { ...planMails('big', 200, 0), together: 'group' },
        { ...planMails('small', 20, 2_000), startedByMs: 5_500 },
      ],
    },
  ],
}

/** Returns a workload in which `batch` arrives while 100 customers wait for their hourly limits. */
function planBesideBlockedKeys(batch: Omit<Batch, 'createMs'>): Workload {
  const limited = { concurrencyKeys: ['customer', 100], together } as const
  const batches = [
    { ...limited, name: 'allowed', count: 100, createMs: 0 },
    { ...limited, name: 'blocked', count: 300, createMs: 3_000 },
    { ...batch, createMs: 10_000, startedByMs: 12_000 },
  ]
  const queues = [{ id: 'api', keyRate: hourly, worker: idleWorker, batches }]
  return { ...cluster, budgetTasks: 600, lengthMs: 15_000, queues }
}

const fitting: Record<string, Workload> = {
  campaign,
  group,
  'blocked-keys': planBesideBlockedKeys({
    name: 'new',
    count: 40,
    concurrencyKeys: ['new', 40],
    deadlineMs: 4_000,
    together,
  }),
  // This ordering key hashes to the first shard.
  'ordering-key': planBesideBlockedKeys({ name: 'step', count: 60, orderingKeys: ['account9', 1] }),
}

export const scenes: ReadonlyMap<string, Workload> = new Map(
  Object.entries(fitting).flatMap(([name, workload]) => [
    [name, workload],
    [`${name}-overflow`, { ...workload, budgetTasks: workload.budgetTasks / 4 }],
  ]),
)
