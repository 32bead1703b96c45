// Compares simulated clusters of 1, 16 and 64 shards with one naive queue. A failure means that a
// queue exceeds or wastes a limit, leaves a task waiting, or starts tasks in the wrong order.
// Run: slow

import assert from 'node:assert/strict'
import test from 'node:test'
import { inspect } from 'node:util'
import { listSeeds } from '#seeds'
import { type History, NaiveQueue } from './naive-queue.ts'
import { play } from './play.ts'
import { checkOrder, checkProgress, checkSafety, type Report } from './rules.ts'
import { drawSetup } from './setup.ts'

/** These seeds have found faults. They run here because a process for each would cost more. */
const pinnedSeeds = [
  // Orders for paused tasks counted as starts, so aged tasks got more than their share.
  687_781_859,
  // A bucket filled for too long while a task kept its token and waited for another limit.
  538_014_610,
  // Among more than 32 keys, a task passed an older one of its key that had another handler.
  913_591_465, 121_517_331,
  // A slow bucket filled while its only token waited for a busy worker.
  480_659_019,
  // An order for a cancelled task got its shard's next one, although other shards had older ones.
  462_598_205,
]
const isChosen = Boolean(process.env['SEED'] || process.env['SEEDS'])

for (const seed of [...listSeeds(8), ...(isChosen ? [] : pinnedSeeds)]) {
  const setup = drawSetup(seed)
  test(`seed ${seed} behaves as one queue (shards: ${setup.shards}, nodes: ${setup.nodes})`, async () => {
    const fail = (...lines: string[]): never =>
      assert.fail(
        [
          ...lines,
          format(setup),
          `Repeat it with: SEED=${seed} SEEDS=1 npm test -- queue-model`,
        ].join('\n'),
      )
    const history = await play(setup).catch((error: unknown) => fail(inspect(error)))
    const queue = new NaiveQueue(setup, history)
    const broken = new Map<string, string>()
    const report: Report = (rule, atMs, text) => {
      if (!broken.has(rule))
        broken.set(rule, `[${rule}] at ${atMs} ms, ${text}\n${formatTimeline(history, atMs)}`)
    }
    for (const check of [checkSafety, checkProgress, checkOrder]) check(queue, report)
    const { pauses, outages, electionsMs } = history
    if (broken.size > 0) fail(...broken.values(), format({ pauses, outages, electionsMs }))
  })
}

function format(value: object): string {
  return inspect(value, { depth: 4, breakLength: 170 })
}

/** Lists the starts around a moment, and marks those after it with a plus. */
function formatTimeline({ starts }: History, atMs: number): string {
  const next = starts.findLastIndex(({ fromMs }) => fromMs <= atMs) + 1
  const lines = starts
    .slice(Math.max(0, next - 10), next + 3)
    .map(({ task, worker, fromMs, untilMs }) => {
      const update =
        task.change?.type === 'update'
          ? ` (${task.change.priority} from ${task.change.untilMs})`
          : ''
      const { id, queue, key, priority, dueMs, target } = task
      const when = `${fromMs > atMs ? '+' : ' '} ${fromMs}..${untilMs}`
      const facts = `${queue}/${key}, priority ${priority}${update}, due ${dueMs}`
      return `  ${when} ${id} at ${worker?.id ?? target}: ${facts}`
    })
  return lines.join('\n')
}
