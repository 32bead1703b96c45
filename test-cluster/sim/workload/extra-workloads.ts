// Creates the extra workload (see extra-workload.ts) that a simulation's plan asks for.

import type { ExtraKind, SimulationPlan } from '../plan.ts'
import { Digests } from './digests.ts'
import { Edits } from './edits.ts'
import { Groups, type Script } from './groups.ts'
import { Jobs } from './jobs.ts'
import { Limited } from './limited.ts'
import { Lines } from './lines.ts'
import type { ExtraTasks, ExtraWorkload, ShardAwareContext } from './extra-workload.ts'
import { Takeovers } from './takeovers.ts'
import { Tenants } from './tenants.ts'

export type RunningWorkload = ExtraWorkload & {
  readonly tasks: Pick<ExtraTasks, 'describeUnfinished'>
}

const scripts: readonly Script[] = ['redriven', 'cancelled', 'reused', 'redriven', 'abandoned']

const factories: Readonly<
  Record<ExtraKind, (plan: SimulationPlan, sight: ShardAwareContext) => RunningWorkload>
> = {
  lines: (_, sight) => new Lines(sight),
  takeovers: (_, sight) => new Takeovers(sight),
  tenants: ({ nodes, concurrency }, sight) => {
    return new Tenants(sight, { atOnce: nodes * concurrency, shardOf: sight.shardOf })
  },
  limits: (_, sight) => new Limited(sight, sight),
  groups: (_, sight) => new Groups(sight, [...scripts, ...scripts, ...scripts]),
  'large groups': (_, sight) => new Groups(sight, ['retained', 'swept', 'swept']),
  jobs: (_, sight) => new Jobs(sight),
  digests: (_, sight) => new Digests(sight),
  edits: (_, sight) => new Edits(sight),
}

export function createExtraWorkload(
  plan: SimulationPlan,
  sight: ShardAwareContext,
): RunningWorkload | undefined {
  return plan.extra === '' ? undefined : factories[plan.extra](plan, sight)
}
