// The named scenarios of the chaos tests, for `npm run find-bugs -- chaos --scenario NAME`.
// docs/internals/testing.md describes the method.

import type { Direction } from './network.ts'
import type { Damage, Fault, Scenario, Step } from './scenario.ts'

const threeZones = ['a', 'b', 'c']
/** The zones of a cluster with five nodes. Every shard has a replica in each zone. */
const fiveNodes = ['a', 'b', 'c', 'a', 'b']
const firstMs = 2_000
const badManners = [
  'answers',
  'answers',
  'asksForRetry',
  'refuses',
  'hangs',
  'losesAnswer',
] as const

interface Turns {
  readonly faults: readonly Fault[]
  readonly lastsMs: number
  /** The pause between two faults. The default is `lastsMs`. */
  readonly pauseMs?: number
}

/** Schedules the faults one after another. */
function inTurn({ faults, lastsMs, pauseMs = lastsMs }: Turns): Step[] {
  return faults.map((fault, i) => ({ atMs: firstMs + i * (lastsMs + pauseMs), lastsMs, fault }))
}

/** Builds a scenario, by default with three nodes, whose faults happen one after another. */
function turns(name: string, about: string, what: Turns & Partial<Scenario>): Scenario {
  const { faults, lastsMs, pauseMs = lastsMs, ...more } = what
  const seconds = Math.ceil((firstMs + faults.length * (lastsMs + pauseMs)) / 1_000)
  return {
    name,
    about,
    zones: threeZones,
    seconds,
    steps: () => inTurn(what),
    isInTurn: true,
    ...more,
  }
}

type TimedFault = readonly [Fault, seconds: number]

/** Like `turns`, but each fault has its own duration in seconds. */
function timedTurns(
  name: string,
  about: string,
  faults: readonly TimedFault[],
  pauseMs = 6_000,
): Scenario {
  const steps: Step[] = []
  let atMs = pauseMs
  for (const [fault, seconds] of faults) {
    steps.push({ atMs, lastsMs: seconds * 1_000, fault })
    atMs += seconds * 1_000 + pauseMs
  }
  return {
    name,
    about,
    zones: threeZones,
    seconds: atMs / 1_000,
    steps: () => steps,
    isInTurn: true,
  }
}

/** Decodes a mask from 0 to 63, with one bit for each of the six links between three nodes. */
export function decodeLinkMask(mask: number): Direction[] {
  const all = [1, 2, 3].flatMap((from) =>
    [1, 2, 3].filter((to) => to !== from).map((to) => [from, to] as const),
  )
  return all.filter((_, bit) => (mask & (1 << bit)) !== 0)
}

const bothWays = (a: number, b: number): Direction[] => [
  [a, b],
  [b, a],
]

const processes: readonly Scenario[] = [
  turns('kill', 'processes end without a word: leaders, others, all at once', {
    faults: (['leader', 'other', 'leader', 'leader', 'other', 'all'] as const).map((who) => ({
      type: 'kill',
      who,
    })),
    lastsMs: 2_000,
    pauseMs: 3_000,
  }),
  turns('stop', 'processes stand still for longer than their leases last, and go on', {
    faults: (['leader', 'other', 'leader'] as const).map((who) => ({ type: 'stop', who })),
    lastsMs: 8_000,
    pauseMs: 5_000,
  }),
  turns('rolling', 'each node is restarted in good order, twice', {
    faults: [1, 2, 3, 1, 2, 3].map((who) => ({ type: 'restart', who })),
    lastsMs: 1_000,
    pauseMs: 5_000,
  }),
  turns('upgrade', 'one node after the other becomes this version, the first one twice', {
    faults: (
      [
        [1, 'new'],
        [1, 'old'],
        [1, 'new'],
        [2, 'new'],
        [3, 'new'],
      ] as const
    ).map(([who, version]) => ({ type: 'version', who, version })),
    lastsMs: 1_000,
    pauseMs: 6_000,
    begins: 'old',
  }),
  turns('starve', 'nodes get a tenth of their time, a hundredth of a second at once', {
    faults: (['leader', 'other', 'leader'] as const).map((who) => ({
      type: 'starve',
      who,
      share: 0.1,
    })),
    lastsMs: 8_000,
    pauseMs: 3_000,
  }),
  turns('churn', 'leaderships are handed around, five in a second', {
    faults: [{ type: 'churn', everyMs: 200 }],
    lastsMs: 30_000,
    pauseMs: 1_000,
  }),
]

