// Sends the pending messages of alerts to their channels, such as Slack or email. It runs on the
// metadata leader, and reads the alerts that evaluator.ts has committed.
//   NOTIFY-3. A message is committed before it is sent, and marked as sent afterwards. A leader
//       that dies in between causes a repeat with the same id, never a loss.
//   NOTIFY-4. A channel has at most one message in flight. So a "resolved" message cannot overtake
//       its alert, and a channel that is down is tried once per backoff however many alerts wait.
//   NOTIFY-7. After each failure another node sends for the channel, since the cause may be the
//       sender's own route (DIVERT-2).

import {
  type Alert,
  type Delivery,
  decodeRule,
  type RuleState,
  decodeRuleState,
} from '#engine/catalog/notification-records'
import type { NodeCalls, NodeCallTable } from '#engine/cluster/node-calls'
import type { Notification, SendResult } from '#engine/delivery/notifications/notification'
import { hash53 } from '#engine/kernel/hash'
import { idOf, namespaceOf, siblingKey } from '#machine'
import type { ChannelSender } from '#engine/api/notifications/channel-sender'
import { MessageWaits } from './message-waits.ts'
import type { StateWriter, StateWriterOptions } from './state-writer.ts'
import { dispatchLimits } from '#engine/api/notifications/dispatch-limits'

export interface DispatcherOptions extends StateWriterOptions {
  readonly writer: StateWriter
  readonly sender: ChannelSender
  readonly cluster?: Pick<NodeCalls, 'call'>
  readonly listPeers?: () => readonly number[]
}

type Message = NodeCallTable['notify']['request']

interface PendingMessage {
  /** The key of the rule that raised the alert. */
  readonly key: string
  readonly alert: Alert
  readonly delivery: Delivery
  /** Identifies the message: this revision of the alert, for this channel. */
  readonly name: string
}

interface Sending {
  readonly startedMs: number
  readonly ended: Promise<void>
}

interface Backoff {
  readonly failures: number
  readonly untilMs: number
  /** The version of the channel that failed. Editing the channel ends the backoff at once. */
  readonly version: number | undefined
}

export class Dispatcher {
  private readonly options: DispatcherOptions
  /** The unsent messages. This map and the next three are indexed by the channel's key. */
  private pendingByChannel = new Map<string, PendingMessage[]>()
  private readonly sending = new Map<string, Sending>()
  private readonly backoffs = new Map<string, Backoff>()
  private readonly senderTurns = new Map<string, number>()
  private readonly waits = new MessageWaits()
  private read: { readonly table: object; readonly generation: number } | undefined
  private isStopped = false

  constructor(options: DispatcherOptions) {
    this.options = options
  }

  /** Starts the next message of each idle channel, and does not wait for the answers. */
  startSending(): void {
    const { store, clock, leads } = this.options
    if (store.table.countOf('ruleState') === 0 || !leads()) return
    const nowMs = clock.monotonicMs()
    const { sendsMax, sendTimeoutMs } = dispatchLimits
    // Only recent sends count against the limit, so that slow SMTP relays cannot block all other
    // channels for minutes.
    const recent = [...this.sending.values()].filter((one) => nowMs - one.startedMs < sendTimeoutMs)
    let room = sendsMax - recent.length
    for (const channel of this.loadPendingMessages().keys()) {
      if (room <= 0) return
      if (this.sending.has(channel) || nowMs < (this.backoffOf(channel)?.untilMs ?? 0)) continue
      if (this.listDueMessages(channel).length === 0) continue
      const ended = this.sendNext(channel).finally(() => this.sending.delete(channel))
      this.sending.set(channel, { startedMs: nowMs, ended })
      room -= 1
    }
  }

  /** Resolves when the messages that are now in flight have been delivered or have failed. */
  async settled(): Promise<void> {
    await Promise.all([...this.sending.values()].map(({ ended }) => ended))
  }

  /** Aborts the messages in flight. That is not recorded as a failure of their channels. */
  stop(): void {
    this.isStopped = true
    this.options.sender.stop()
  }

  private loadPendingMessages(): ReadonlyMap<string, readonly PendingMessage[]> {
    const { table } = this.options.store
    if (this.read?.table === table && this.read.generation === table.generation)
      return this.pendingByChannel
    this.read = { table, generation: table.generation }
    const all = table
      .list('ruleState')
      .flatMap((record) => listPendingMessages(record.key, decodeRuleState(record)))
    // Working channels come first, so that hanging channels cannot take all `sendsMax` slots.
    all.sort((a, b) => a.delivery.failingSinceMs - b.delivery.failingSinceMs)
    this.pendingByChannel = Map.groupBy(all, ({ key, delivery }) =>
      siblingKey(key, delivery.channel),
    )
    for (const map of [this.backoffs, this.senderTurns]) {
      for (const channel of map.keys()) if (!this.pendingByChannel.has(channel)) map.delete(channel)
    }
    this.waits.keepOnly(new Set(all.map(({ name }) => name)))
    return this.pendingByChannel
  }

  private listDueMessages(channel: string): PendingMessage[] {
    const [version, nowMs] = [this.versionOf(channel), this.options.clock.monotonicMs()]
    const owed = this.loadPendingMessages().get(channel) ?? []
    return owed.filter(({ name }) => this.waits.isDue({ name, version, nowMs }))
  }

  private backoffOf(channel: string): Backoff | undefined {
    const backoff = this.backoffs.get(channel)
    return backoff?.version === this.versionOf(channel) ? backoff : undefined
  }

  private versionOf(channel: string): number | undefined {
    return this.options.store.table.get('channel', channel)?.version
  }

