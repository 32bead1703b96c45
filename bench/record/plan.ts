// Lists the benchmarks of the recorded run, which measures a version before its release.

export const lastRelease = '0.9.0'

export interface Step {
  /** The arguments of `npm run bench`, or of `npm run bench:simulated`. */
  readonly command: string
  /** The last pass adds these. Repeating every comparison would take hours more. */
  readonly once?: string
  readonly passes: number
  readonly isSimulated?: boolean
}

const against = `--against ${lastRelease} --in-turn`
const bullMq = '--peer bullmq-always --peer bullmq-replicas'
const steady = 'sustained --nodes 1 --pending 100000 --minutes 2'
const aged = '--nodes 1 --stored 1000000'

/** The simulation is deterministic, so one pass is enough. */
const simulate = (command: string): Step => ({ command, passes: 1, isSimulated: true })
const simulateGrowth = (nodes: number, shards: number): Step =>
  simulate(
    'overload --kind webhooks --sync 8 --slowdown 4 --seconds 10 ' +
      `--nodes ${nodes} --shards ${shards} --rate ${900 * nodes}`,
  )

export const plan = {
  'steady-realistic': { command: 'steady --realistic --nodes 1 --rate 230', passes: 1 },
  'steady-plain': { command: 'steady --nodes 1 --rate 1700', passes: 1 },
  'midnight-realistic': {
    command: 'midnight --realistic --nodes 1 --peer bullmq-always',
    passes: 1,
  },
  midnight: { command: `midnight ${against}`, once: bullMq, passes: 3 },
  'sustained-200': { command: `${steady} ${against}`, passes: 3 },
  overload: { command: `${steady} --rate 6000 --producers 16`, once: against, passes: 3 },
  removals: { command: 'aged-removals --nodes 1', once: against, passes: 3 },
  burst: { command: `burst --tasks 50000 ${against}`, once: bullMq, passes: 3 },
  ingest: { command: `ingest --tasks 100000 ${against}`, once: bullMq, passes: 3 },
  everyday: { command: `everyday ${against}`, passes: 3 },
  'growth-3': { command: 'growth --nodes 3', passes: 1 },
  'growth-6': { command: 'growth --nodes 6', passes: 1 },
  'growth-9': { command: 'growth --nodes 9', passes: 1 },
  'aged-warm': { command: `aged-midnight ${aged}`, passes: 1 },
  'aged-cloud': { command: `aged-midnight ${aged} --disk cloud`, passes: 1 },
  'start-1': { command: `aged-start ${aged} --disk cold`, passes: 1 },
  'start-30': { command: 'aged-start --nodes 1 --stored 30000000 --disk cold', passes: 1 },
  transfer: { command: `aged-transfer ${aged} ${against}`, passes: 1 },
  split: { command: `aged-split ${aged}`, passes: 1 },
  failover: { command: 'failover --tasks 16000', passes: 1 },
  'simulated-midnight': simulate('burst --kind midnight --tasks 200000 --sync 10'),
  'simulated-3': simulateGrowth(3, 16),
  'simulated-9': simulateGrowth(9, 18),
  'simulated-30': simulateGrowth(30, 60),
} as const satisfies Record<string, Step>

export type StepName = keyof typeof plan

/** Passes count from 0. Every other one reverses the order of its sides. */
export function listArguments(step: Step, pass: number, directory: string): string[] {
  const { command, once, passes, isSimulated = false } = step
  if (isSimulated) return ['bench/simulated.ts', ...command.split(' ')]
  const more = pass === passes - 1 ? once : pass % 2 === 1 ? '--reverse' : undefined
  const words = [...command.split(' '), ...(more?.split(' ') ?? [])]
  return ['bench/main.ts', ...words, '--repeat', '1', '--directory', directory]
}