const links: readonly Scenario[] = [
  turns('partition', 'nodes are cut off: both ways, one way, leaders first', {
    faults: [
      { type: 'isolate', who: 'leader' },
      { type: 'isolate', who: 'leader', isDeaf: true },
      { type: 'cut', directions: decodeLinkMask(0b000001) },
      { type: 'isolate', who: 'other' },
    ],
    lastsMs: 6_000,
    pauseMs: 5_000,
  }),
  turns('bridge', 'two nodes see only the third, each in its turn', {
    faults: [bothWays(1, 2), bothWays(2, 3), bothWays(1, 3)].map((directions) => ({
      type: 'cut',
      directions,
    })),
    lastsMs: 8_000,
    pauseMs: 3_000,
  }),
  turns('masks', 'every way to cut some of the six directions among three nodes', {
    faults: Array.from({ length: 63 }, (_, i) => ({
      type: 'cut',
      directions: decodeLinkMask(i + 1),
    })),
    lastsMs: 3_000,
    pauseMs: 1_500,
  }),
  turns('flap', 'a link comes and goes: every second, and five times in one', {
    faults: [1_000, 200, 1_000].map((everyMs) => ({ type: 'flap', who: 'leader', everyMs })),
    lastsMs: 8_000,
    pauseMs: 3_000,
  }),
  turns('loss', 'links lose, double and reorder frames, and are slow', {
    faults: [
      { type: 'badLinks', who: 'leader', way: { lossPpm: 200_000 } },
      { type: 'badLinks', who: 'all', way: { delayMs: 20, jitterMs: 20, doublePpm: 50_000 } },
      { type: 'badLinks', who: 'all', way: { delayMs: 5, jitterMs: 10, lossPpm: 20_000 } },
    ],
    lastsMs: 10_000,
    pauseMs: 2_000,
  }),
  {
    name: 'zone',
    about: 'a whole zone is down, then cut off, while another one is far away',
    zones: fiveNodes,
    seconds: 40,
    steps: () => [
      {
        atMs: firstMs,
        lastsMs: 32_000,
        fault: { type: 'badLinks', who: 'zone b', way: { delayMs: 15, jitterMs: 5 } },
      },
      { atMs: 4_000, lastsMs: 10_000, fault: { type: 'kill', who: 'zone a' } },
      { atMs: 22_000, lastsMs: 10_000, fault: { type: 'isolate', who: 'zone a' } },
    ],
  },
]

const placements: readonly Scenario[] = [
  turns('host', 'a machine with three of five nodes loses power, and the others carry on', {
    faults: [{ type: 'power', who: 'host one' }],
    lastsMs: 12_000,
    pauseMs: 6_000,
    zones: ['a', 'a', 'a', 'a', 'a'],
    machines: ['one', 'one', 'one', 'two', 'three'],
  }),
  {
    name: 'moves',
    about: 'replicas move between five nodes while leaders die',
    zones: fiveNodes,
    seconds: 40,
    steps: () => [
      { atMs: firstMs, lastsMs: 34_000, fault: { type: 'moves' } },
      { atMs: 8_000, lastsMs: 2_000, fault: { type: 'kill', who: 'leader' } },
      { atMs: 20_000, lastsMs: 2_000, fault: { type: 'kill', who: 'leader' } },
    ],
  },
]

const wrongClocks = [-5_000, 5_000, -3_600_000, 10_800_000, 300]
const damages: readonly Damage[] = ['log bits', 'state bits', 'log block', 'state block', 'log end']

