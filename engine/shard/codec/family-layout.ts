// Declares the stored layouts for task groups: a task's links to its parent, siblings and children,
// and the new children in a command.

import {
  type Barrier,
  barrierStates,
  type Family,
  type Link,
  type NewChild,
  type OpenGroup,
  stages,
  type Sweep,
  type WaitPolicy,
} from '#machine'
import { definition } from './definition-codec.ts'
import {
  flag,
  layout,
  listOf,
  number,
  oneOf,
  optional,
  orNone,
  recordLayout,
  text,
} from './layout.ts'

const policyFields = { toleratedFailures: number, timeoutMs: number }
export const waitPolicy = layout<WaitPolicy>(policyFields)

const barrier = recordLayout<Barrier>(9, {
  ...policyFields,
  state: oneOf(barrierStates, 'barrier state'),
  sinceMs: number,
  unfinished: number,
  completed: number,
  failed: number,
  cancelled: number,
  firstError: optional(text, { since: 11 }),
})

const link = recordLayout<Link>(10, {
  parentKey: text,
  parentNumber: number,
  stage: oneOf(stages, 'stage'),
  name: text,
  contentHash: number,
  previous: text,
  after: listOf(text),
  followers: listOf(text),
  rank: optional(number, { since: 11 }),
  next: optional(text, { since: 11 }),
})

const openGroup = recordLayout<OpenGroup>(2, { key: text, token: number })

export const family = recordLayout<Family>(12, {
  link: orNone(link),
  before: orNone(barrier),
  started: orNone(barrier),
  lastChild: text,
  edgeCount: number,
  sweep: orNone(recordLayout<Sweep>(2, { next: text, dueMs: number })),
  keptUntilMs: number,
  isInDoubt: flag,
  openGroups: optional(listOf(openGroup), { since: 11 }),
  called: optional(barrier, { since: 14 }),
  parkedKeys: optional(listOf(text), { since: 17 }),
  hasLostChildren: optional(flag, { since: 17 }),
})

export const newChild = layout<NewChild>({
  key: text,
  name: text,
  definition,
  contentHash: number,
  keepsExisting: flag,
  after: listOf(text),
  runsIfFailed: flag,
  group: orNone(waitPolicy),
  isJob: optional(flag, { since: 11, isDroppable: true, none: 0 }),
})
