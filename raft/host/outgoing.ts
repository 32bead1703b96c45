// Sends the host's Raft messages, and coalesces the periodic ones. The heartbeats, heartbeat
// replies and sleep notices (quiescence.ts) of all Raft groups travel in one message per peer,
// called a beat.
//   HOST-4. A beat is only an envelope: each core's messages arrive unchanged and unmerged.

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import type { PeerMessage } from '#raft/core'
import { type BeatMessage, beatMessagesMax, type SleepNotice, type Transport } from './ports.ts'

interface PendingBeat {
  count: number
  readonly messages: BeatMessage[]
  readonly sleeps: SleepNotice[]
  readonly asleep: SleepNotice[]
}

export class Outgoing {
  private readonly transport: Transport
  private readonly beats = new Map<NodeId, PendingBeat>()
  beatCount = 0

  constructor(transport: Transport) {
    this.transport = transport
  }

  send(group: { readonly id: RaftGroupId }, message: PeerMessage): void {
    if (message.type === 'Heartbeat' || message.type === 'HeartbeatReply') {
      this.reserveInBeat(nodeOf(message.to)).messages.push({ group: group.id, message })
    } else this.transport.send(message.to, group.id, message)
  }

  /** Proposes sleep for a Raft group that this node leads. */
  sendSleepNotice(to: NodeId, note: SleepNotice): void {
    this.reserveInBeat(to).sleeps.push(note)
  }

  /** Acknowledges the sleep notice of a Raft group that `to` leads. */
  acknowledgeSleep(to: NodeId, note: SleepNotice): void {
    this.reserveInBeat(to).asleep.push(note)
  }

  /** Returns the peer's pending beat, with room for one more item. A full beat is sent first. */
  private reserveInBeat(node: NodeId): PendingBeat {
    let gathered = this.beats.get(node)
    if (gathered !== undefined && gathered.count >= beatMessagesMax) {
      this.sendBeat(node, gathered)
      gathered = undefined
    }
    if (gathered === undefined) {
      gathered = { count: 0, messages: [], sleeps: [], asleep: [] }
      this.beats.set(node, gathered)
    }
    gathered.count += 1
    return gathered
  }

  private sendBeat(node: NodeId, { messages, sleeps, asleep }: PendingBeat): void {
    this.beats.delete(node)
    this.beatCount += 1
    this.transport.sendBeat(node, { messages, sleeps, asleep })
  }

  flush(): void {
    for (const [node, gathered] of this.beats) this.sendBeat(node, gathered)
    this.transport.flush()
  }
}
