// Lists the events that the simulations of coverage.test.ts must contain, and the plans that make
// them likely. An event is named like its counter in a run's result.

import { maskName } from './fault-injector.ts'
import { backlogEvents } from './peaks.ts'
import { bulkOperations, workCalls, type WorkKind, workKinds } from './plan-work.ts'
import {
  type ExtraKind,
  type FaultKind,
  faultKinds,
  maskCount,
  type SimulationPlan,
  stallKinds,
} from './plan.ts'
import { chooseLogRot, lies, logRots } from './virtual-disk.ts'

export interface CoverageGoal {
  readonly title: string
  readonly events: readonly string[]
  /** Whether a seed's plan is worth running, given the events that have not occurred yet. */
  suits(plan: SimulationPlan, missing: readonly string[]): boolean
  /** Returns the parts of that plan to replace. */
  steer(plan: SimulationPlan, missing: readonly string[]): Partial<SimulationPlan>
}

const prefix = (word: string, names: readonly string[]): string[] =>
  names.map((name) => `${word} ${name}`)
const saw = (...situations: string[]): string[] => prefix('saw', situations)

const short = { safetyMs: 8_000, hasPeaks: false } as const
const light = { ...short, clients: 2, thinkMs: 200 } as const
const quiet = { ...short, clients: 1, thinkMs: 400, schedules: 0 } as const
const masks = Array.from({ length: maskCount - 1 }, (_, at) => `fault ${maskName(at + 1)}`)

/** Heavy packet loss is left to one goal, because little else happens under it. */
const isFaultyTrio = ({ nodes, faults, networkFaults }: SimulationPlan): boolean =>
  nodes === 3 && faults.length > 0 && networkFaults.loss.numerator <= 5
const isPlainTrio = (plan: SimulationPlan): boolean => isFaultyTrio(plan) && plan.extra === ''
/** Clients and workers get the most done where messages arrive quickly. */
const isFastTrio = (plan: SimulationPlan): boolean => {
  const { loss, delayMsMin, delayMsMean } = plan.networkFaults
  return (
    isFaultyTrio(plan) &&
    !plan.bootsUnderFaults &&
    loss.numerator === 0 &&
    delayMsMin + delayMsMean < 2
  )
}

/** A run gets only a few kinds of fault, so that they do not hide each other's effects. */
function aimAtFaults(
  title: string,
  kinds: readonly FaultKind[],
  load: Partial<SimulationPlan>,
): CoverageGoal {
  return {
    title,
    events: prefix('fault', kinds),
    suits: isPlainTrio,
    steer: (_, missing) => ({
      ...load,
      faultEveryMs: 800,
      faults: kinds.filter((kind) => missing.includes(`fault ${kind}`)).slice(0, 4),
    }),
  }
}

function aimAtCalls(title: string, kinds: readonly WorkKind[], events: string[]): CoverageGoal {
  const weigh = (kind: WorkKind, missing: readonly string[]): [WorkKind, number] => {
    const isWanted = kind === 'create' || missing.some((event) => event.includes(kind))
    return [kind, isWanted ? 8 : 1]
  }
  return {
    title,
    events,
    suits: (plan) => isFastTrio(plan) && plan.extra === '',
    steer: ({ work }, missing) => ({
      hasPeaks: false,
      safetyMs: 12_000,
      faultEveryMs: 3_000,
      clients: 4,
      thinkMs: 100,
      schedules: kinds.includes('schedule') ? 3 : 0,
      manners: [
        'answers',
        'answers',
        'answers',
        'asksForRetry',
        'refuses',
        'hangs',
        'losesAnswer',
        'unreachable',
      ],
      work: {
        ...work,
        weights: kinds.map((kind) => weigh(kind, missing)),
        attempts: [30, 2, 1],
        callbacksOneIn: 5,
      },
    }),
  }
}

function aimAtWorkload(extra: ExtraKind, shards: number, events: string[]): CoverageGoal {
  return {
    title: `with the workload "${extra}" on ${shards} shards`,
    events,
    // Fairness can be checked only without faults.
    suits: (plan) => plan.extra === extra && (extra === 'tenants' || isFastTrio(plan)),
    steer: () => ({
      ...quiet,
      shards,
      faultEveryMs: 2_000,
      safetyMs: extra === 'jobs' ? 3_000 : 8_000,
    }),
  }
}

