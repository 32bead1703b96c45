// Tests that attempts behave the same however they are delivered. A row is a test case, and a path
// is a way of delivery, such as a webhook or a Go worker. Every row runs on every path,
// concurrently on one real node. docs/reference/attempts.md documents the same table.

import type { TestContext } from 'node:test'
import type { ClusterOptions } from '#cli/local-cluster'
import { waitMsMax } from '#test-cluster/interfaces/conformance/event-log'
import { clientFor, clusterFor } from '#test-cluster/rig/cluster-fixture'
import { onceRows } from './once-rows.ts'
import { outcomeRows } from './outcome-rows.ts'
import { type Path, type RowContext, TargetEvents } from './path.ts'
import type { Row } from './row.ts'
import { stopRows } from './stop-rows.ts'
import { queueDefaults, Trial } from './trial.ts'

export const rows: readonly Row[] = [...outcomeRows, ...stopRows, ...onceRows]

/** Rows mostly wait. If all ran at once, their processes could keep a worker from its heartbeat. */
const concurrency = 20

/** The lease outlasts every wait in a row, so that its expiry cannot hide a missing report. */
const defaultNeeds = {
  concurrency: 4,
  leaseTtlMs: 2 * waitMsMax,
  isOwn: false,
  isKilled: false,
} as const

export const buildQueueName = (path: Pick<Path, 'name'>, row: Row): string =>
  `${path.name} ${row.name}`
    .toLowerCase()
    .match(/[a-z]+/g)
    ?.join('-') ?? ''

/** The environment variable CASES selects the tests whose titles contain it, such as `Go:`. */
export async function runTable(
  t: TestContext,
  paths: readonly Path[],
  chosen: readonly Row[],
  options: ClusterOptions = {},
): Promise<void> {
  const cluster = await clusterFor(t, { nodes: 1, ...options })
  await cluster.start()
  const admin = clientFor(t, cluster, { deadlineMs: waitMsMax, onWarning: () => {} })
  const [node] = cluster.nodes as [RowContext['node']]
  await t.test('the table', { concurrency }, async (table) => {
    const cells = paths.flatMap((path) =>
      chosen
        .filter(({ name }) => `${path.name}: ${name}`.includes(process.env['CASES'] ?? ''))
        .filter(({ without }) => without?.[path.kind] === undefined)
        .map((row) =>
          table.test(`${path.name}: ${row.name}`, () => runRow(path, row, { node, admin })),
        ),
    )
    await Promise.all(cells)
  })
}

async function runRow(path: Path, row: Row, at: Pick<RowContext, 'node' | 'admin'>): Promise<void> {
  const queue = buildQueueName(path, row)
  if (row.queue !== null) {
    await at.admin.queues.create({ queueId: queue, ...queueDefaults, ...row.queue })
  }
  const place = {
    ...at,
    queue,
    seen: new TargetEvents(),
    needs: { ...defaultNeeds, ...row.worker },
  }
  const target = await path.open(place)
  try {
    await row.run(new Trial(path.kind, target, place, row.task ?? {}))
  } finally {
    await target.close()
  }
}
