// A simulation workload for limits. Many tasks fall due at once behind the rates of a queue, a key
// and a host, and behind a queue's concurrency limit. None of these may be exceeded.

import type { Arrival } from '../receivers.ts'
import { ExtraTasks, type ExtraWorkload, type WorkloadContext } from './extra-workload.ts'
import { duration } from './wire.ts'

const perQueue = 40
const ratePerSecond = 20
const burst = 4
const concurrentMax = 3
const rate = { maxDispatchesPerSecond: ratePerSecond, maxBurstSize: burst }
const host = 'https://limited.example'
/** The settings of each queue, and the fields of its tasks. */
const queues = {
  paced: [{ rateLimit: rate }, {}],
  narrow: [{ rateLimit: { maxConcurrentDispatches: concurrentMax } }, {}],
  keyed: [{ defaultKeyLimit: rate }, { concurrencyKey: 'customer' }],
  hosted: [{}, { target: { webhook: { url: `${host}/` } } }],
} as const
type QueueId = keyof typeof queues
/** The lead time lets every node learn of the queues, and lets all tasks be created. */
const aheadMs = 6_000
/** The rate may be exceeded by this percentage, and a shard may use its permits a little later. */
const slackPercent = 5
const usedLaterMs = 100

export class Limited implements ExtraWorkload {
  private readonly sim: WorkloadContext
  readonly tasks: ExtraTasks
  /** Counts a queue's running attempts on the most advanced replica of each shard. */
  private readonly underWay: (queue: string) => number
  /** When the attempt under this token of the task's shard began. */
  private readonly beganMs: (key: string, token: number) => number

  constructor(
    sim: WorkloadContext,
    of: Readonly<{
      underWay: (queue: string) => number
      beganMs: (key: string, token: number) => number
    }>,
  ) {
    this.sim = sim
    this.underWay = of.underWay
    this.beganMs = of.beganMs
    this.tasks = new ExtraTasks(sim)
  }

  async run(): Promise<void> {
    const { api } = this.sim
    const set = await api.write(
      'TargetService/SetHostLimit',
      { host, limit: rate },
      { isFirm: true },
    )
    if (set.outcome !== 'done') return
    for (const [queueId, [settings]] of Object.entries(queues)) {
      const queue = { queueId, ...settings, slowStart: duration(0) }
      const told = await api.write('QueueService/CreateQueue', { queue }, { isFirm: true })
      if (told.outcome !== 'done') return
    }
    const dueMs = Math.ceil(api.nowMs) + aheadMs
    await Promise.all(
      Object.entries(queues).flatMap(([queue, [, fields]]) =>
        Array.from({ length: perQueue }, (_, i) =>
          this.tasks.make(`${queue} ${i}`, dueMs, { queue, ...fields }),
        ),
      ),
    )
  }

  arrived(arrival: Arrival): void {
    if (this.tasks.arrived(arrival) === undefined) return
    const { violated, api } = this.sim
    const count = this.underWay('default/narrow')
    if (count > 0) api.sim.history.saw('limited concurrency')
    if (count > concurrentMax)
      violated(`${count} attempts of a queue that may have ${concurrentMax}`)
  }

  judge(): void {
    for (const queue of ['paced', 'keyed', 'hosted'] as const) this.judgeRate(queue)
  }

  /** Checks that no interval has more starts than the rate allows, plus one burst. */
  private judgeRate(queue: QueueId): void {
    const { violated, api } = this.sim
    const began = this.listStartTimes(queue)
    if (began.length > 0) api.sim.history.saw('limited rate')
    for (const [first, fromMs] of began.entries()) {
      for (const [others, untilMs] of began.slice(first).entries()) {
        const most = computeMaxStarts(untilMs - fromMs)
        if (others < most) continue
        violated(`${queue}: ${others + 1} starts in ${untilMs - fromMs} ms, ${most} are allowed`)
        return
      }
    }
  }

  private listStartTimes(queue: QueueId): number[] {
    const tasks = this.tasks.listAcknowledged().filter(({ body }) => body.includes(` ${queue} `))
    return tasks
      .flatMap(({ key, arrivals }) => arrivals.map(({ token }) => this.beganMs(key, token)))
      .sort((a, b) => a - b)
  }
}

function computeMaxStarts(ms: number): number {
  const share = (100 + slackPercent) / 100
  return burst + 1 + Math.floor((ratePerSecond * share * (ms + usedLaterMs)) / 1_000)
}
