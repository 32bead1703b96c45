// A test fixture: the limits of a single shard, which is its own coordinator.

import type { Clock } from '#base/clock'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { WaitingTasks } from '#engine/dispatch/lines/waiting-tasks'
import { Overflow } from '#engine/dispatch/memory/overflow'
import { LimitView } from '#engine/dispatch/scopes/limit-view'
import type { PermitReport } from '#engine/dispatch/coordinator/permit-calls'
import { ShardLimits } from '#engine/dispatch/limits/shard-limits'
import type { ShardReplica } from '#engine/shard/replica'
import { soloRaftGroup } from './solo-raft-group.ts'

/** By default the catalog is empty, and nothing is limited. */
export function createSoloLimits(
  { clock, replica }: { readonly clock: Clock; readonly replica: Pick<ShardReplica, 'due'> },
  { table }: SoloTable = new SoloTable(),
): ShardLimits {
  const view = new LimitView({ table: () => table })
  const due = (): ShardReplica['due'] => replica.due
  const agingMsOf = (): number => 60_000
  const waiting = new WaitingTasks({ due, agingMsOf, weightOf: view.weightOf.bind(view) })
  const limits: ShardLimits = new ShardLimits({
    shard: soloRaftGroup,
    shardCount: () => 1,
    view,
    isViewCurrent: () => true,
    agingMsOf,
    clock,
    due,
    waiting,
    overflow: new Overflow(due, waiting, () => {}),
    requestPass: () => {},
    call: async (shard, name, request) =>
      (name === 'permits'
        ? limits.answerReport(request as PermitReport)
        : limits.reportTo(shard)) as never,
  })
  return limits
}
