// Lists the scenarios that `npm run bench` can run.

import { agedMidnight } from './aged/midnight.ts'
import { agedOutcomes } from './aged/outcomes.ts'
import { agedBacklog, agedCampaign, agedStart } from './aged/restarts.ts'
import { agedSplit } from './aged/split.ts'
import { countScenarios } from './counts/scenarios.ts'
import { sceneScenarios } from './everyday/scenes.ts'
import { interfaces } from './interfaces/growth.ts'
import type { ComparedScenario, Scenario } from './scenario.ts'
import { burst } from './scenarios/burst.ts'
import { coldHosts } from './scenarios/cold-hosts.ts'
import { failover } from './scenarios/failover.ts'
import { growth } from './scenarios/growth.ts'
import { ingest } from './scenarios/ingest.ts'
import { blockedKeys, limitedKeys } from './scenarios/many-keys.ts'
import { midnight } from './scenarios/midnight.ts'
import { steady } from './scenarios/steady.ts'
import { sleepers, steps } from './scenarios/steps.ts'
import { sustained } from './scenarios/sustained.ts'

export const scenarios: readonly Scenario[] = [
  ingest,
  burst,
  midnight,
  steady,
  sustained,
  coldHosts,
  limitedKeys,
  blockedKeys,
  ...sceneScenarios,
  ...countScenarios,
  failover,
  steps,
  sleepers,
  growth,
  interfaces,
  agedMidnight,
  agedStart,
  agedBacklog,
  agedCampaign,
  agedSplit,
  agedOutcomes,
]

/** The scenarios that can also run on other schedulers, for comparison. */
export const compared: readonly ComparedScenario[] = [ingest, burst, midnight, steady]
