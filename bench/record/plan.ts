// Lists the benchmarks of the recorded run, which measures a version before its release.

export const lastRelease = '0.8.0'

export interface Step {
  /** The arguments of `npm run bench`. */
  readonly command: string
  /** The last pass adds these. Repeating every comparison would take hours more. */
  readonly once?: string
  readonly passes: number
}

const against = `--against ${lastRelease} --in-turn`
const bullMq = '--peer bullmq-always --peer bullmq-replicas'
const steady = 'sustained --nodes 1 --pending 100000 --minutes 2'

export const plan = {
  midnight: { command: `midnight ${against}`, once: bullMq, passes: 3 },
  'sustained-200': { command: `${steady} ${against}`, passes: 3 },
  'sustained-120': { command: `${steady} --rate 2000 ${against}`, passes: 3 },
  overload: { command: `${steady} --rate 6000 --producers 16`, once: against, passes: 3 },
  removals: { command: 'aged-removals --nodes 1', once: against, passes: 3 },
  burst: { command: `burst --tasks 50000 ${against}`, once: bullMq, passes: 3 },
  ingest: { command: `ingest --tasks 100000 ${against}`, once: bullMq, passes: 3 },
  everyday: { command: `everyday ${against}`, passes: 3 },
  'growth-3': { command: 'growth --nodes 3', passes: 1 },
  'growth-6': { command: 'growth --nodes 6', passes: 1 },
  'growth-9': { command: 'growth --nodes 9', passes: 1 },
  split: { command: 'aged-split --nodes 1 --stored 1000000', passes: 1 },
  failover: { command: 'failover --tasks 16000', passes: 1 },
} as const satisfies Record<string, Step>

export type StepName = keyof typeof plan

/** Passes count from 0. Every other one reverses the order of its sides. */
export function listArguments({ command, once, passes }: Step, pass: number): string[] {
  const more = pass === passes - 1 ? once : pass % 2 === 1 ? '--reverse' : undefined
  return [...command.split(' '), ...(more?.split(' ') ?? []), '--repeat', '1']
}
