// fast-check arbitraries for the parts of records and commands that describe task groups.
// random-records.ts uses them.

import * as fc from '#fast-check'
import {
  type Barrier,
  barrierStates,
  type Family,
  type Link,
  type NewChild,
  stages,
  type TaskDefinition,
  type WaitPolicy,
} from '#machine'
import { complete, list, maybe, natural, orUndefined, record, text } from './random-values.ts'

const policyFields = { toleratedFailures: fc.integer({ min: -1 }), timeoutMs: natural }
export const waitPolicy: fc.Arbitrary<WaitPolicy> = complete(policyFields)

const barrier = complete<Barrier>({
  ...policyFields,
  state: fc.constantFrom(...barrierStates),
  sinceMs: natural,
  unfinished: natural,
  completed: natural,
  failed: natural,
  cancelled: natural,
  firstError: maybe(text),
})

const link = complete<Link>({
  parentKey: text,
  parentNumber: natural,
  stage: fc.constantFrom(...stages),
  name: text,
  contentHash: natural,
  previous: text,
  after: list(text),
  followers: list(text),
  rank: maybe(natural),
  next: maybe(text),
})

export const family: fc.Arbitrary<Family> = complete({
  link: orUndefined(link),
  before: orUndefined(barrier),
  started: orUndefined(barrier),
  lastChild: text,
  edgeCount: natural,
  sweep: orUndefined(record({ next: text, dueMs: natural })),
  keptUntilMs: natural,
  parkedKeys: maybe(list(text)),
  hasLostChildren: maybe(fc.constant(true)),
  isInDoubt: fc.boolean(),
  called: maybe(barrier),
  openGroups: maybe(list(record({ key: text, token: natural }))),
})

export function arbitraryChild(definition: fc.Arbitrary<TaskDefinition>): fc.Arbitrary<NewChild> {
  return complete({
    key: text,
    name: text,
    definition,
    contentHash: natural,
    keepsExisting: fc.boolean(),
    after: list(text),
    runsIfFailed: fc.boolean(),
    group: orUndefined(waitPolicy),
    isJob: maybe(fc.constant(true)),
  })
}
