// Commands for a schedule without policies, on which every occurrence runs.

import type { DefineSchedule, StepSchedule } from '../command.ts'
import { freshLife } from '../records/schedule-records.ts'

export function createPlainSchedule(
  fields: Pick<DefineSchedule, 'key' | 'spec' | 'template' | 'nextNominalMs' | 'requestHash'>,
): DefineSchedule {
  return {
    type: 'DefineSchedule',
    ...fields,
    expectedVersion: 0,
    skippedSpec: fields.template.spec,
    policy: freshLife.policy,
    settledMs: 0,
    awaitsEnd: false,
    updatesRuns: false,
  }
}

/** A step that runs one occurrence. */
export function fireOccurrence(fields: {
  readonly key: string
  readonly expectedVersion: number
  readonly nominalMs: number
  readonly fireAtMs: number
  readonly nextNominalMs: number
}): StepSchedule {
  const { key, expectedVersion, nominalMs, fireAtMs, nextNominalMs } = fields
  return {
    type: 'StepSchedule',
    key,
    step: {
      expectedVersion,
      expectedNextMs: nominalMs,
      expectedEndMs: 0,
      items: [{ type: 'run', nominalMs, fireAtMs, source: 'SCHEDULE' }],
      settledMs: nominalMs,
      nextNominalMs,
      awaitsEnd: false,
      lookAtMs: 0,
      backlog: undefined,
    },
  }
}
