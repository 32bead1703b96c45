// Sample records and commands for task groups and digests. golden.test.ts checks that their encoded
// bytes never change.

import type {
  AddChildren,
  Barrier,
  CollectEvent,
  CreateGroup,
  NewChild,
  RetryTask,
  TaskDefinition,
  TaskExtra,
} from '#machine'

const policy = { toleratedFailures: -1, timeoutMs: 60_000 }
const tally = { unfinished: 1, completed: 2, failed: 3, cancelled: 4 }
const barrier: Barrier = { ...policy, state: 'FORCED', sinceMs: 1_800_000_000_000, ...tally }

export const groupParts = {
  family: {
    link: {
      parentKey: 'default/p',
      parentNumber: 5,
      stage: 'started',
      name: 'merge',
      contentHash: 6,
      previous: 'default/p@c-1',
      after: ['orders'],
      followers: ['default/p@c-3'],
    },
    before: barrier,
    started: { ...barrier, state: 'SEALED' },
    lastChild: 'default/p@c-5',
    edgeCount: 7,
    sweep: { next: 'default/p@c-4', dueMs: 8 },
    keptUntilMs: 9,
    isInDoubt: true,
  },
  collected: { events: [Buffer.from('1'), Buffer.from('{}')], countMax: 10 },
} satisfies Partial<TaskExtra>

/** A child task's record with the fields that feature level 11 added. */
export const rankedParts: Partial<TaskExtra> = {
  family: {
    ...groupParts.family,
    link: { ...groupParts.family.link, rank: 1_000, next: 'default/p@c-3' },
    openGroups: [{ key: 'default/p@c-5', token: 11 }],
  },
}

/** A parent's record whose barrier remembers its first error, as from feature level 11 on. */
export const failedParts: Partial<TaskExtra> = {
  family: { ...groupParts.family, before: { ...barrier, firstError: 'charge: card declined' } },
}

export function redriveCommands(definition: TaskDefinition, requestHash: number): RetryTask[] {
  const redrive = { type: 'RetryTask', key: 'default/a', fireAtMs: 1_800_000_000_500 } as const
  return [
    { ...redrive, expectedVersion: 0, requestHash },
    { ...redrive, expectedVersion: 9, definition, requestHash: 0 },
    { ...redrive, expectedVersion: 0, requestHash: 0, isTimeChosen: true },
    { ...redrive, expectedVersion: 9, requestHash: 0, isBulk: true },
  ]
}

export function groupCommands(definition: TaskDefinition): {
  CreateGroup: CreateGroup[]
  AddChildren: AddChildren[]
  CollectEvent: CollectEvent[]
} {
  const key = 'default/p'
  const creation = { key, definition, requestHash: 1 }
  const child: NewChild = {
    key: 'default/p@c-2',
    name: 'merge',
    definition,
    contentHash: 2,
    keepsExisting: false,
    after: ['default/p@c-1'],
    runsIfFailed: true,
    group: policy,
  }
  const ofJob = { ...child, keepsExisting: true, isJob: true }
  const reservation = { key: 'default/default\nada', windowMs: 0, onConflict: 'COLLECT' } as const
  const event = { reservation, memoryMs: 4, event: Buffer.from('{}'), countMax: 5 }
  return {
    CreateGroup: [{ type: 'CreateGroup', ...creation, policy, children: [child], seals: true }],
    AddChildren: [
      { type: 'AddChildren', key, token: 3, policy, children: [], seals: false },
      { type: 'AddChildren', key, token: 3, policy, children: [ofJob], seals: false },
    ],
    CollectEvent: [{ type: 'CollectEvent', ...creation, ...event }],
  }
}
