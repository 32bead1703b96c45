// Makes one call to another node, and converts errors to and from their wire format.

import type { NodeId } from '#base/brand'
import { type ErrorCode, errorTable, SchedulerError } from '#engine/kernel/errors'
import type { PeerNetwork } from './peer-network.ts'
import type { WireCall, WireCallAnswer, WireCallError } from './wire.ts'

interface PeerCall extends Pick<WireCall, 'kind' | 'body' | 'from'> {
  readonly to: number
  readonly shard?: number
  readonly timeoutMs: number
  readonly isBrief?: boolean
}

/**
 * Calls a peer, and throws the error that it returns. If there is no response, the call may still
 * have taken effect, so it throws OUTCOME_UNKNOWN.
 */
export async function callPeer(transport: PeerNetwork, call: PeerCall): Promise<Uint8Array> {
  const { kind, body, from, to, shard = 0, timeoutMs } = call
  const wire = { kind, shard, body, deadlineMs: Math.ceil(timeoutMs), from, hops: 1 }
  let answer: WireCallAnswer
  try {
    const sent = transport.call(to as NodeId, wire, timeoutMs, call.isBrief)
    if (sent === undefined) throw new Error(`node ${to} is not in the configuration`)
    answer = await sent
  } catch (error) {
    const led = kind === 'directory' ? 'the metadata group' : `shard ${shard}`
    const role = kind === 'directory' || shard !== 0 ? `, which leads ${led},` : ''
    const message = `node ${to}${role} did not answer (${String(error)})`
    throw new SchedulerError('OUTCOME_UNKNOWN', message, { cause: error })
  }
  if (answer.error) throw errorFromWire(answer.error)
  return answer.body ?? new Uint8Array(0)
}

function errorFromWire(error: WireCallError): SchedulerError {
  const code = (error.code in errorTable ? error.code : 'INTERNAL') as ErrorCode
  const metadata = error.leaderHint === 0 ? {} : { leader: String(error.leaderHint) }
  return new SchedulerError(code, error.message, { metadata, retryAfterMs: error.retryAfterMs })
}

export function errorToWire(error: unknown): WireCallError {
  const known = error instanceof SchedulerError
  return {
    code: known ? error.code : 'INTERNAL',
    message: error instanceof Error ? error.message : String(error),
    leaderHint: known ? Number(error.metadata['leader'] ?? 0) : 0,
    status: new Uint8Array(0),
    retryAfterMs: known ? error.retryAfterMs : 0,
  }
}