  /** Sends one of the channel's pending messages and records the result. It never rejects. */
  private async sendNext(channel: string): Promise<void> {
    const { store, clock, leads, warn } = this.options
    const { sendTimeoutMs, mailTimeoutMs, backoffMsMin, backoffMsMax, retryAfterMsMax } =
      dispatchLimits
    const failures = this.backoffOf(channel)?.failures ?? 0
    const version = this.versionOf(channel)
    const backOff = (askedMs = 0): void => {
      const waitMs = Math.min(backoffMsMin * 2 ** failures, backoffMsMax)
      const untilMs = clock.monotonicMs() + Math.max(waitMs, Math.min(askedMs, retryAfterMsMax))
      this.backoffs.set(channel, { failures: failures + 1, untilMs, version })
    }
    try {
      // Refresh first, so that a deposed leader does not send a message that its successor has
      // already superseded.
      await store.refresh(sendTimeoutMs)
      const waiting = this.listDueMessages(channel)
      // Move to the next message after each failure, so that a message that is always refused does
      // not block the others.
      const owed = waiting[failures % waiting.length]
      if (owed === undefined || !leads()) return
      const { name } = owed
      const options = {
        timeoutMs: sendTimeoutMs,
        mailTimeoutMs,
        reached: this.waits.recipientsReached(name),
      }
      const notification = this.buildNotification(owed)
      const sent = await this.sendInTurn(channel, {
        channel: owed.delivery.channel,
        notification,
        options,
      })
      if (this.isStopped) return
      const result = this.waits.recordAttempt({ name, version, nowMs: clock.monotonicMs() }, sent)
      // Do not back off if the relay only deferred some recipients: it works for the others.
      if (result.isDelivered || result.reached !== undefined) this.backoffs.delete(channel)
      else backOff(result.retryAfterMs)
      if (result.error !== '' && result.error !== owed.delivery.error) {
        warn('a notification was not delivered', { rule: owed.key, channel, error: result.error })
      }
      const nowMs = clock.wallMs()
      await this.options.writer.update([owed.key], (state) =>
        withResult(state, owed, result, nowMs),
      )
    } catch (error) {
      backOff()
      if (this.isStopped) return
      warn('a notification could not be sent or recorded', { channel, error: String(error) })
    }
  }

  /** Sends a message from this node, which need not be the leader. */
  sendHere({ channel, notification, options }: Message): Promise<SendResult> {
    return this.options.sender.send(channel, notification, options)
  }

  private async sendInTurn(channel: string, message: Message): Promise<SendResult> {
    const { cluster, listPeers } = this.options
    const turn = this.senderTurns.get(channel) ?? 0
    const peers = listPeers?.() ?? []
    const peer = peers[(turn % (peers.length + 1)) - 1]
    const timeoutMs = dispatchLimits.mailTimeoutMs + dispatchLimits.sendTimeoutMs
    const asked = peer === undefined ? undefined : cluster?.call(peer, 'notify', message, timeoutMs)
    // If the peer is too old or has just died, this node takes its turn.
    const result = (await asked?.catch(() => undefined)) ?? (await this.sendHere(message))
    if (!result.isDelivered) this.senderTurns.set(channel, turn + 1)
    return result
  }

  private buildNotification({ key, alert, delivery }: PendingMessage): Notification {
    const { cluster } = this.options.sender
    const { queue, severity, subjectCount, subjects, startedMs, revision } = alert
    const { raisedBy = cluster } = alert
    const record = this.options.store.table.get('rule', key)
    const alertKey = `schedd-${hash53(`${raisedBy}/${key}/${alert.condition}`).toString(36)}`
    const resolution = delivery.isRemoved ? 'closed' : alert.status
    const endedMs = alert.status === 'firing' ? (record?.updatedMs ?? 0) : alert.revisedMs
    const endTime = new Date(Math.max(endedMs, startedMs)).toISOString()
    return {
      id: `${alertKey}-${startedMs.toString(36)}-${revision}-${resolution}`,
      alertKey,
      ...(resolution === 'firing'
        ? { status: 'firing' }
        : { status: 'resolved', resolution, endTime }),
      condition: alert.condition.toLowerCase() as Notification['condition'],
      severity,
      cluster,
      namespace: namespaceOf(key),
      rule: idOf(key),
      queue,
      description: record === undefined ? '' : decodeRule(record).description,
      startTime: new Date(startedMs).toISOString(),
      subjectCount,
      subjects,
    }
  }
}

function listPendingMessages(key: string, { alerts }: RuleState): PendingMessage[] {
  return alerts.flatMap((alert) =>
    alert.deliveries
      .filter(({ isSent }) => !isSent)
      .map((delivery) => {
        const { condition, startedMs, revision } = alert
        const name = [key, condition, startedMs, revision, delivery.channel, delivery.isRemoved]
        return { key, alert, delivery, name: name.join(' ') }
      }),
  )
}

/**
 * Records the result of a send in the rule's state. If the alert was revised during the send, the
 * delivery stays unsent so that the newer message goes out too.
 */
function withResult(
  state: RuleState,
  sent: PendingMessage,
  result: SendResult,
  nowMs: number,
): RuleState {
  const alerts = state.alerts.map((alert) => {
    if (alert.condition !== sent.alert.condition) return alert
    const isSame =
      alert.startedMs === sent.alert.startedMs && alert.revision === sent.alert.revision
    const deliveries = alert.deliveries.map((delivery): Delivery => {
      if (delivery.channel !== sent.delivery.channel) return delivery
      const isSent = result.isDelivered && isSame && delivery.isRemoved === sent.delivery.isRemoved
      const failingSinceMs = result.isDelivered ? 0 : delivery.failingSinceMs || nowMs
      return { ...delivery, isSent, error: result.error, failingSinceMs }
    })
    return { ...alert, deliveries }
  })
  return { ...state, alerts }
}
