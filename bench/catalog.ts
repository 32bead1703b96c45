// Lists the scenarios and micro benchmarks that `npm run bench` can run.

import { agedMidnight } from './aged/midnight.ts'
import { agedRemovals } from './aged/removals.ts'
import { agedBacklog, agedCampaign, agedStart } from './aged/restarts.ts'
import { agedSplit } from './aged/split.ts'
import { agedTransfer } from './aged/transfer.ts'
import { bareGrpc } from './everyday/bare-grpc.ts'
import { sceneScenarios } from './everyday/scenes.ts'
import { lifeBench, pendingBench, scatteredBench } from './life.ts'
import type { MicroBench } from './micro.ts'
import type { ComparedScenario, Scenario } from './scenario.ts'
import { brokerBurst } from './scenarios/broker-burst.ts'
import { burst } from './scenarios/burst.ts'
import { changes } from './scenarios/changes.ts'
import { cron } from './scenarios/cron.ts'
import { failover } from './scenarios/failover.ts'
import { group } from './scenarios/group.ts'
import { growth } from './scenarios/growth.ts'
import { ingest } from './scenarios/ingest.ts'
import { kafkaFailover } from './scenarios/kafka-failover.ts'
import { limits } from './scenarios/limits.ts'
import { blockedKeys, limitedKeys } from './scenarios/many-keys.ts'
import { midnight } from './scenarios/midnight.ts'
import { pollers } from './scenarios/pollers.ts'
import { precision } from './scenarios/precision.ts'
import { queries } from './scenarios/queries.ts'
import { reads } from './scenarios/reads.ts'
import { schedules } from './scenarios/schedules.ts'
import { single } from './scenarios/single.ts'
import { singleSchedules } from './scenarios/single-schedules.ts'
import { steady } from './scenarios/steady.ts'
import { sleepers, steps } from './scenarios/steps.ts'
import { sustained } from './scenarios/sustained.ts'

export const scenarios: readonly Scenario[] = [
  ingest,
  single,
  burst,
  midnight,
  precision,
  steady,
  sustained,
  ...pollers,
  limits,
  limitedKeys,
  blockedKeys,
  ...sceneScenarios,
  group,
  changes,
  cron,
  singleSchedules,
  failover,
  brokerBurst,
  kafkaFailover,
  schedules,
  reads,
  queries,
  steps,
  sleepers,
  growth,
  agedMidnight,
  agedRemovals,
  agedStart,
  agedBacklog,
  agedCampaign,
  agedTransfer,
  agedSplit,
]

/** The scenarios that can also run on other schedulers, for comparison. */
export const compared: readonly ComparedScenario[] = [
  ingest,
  single,
  burst,
  midnight,
  precision,
  steady,
  group,
]

export const microBenches: readonly MicroBench[] = [
  lifeBench,
  pendingBench,
  scatteredBench,
  bareGrpc,
]
