// Plays one setup of the queue model, and fails with the first violation of each rule.

import assert from 'node:assert/strict'
import { inspect } from 'node:util'
import { type History, NaiveQueue } from './naive-queue.ts'
import { play } from './play.ts'
import { checkOrder, checkProgress, checkSafety, type Report } from './rules.ts'
import type { TenantSetup } from './tenant-setup.ts'

export async function checkSetup(setup: TenantSetup, testFile: string): Promise<void> {
  const broken = new Map<string, string>()
  const report: Report = (rule, atMs, text) => {
    if (!broken.has(rule)) broken.set(rule, `[${rule}] at ${atMs} ms, ${text}`)
  }
  const fail = (detail: string): never => {
    const repeat = `Repeat it with: SEED=${setup.seed} SEEDS=1 npm test -- ${testFile}`
    assert.fail([...broken.values(), detail, format(setup), repeat].join('\n'))
  }
  const history = await play(setup, report).catch((error: unknown) => fail(inspect(error)))
  const queue = new NaiveQueue(setup, history)
  const reportWithTimeline: Report = (rule, atMs, text) => {
    if (!broken.has(rule)) report(rule, atMs, `${text}\n${formatTimeline(history, atMs)}`)
  }
  for (const check of [checkSafety, checkProgress, checkOrder]) check(queue, reportWithTimeline)
  const { pauses, outages, electionsMs } = history
  if (broken.size > 0) fail(format({ pauses, outages, electionsMs }))
}

function format(value: object): string {
  return inspect(value, { depth: 4, breakLength: 250 })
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
