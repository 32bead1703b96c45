// Validates a GetHistory request and chooses the tier to read. History is stored in several tiers,
// and a tier with a coarser time step is kept for longer.

import type { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs } from '#engine/kernel/wire-time'
import type { HistoryQuery } from '#engine/shard/history/history-sums'
import { tiers } from '#engine/shard/history/shard-history'
import { type MessageOutputs, namePatterns } from '#proto'
import { checkNamespace } from '../request/validate.ts'
import { describeDuration } from '../service/time-words.ts'

type Request = MessageOutputs['GetHistoryRequest']

const spanMsDefault = 86_400_000
const [, , coarsest] = tiers

export function checkHistory(
  v: Violations,
  request: Request,
  nowMs: number,
): Omit<HistoryQuery, 'createdMs'> {
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const only = checkQueueOrReceiver(v, request)
  const oldestMs = nowMs - coarsest.keptMs
  const endMs = Math.min(timestampMs(request.endTime) ?? Infinity, nowMs + 1)
  const startMs = Math.max(timestampMs(request.startTime) ?? endMs - spanMsDefault, oldestMs)
  if (endMs <= oldestMs) {
    v.add('end_time', `must be within the ${describeDuration(coarsest.keptMs)} that are kept`)
  } else if (startMs >= endMs) v.add('start_time', 'must be in the past, and before end_time')
  const finest = tiers.find(({ keptMs }) => startMs >= nowMs - keptMs) ?? coarsest
  const stepMs = durationMs(request.step) ?? finest.stepMs
  if (stepMs <= 0 || stepMs > coarsest.keptMs || stepMs % finest.stepMs !== 0) {
    const [least, most] = [finest.stepMs, coarsest.keptMs].map(describeDuration)
    v.add('step', `must be a multiple of ${least} for a time this far back, and at most ${most}`)
  }
  v.check()
  const fromMs = Math.floor(startMs / stepMs) * stepMs
  // Rounding the start down to a long step may move it before the oldest data of `finest`. A
  // coarser tier is needed in that case.
  const reaches = tiers.findIndex(
    (one) => fromMs + one.stepMs > nowMs - one.keptMs && stepMs % one.stepMs === 0,
  )
  const tier = reaches < 0 ? tiers.findLastIndex((one) => stepMs % one.stepMs === 0) : reaches
  return { namespace, only, tier, stepMs, fromMs, untilMs: Math.ceil(endMs / stepMs) * stepMs }
}

function checkQueueOrReceiver(v: Violations, { queue, receiver }: Request): HistoryQuery['only'] {
  if (queue !== '' && receiver !== '') {
    v.add('receiver', 'cannot be combined with queue: receivers are counted over all queues')
  }
  if (queue !== '') {
    if (!namePatterns.queueId.test(queue)) v.add('queue', 'must be 1 to 100 of [A-Za-z0-9_.-]')
    return { kind: 'queues', name: queue }
  }
  if (receiver === '') return undefined
  if (receiver.startsWith('connection ')) return { kind: 'receivers', name: receiver }
  const name = /^https?:/i.test(receiver) ? URL.parse(receiver)?.origin : undefined
  if (name !== undefined) return { kind: 'receivers', name }
  v.add('receiver', 'must be a URL such as https://example.com, or "connection" and its id')
  return undefined
}
