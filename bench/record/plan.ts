// Lists the benchmarks of the recorded run, which measures a version before its release.

export interface Step {
  /** The arguments of `npm run bench`, or of `npm run bench -- simulated`. */
  readonly command: string
  readonly passes: number
  readonly isSimulated?: boolean
}

const bullMq = '--peer bullmq-always --peer bullmq-replicas'
const realistic = '--realistic --nodes 1'
const aged = '--nodes 1 --stored 1000000'

/** The simulation is deterministic, so one pass is enough. */
const simulate = (command: string): Step => ({ command, passes: 1, isSimulated: true })
const simulateGrowth = (nodes: number, shards: number): Step =>
  simulate(
    'overload --kind webhooks --sync 8 --slowdown 4 --seconds 10 ' +
      `--nodes ${nodes} --shards ${shards} --rate ${900 * nodes}`,
  )

/** The whole plan must take at most two hours, so only the headline figures are repeated. */
export const plan = {
  everyday: { command: 'everyday', passes: 2 },
  steps: { command: 'steps --nodes 1', passes: 1 },
  ingest: { command: `ingest --tasks 100000 ${bullMq}`, passes: 2 },
  'steady-realistic': { command: `steady ${realistic} --rate 350`, passes: 2 },
  'steady-plain': { command: 'steady --nodes 1 --rate 1700', passes: 2 },
  'steady-realistic-3': { command: 'steady --realistic --rate 50', passes: 1 },
  'steady-plain-3': { command: 'steady --rate 500', passes: 1 },
  sustained: { command: 'sustained --nodes 1 --pending 100000 --minutes 2', passes: 1 },
  midnight: { command: `midnight ${bullMq}`, passes: 2 },
  'midnight-1': { command: 'midnight --nodes 1', passes: 2 },
  'midnight-1-1GiB': { command: 'midnight --nodes 1 --memory 1GiB', passes: 2 },
  'midnight-1-768MiB': { command: 'midnight --nodes 1 --memory 768MiB', passes: 1 },
  'midnight-3-512MiB': { command: 'midnight --memory 512MiB', passes: 1 },
  'realistic-50': {
    command: `midnight ${realistic} --tasks 50000 --cold --peer bullmq-always`,
    passes: 2,
  },
  'realistic-200': { command: `midnight ${realistic} --cold`, passes: 1 },
  failover: { command: 'failover --tasks 16000', passes: 1 },
  'growth-3': { command: 'growth --nodes 3 --tasks 12000', passes: 1 },
  'growth-9': { command: 'growth --nodes 9 --tasks 12000', passes: 1 },
  'aged-start': { command: `aged-start ${aged} --disk cold`, passes: 1 },
  'aged-split': { command: `aged-split ${aged}`, passes: 1 },
  'simulated-midnight': simulate('burst --kind midnight --tasks 200000 --sync 10'),
  'simulated-3': simulateGrowth(3, 16),
  'simulated-9': simulateGrowth(9, 18),
  'simulated-30': simulateGrowth(30, 60),
} as const satisfies Record<string, Step>

export type StepName = keyof typeof plan

/** Passes count from 0. Every other one reverses the order of its sides. */
export function listArguments(step: Step, pass: number, directory: string): string[] {
  const { command, isSimulated = false } = step
  if (isSimulated) return ['bench/simulated.ts', ...command.split(' ')]
  const words = [...command.split(' '), ...(pass % 2 === 1 ? ['--reverse'] : [])]
  return ['bench/main.ts', ...words, '--repeat', '1', '--directory', directory]
}