const machines: readonly Scenario[] = [
  turns('clock', 'the clock of a leader jumps, by less than a second and by hours', {
    faults: wrongClocks.map((aheadMs) => ({ type: 'clock', who: 'leader', aheadMs })),
    lastsMs: 4_000,
    pauseMs: 6_000,
  }),
  turns('drift', 'the clock of a leader runs a tenth too fast, or too slow', {
    faults: [100_000, -100_000].map((ratePpm) => ({ type: 'clock', who: 'leader', ratePpm })),
    lastsMs: 12_000,
    pauseMs: 6_000,
  }),
  turns('time', 'all clocks jump together, as after a wrong time server', {
    faults: [2_000, -2_000].map((aheadMs) => ({ type: 'clock', who: 'all', aheadMs })),
    lastsMs: 8_000,
    pauseMs: 4_000,
  }),
  turns('slow-disk', 'writes reach the disk late: of a leader, then of all', {
    faults: [
      { type: 'slowDisk', who: 'leader', syncMs: 300 },
      { type: 'slowDisk', who: 'all', syncMs: 20 },
      { type: 'slowDisk', who: 'leader', syncMs: 1_500 },
    ],
    lastsMs: 8_000,
    pauseMs: 3_000,
  }),
  turns('broken-disk', 'a write fails, a sync fails, the disk is full', {
    faults: [
      { type: 'brokenDisk', who: 'leader', syncError: 'EIO' },
      { type: 'brokenDisk', who: 'leader', writeError: 'ENOSPC' },
      { type: 'brokenDisk', who: 'other', writeError: 'EIO' },
    ],
    lastsMs: 3_000,
    pauseMs: 6_000,
  }),
  turns('power', 'power fails, and what was not synced is gone: one node, then all at once', {
    faults: (['leader', 'all', 'other', 'all'] as const).map((who) => ({ type: 'power', who })),
    lastsMs: 2_000,
    pauseMs: 7_000,
  }),
  turns('damage', 'a node dies, and its files are not what they were', {
    faults: damages.map((what) => ({ type: 'damage', who: 'leader', what })),
    lastsMs: 1_000,
    pauseMs: 14_000,
  }),
  turns('damage-apart', 'all nodes die, and each one has lost something of another shard', {
    faults: [1, 2, 3].map(() => ({ type: 'damageApart', who: 'all' })),
    lastsMs: 1_000,
    pauseMs: 12_000,
  }),
  turns('lost-disk', 'a node comes back with an empty disk, twice', {
    faults: (['leader', 'other'] as const).map((who) => ({ type: 'lostDisk', who })),
    lastsMs: 1_000,
    pauseMs: 19_000,
  }),
]

const stalls: readonly Scenario[] = [
  timedTurns('stall', 'one process or all stand still, for a second and up to a minute', [
    [{ type: 'stop', who: 'all' }, 1],
    [{ type: 'stop', who: 'all' }, 5],
    [{ type: 'stop', who: 'all' }, 60],
    [{ type: 'stop', who: 'leader' }, 15],
  ]),
  timedTurns('disk-stall', 'one disk or all stand still, for a second and up to a minute', [
    [{ type: 'stalledDisk', who: 'leader' }, 1],
    [{ type: 'stalledDisk', who: 'all' }, 5],
    [{ type: 'stalledDisk', who: 'leader' }, 15],
    [{ type: 'stalledDisk', who: 'all' }, 60],
  ]),
  timedTurns(
    'no-majority',
    'two nodes are away for longer than any lease of the third lasts',
    [
      [{ type: 'stop', who: 'majority' }, 20],
      [{ type: 'kill', who: 'majority' }, 45],
    ],
    // No call succeeds during these faults, so the pauses must hold enough work for a verdict.
    16_000,
  ),
]

function chain(name: string, about: string, faults: readonly TimedFault[]): Scenario {
  return { ...timedTurns(name, about, faults, 1_000), isLight: true }
}

/**
 * The tests run these scenarios, which go through the kinds of fault briefly and under a light
 * load. A fault of six seconds outlasts an election and a session.
 */