export const coverageGoals: readonly CoverageGoal[] = [
  aimAtFaults(
    'under every kind of short fault',
    faultKinds.filter((kind) => kind !== 'moveReplica'),
    light,
  ),
  aimAtFaults('under every kind of long stall', stallKinds, { ...quiet, shards: 1, workers: 0 }),
  {
    title: 'when it forms under faults and heavy packet loss',
    events: ['bootUnderFaults', 'elections', 'leadersMissed', 'unknown'],
    suits: (plan) => plan.nodes === 3 && plan.bootsUnderFaults && !isFaultyTrio(plan),
    steer: () => light,
  },
  {
    title: 'on one node that crashes and whose disk fails',
    events: ['diskTroubles', 'stumbles', 'attempt LEASE_EXPIRED', 'saw success lost by a death'],
    suits: ({ nodes, faults, extra }) => nodes === 1 && faults.length > 0 && extra === '',
    steer: () => ({ hasPeaks: false, faults: ['crashLoop', 'failingDisk', 'fullDisk', 'kill'] }),
  },
  {
    title: 'with five replicas, of which two may lose their data',
    events: ['fault wipe', 'stateHashesCompared'],
    suits: ({ replicationFactor, faults }) => replicationFactor === 5 && faults.includes('wipe'),
    steer: () => light,
  },
  {
    title: 'while replicas move between five nodes',
    events: ['fault moveReplica'],
    suits: ({ faults }) => faults.includes('moveReplica'),
    steer: () => ({
      ...light,
      faults: ['moveReplica', 'moveReplica', 'kill'],
      faultEveryMs: 1_000,
    }),
  },
  {
    title: 'in all ways to cut the links of three nodes',
    events: masks,
    suits: isPlainTrio,
    steer: (_, [first = '']) => ({
      ...quiet,
      safetyMs: 40_000,
      faults: ['mask'],
      faultEveryMs: 1_500,
      firstMask: masks.indexOf(first) + 1,
    }),
  },
  {
    title: 'under every kind of damage to a log',
    events: [...prefix('fault rot', logRots), 'membersLost'],
    suits: (plan, [first = '']) =>
      isPlainTrio(plan) &&
      ['membersLost', `fault rot ${chooseLogRot(plan.seed, 0)}`].includes(first),
    steer: () => ({ ...quiet, safetyMs: 20_000, faults: ['rot'], faultEveryMs: 3_000 }),
  },
  {
    title: 'when disks lose, tear and misdirect writes',
    events: prefix('fault', lies),
    suits: isPlainTrio,
    steer: () => ({ ...quiet, safetyMs: 20_000, faults: ['lyingDisk'], faultEveryMs: 3_000 }),
  },
  {
    title: 'when snapshots break off',
    events: prefix('snapshots', ['sent', 'resumed', 'broken', 'staged']),
    suits: (plan) => isPlainTrio(plan) && plan.retainedBytes === 0,
    steer: () => ({
      ...light,
      safetyMs: 15_000,
      faults: ['breakStreams', 'breakStreams', 'wipe'],
      faultEveryMs: 1_000,
    }),
  },
  {
    title: 'when followers with a backlog die or are elected',
    events: saw(...Object.values(backlogEvents)),
    suits: (plan) => isFastTrio(plan) && plan.extra === '',
    steer: (_, missing) => ({
      ...light,
      shards: 1,
      hasPeaks: true,
      faults: missing.includes(`saw ${backlogEvents.died}`) ? ['kill'] : ['leaderChurn'],
      faultEveryMs: 3_000,
    }),
  },
  aimAtCalls(
    'under every call on tasks and queues',
    workKinds.filter((kind) => kind !== 'schedule'),
    [
      ...prefix(
        'call',
        workCalls.filter((call) => !call.endsWith('Schedule')),
      ),
      ...prefix('attempt', ['SUCCEEDED', 'FAILED_RETRYABLE', 'THROTTLED', 'TIMED_OUT']),
      ...saw('one definition', 'register yes', 'same version', 'same end', 'redriven', 'old etag'),
      ...saw('deleted is gone', 'cancelled while it waited', 'cancelled while it ran'),
      ...saw('listed', 'counted', 'hold of a queue', 'hold of a key'),
      ...prefix('saw dedupe', ['REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE']),
      ...prefix('saw after bulk', bulkOperations),
      'callbacks',
      'retries',
      'takenFromOthers',
    ],
  ),
  aimAtCalls(
    'under every call on schedules',
    ['schedule'],
    [
      ...prefix(
        'call',
        workCalls.filter((call) => call.endsWith('Schedule')),
      ),
      ...saw('occurrence', 'occurrence arrived', 'overlap', 'triggered run', 'backfilled run'),
      ...prefix('saw skipped', [
        'PAUSED',
        'OVERLAP',
        'BUFFER_FULL',
        'CATCHUP_POLICY',
        'SCHEDULE_ENDED',
      ]),
    ],
  ),
  {
    title: 'with workers that are slow, vanish or report late',
    events: [
      ...prefix('saw work', ['given', 'given again', 'renewed', 'in a batch']),
      ...prefix('saw work', ['CompleteTask', 'SnoozeTask', 'ReleaseTask']),
      ...saw('late report refused', 'late success of a worker'),
    ],
    suits: (plan) => isFastTrio(plan) && plan.workers > 0,
    steer: () => ({ ...quiet, workers: 8, safetyMs: 20_000, faultEveryMs: 3_000 }),
  },
  aimAtWorkload('jobs', 16, saw('job run', 'job polled')),
  aimAtWorkload('limits', 16, saw('limited rate', 'limited concurrency')),
  aimAtWorkload('lines', 16, saw('in order')),
  aimAtWorkload('tenants', 16, saw('fair share')),
  aimAtWorkload('takeovers', 2, saw('reported later')),
  aimAtWorkload('digests', 2, saw('digest again')),
  aimAtWorkload('edits', 16, [
    ...saw('edit by update', 'edit by redrive', 'edit by bulk redrive', 'edit by replace'),
    ...saw('edit by debounce', 'edit by template', 'content in doubt', 'key renewed'),
    ...saw('message revised'),
  ]),
  aimAtWorkload('groups', 2, [
    ...saw('redriven group', 'abandoned group', 'reused group', 'family cancelled'),
    ...saw('waiter began', 'child started', 'stale start'),
  ]),
]