export const chains: readonly Scenario[] = [
  {
    ...chain('crashes', 'processes die, power fails and receivers misbehave', [
      [{ type: 'churn', everyMs: 200 }, 3],
      [{ type: 'power', who: 'leader' }, 0],
      [{ type: 'restart', who: 'leader' }, 0],
      [{ type: 'power', who: 'all', isRepeated: true }, 0],
    ]),
    manners: badManners,
  },
  chain('stalls', 'processes and disks stall, and the majority is lost', [
    [{ type: 'stop', who: 'leader' }, 7],
    [{ type: 'stop', who: 'all' }, 6],
    [{ type: 'stalledDisk', who: 'leader' }, 6],
    [{ type: 'stalledDisk', who: 'all' }, 6],
    [{ type: 'kill', who: 'majority' }, 6],
    [{ type: 'starve', who: 'leader', share: 0.1 }, 3],
  ]),
  chain('links', 'links are cut, flap and lose frames', [
    [{ type: 'isolate', who: 'leader' }, 6],
    [{ type: 'isolate', who: 'leader', isDeaf: true }, 3],
    [{ type: 'cut', directions: bothWays(1, 2) }, 4],
    [{ type: 'flap', who: 'leader', everyMs: 1_000 }, 4],
    [
      {
        type: 'badLinks',
        who: 'all',
        way: { delayMs: 10, jitterMs: 20, doublePpm: 50_000, lossPpm: 50_000 },
      },
      4,
    ],
  ]),
  // Any other kind of fault in this chain would make the checkers allow a much larger clock error.
  chain('clocks', 'clocks jump and drift, and disks are slow', [
    [{ type: 'clock', who: 'leader', aheadMs: 10_800_000 }, 2],
    [{ type: 'slowDisk', who: 'all', syncMs: 20 }, 2],
    [{ type: 'clock', who: 'leader', aheadMs: -5_000 }, 2],
    [{ type: 'clock', who: 'leader', ratePpm: 100_000 }, 6],
    [{ type: 'clock', who: 'all', aheadMs: -2_000 }, 3],
    [{ type: 'slowDisk', who: 'leader', syncMs: 300 }, 3],
  ]),
  chain('disks', 'disks fail, and files are damaged or lost', [
    [{ type: 'brokenDisk', who: 'leader', syncError: 'EIO' }, 0],
    [{ type: 'brokenDisk', who: 'other', writeError: 'EIO' }, 0],
    [{ type: 'damage', who: 'leader', what: 'log end' }, 0],
    [{ type: 'damageApart', who: 'all' }, 0],
    [{ type: 'damage', who: 'leader', what: 'state block' }, 0],
    [{ type: 'lostDisk', who: 'leader' }, 0],
  ]),
  {
    name: 'five-nodes',
    about: 'replicas move, a machine loses power and a zone is cut off',
    zones: fiveNodes,
    machines: ['one', 'two', 'three', 'one', 'four'],
    seconds: 20,
    isLight: true,
    steps: () => [
      { atMs: firstMs, lastsMs: 16_000, fault: { type: 'moves' } },
      { atMs: 4_000, lastsMs: 3_000, fault: { type: 'power', who: 'host one' } },
      { atMs: 14_000, lastsMs: 6_000, fault: { type: 'isolate', who: 'zone a' } },
    ],
  },
]

export const scenarios: readonly Scenario[] = [
  {
    name: 'calm',
    about: 'nothing goes wrong: whatever is late, repeated or missing is a bug',
    zones: threeZones,
    seconds: 15,
    steps: () => [],
  },
  ...chains,
  ...processes,
  ...links,
  ...placements,
  ...machines,
  turns('bad-receivers', 'receivers fail in every way, and leaders die', {
    faults: (['leader', 'other', 'leader'] as const).map((who) => ({ type: 'kill', who })),
    lastsMs: 2_000,
    pauseMs: 8_000,
    manners: badManners,
  }),
  ...stalls,
]
