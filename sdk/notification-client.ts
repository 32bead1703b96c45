// `client.channels` and `client.rules`: notifications about queues and schedules.

import type { MessageInputs, MessageOutputs } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import type { CallOptions } from './options.ts'
import {
  dateOf,
  maskOf,
  msOf,
  optionalName,
  pick,
  type ResourceFields,
  resourceOf,
  shortName,
  wireDuration,
  wireEnum,
} from './wire-values.ts'

export interface EmailSettings {
  /** `host:port`. */
  readonly relay: string
  /** Default STARTTLS. */
  readonly security?: 'STARTTLS' | 'TLS' | 'NONE'
  readonly from: string
  readonly to: readonly string[]
  readonly username?: string
  readonly password?: string
  /** The CAs to trust. Default: the system's. */
  readonly caPem?: string
}

/** Exactly one of the four kinds. URLs of webhooks and Slack, keys and passwords are write-only. */
export interface ChannelInput {
  /** 1 to 100 of `[A-Za-z0-9_.-]`. */
  readonly channelId: string
  readonly description?: string
  readonly webhook?: {
    readonly url: string
    readonly signingSecret?: string
    readonly credential?: string
  }
  readonly slack?: { readonly url: string }
  readonly email?: EmailSettings
  readonly pagerduty?: { readonly routingKey: string; readonly url?: string }
}

export interface NotificationChannel extends ResourceFields {
  readonly channelId: string
  readonly kind: 'webhook' | 'slack' | 'email' | 'pagerduty'
  /** `host:port`. */
  readonly destination: string
  readonly webhook?: { readonly signingSecret: string; readonly credential: string }
  readonly email?: Required<Omit<EmailSettings, 'password'>>
  readonly pagerduty?: { readonly url: string }
}

export interface ChannelTest {
  /** Undefined if the destination accepted the sample. */
  readonly error: string | undefined
  readonly durationMs: number
}

/** `{}` watches a condition with its defaults; in an update, `null` stops watching it. */
export interface RuleSettings {
  /** Part of every message. */
  readonly description?: string
  readonly labels?: Readonly<Record<string, string>>
  /** Default: every queue of the namespace. */
  readonly queue?: string
  readonly channels?: readonly string[]
  /** Default: 1 in a queue. */
  readonly deadLetters?: { readonly minCount?: number } | null
  /** Defaults: 5 failed attempts in a minute, which are 50 percent of the queue's attempts. */
  readonly failingReceivers?: { readonly minFailures?: number; readonly minPercent?: number } | null
  /** Default: due for 5 minutes. */
  readonly lateTasks?: { readonly lateAfterMs?: number | undefined } | null
  /** Default: only schedules that paused themselves after failures. */
  readonly pausedSchedules?: { readonly includeManual?: boolean } | null
  /** Default: tasks and runs that expired, and runs skipped for overlap, downtime or a quota. */
  readonly missedRuns?: { readonly ignoreOverlap?: boolean } | null
  /** Default 1 minute. */
  readonly fireAfterMs?: number | undefined
  /** Default 5 minutes. */
  readonly resolveAfterMs?: number | undefined
  /** The least time between messages about an alert that grows. Default 5 minutes. */
  readonly groupIntervalMs?: number | undefined
  /** Default: no reminders. */
  readonly repeatIntervalMs?: number | undefined
  /** Default ERROR. */
  readonly severity?: 'INFO' | 'WARNING' | 'ERROR' | 'CRITICAL'
  readonly disabled?: boolean
}

export interface RuleInput extends RuleSettings {
  /** 1 to 100 of `[A-Za-z0-9_.-]`. */
  readonly ruleId: string
  readonly channels: readonly string[]
}

export interface NotificationRule extends Required<RuleInput>, ResourceFields {
  /** Open alerts, and ended ones whose last message has not reached every channel. */
  readonly alerts: readonly Alert[]
  /** What keeps the rule from working. */
  readonly warnings: readonly string[]
}

export interface Alert {
  readonly condition:
    | 'DEAD_LETTERS'
    | 'FAILING_RECEIVERS'
    | 'LATE_TASKS'
    | 'PAUSED_SCHEDULES'
    | 'MISSED_RUNS'
  readonly startTime: Date | undefined
  /** Undefined while it is open. */
  readonly endTime: Date | undefined
  readonly subjectCount: number
  /** The worst 10 queues or schedules. */
  readonly subjects: readonly { readonly id: string; readonly detail: string }[]
  readonly deliveries: readonly {
    readonly channel: string
    readonly delivered: boolean
    readonly lastError: string | undefined
    readonly failingSince: Date | undefined
  }[]
}

type UpdateOptions = CallOptions & { readonly etag?: string }

export class ChannelClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  async create(input: ChannelInput, options: CallOptions = {}): Promise<NotificationChannel> {
    const request = { channel: wireChannelOf(input, this.calls.namespace) }
    return channelOf(
      await this.calls.fetch('CreateNotificationChannel', 'channel', request, options),
    )
  }

  async get(channelId: string, options: CallOptions = {}): Promise<NotificationChannel> {
    const request = { namespace: this.calls.namespace, channelId }
    return channelOf(await this.calls.fetch('GetNotificationChannel', 'channel', request, options))
  }

  /** Iterates over all channels, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<NotificationChannel, void, undefined> {
    const request = { namespace: this.calls.namespace }
    yield* this.calls.list('ListNotificationChannels', request, options, (page) =>
      page.channels.map(channelOf),
    )
  }

  /** The settings of the channel's kind are replaced as a whole, secrets included. */
  async update(
    channelId: string,
    changes: Omit<ChannelInput, 'channelId'>,
    options: UpdateOptions = {},
  ): Promise<NotificationChannel> {
    const paths = maskOf(changes, ['description', 'webhook', 'slack', 'email', 'pagerduty'])
    const wire = wireChannelOf({ ...changes, channelId }, this.calls.namespace)
    const request = { channel: { ...wire, etag: options.etag ?? '' }, updateMask: { paths } }
    return channelOf(
      await this.calls.fetch('UpdateNotificationChannel', 'channel', request, options),
    )
  }

  /** Refused while a rule uses it. */
  async delete(channelId: string, options: CallOptions = {}): Promise<void> {
    const request = { namespace: this.calls.namespace, channelId }
    await this.calls.call('DeleteNotificationChannel', request, options)
  }

  /** Sends a sample from the node that answers. */
  async test(channelId: string, options: CallOptions = {}): Promise<ChannelTest> {
    const request = { namespace: this.calls.namespace, channelId }
    const { error, duration } = await this.calls.call('TestNotificationChannel', request, options)
    return { error: error?.message, durationMs: msOf(duration) ?? 0 }
  }
}

const ruleSettings = [
  ...['description', 'labels', 'queue', 'channels', 'severity', 'disabled'],
  ...['deadLetters', 'failingReceivers', 'lateTasks', 'pausedSchedules', 'missedRuns'],
  ...['fireAfterMs', 'resolveAfterMs', 'groupIntervalMs', 'repeatIntervalMs'],
] as readonly (keyof RuleSettings)[]

export class RuleClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  async create(input: RuleInput, options: CallOptions = {}): Promise<NotificationRule> {
    const request = { rule: wireRuleOf(input, this.calls.namespace) }
    return ruleOf(await this.calls.fetch('CreateNotificationRule', 'rule', request, options))
  }

  async get(ruleId: string, options: CallOptions = {}): Promise<NotificationRule> {
    const request = { namespace: this.calls.namespace, ruleId }
    return ruleOf(await this.calls.fetch('GetNotificationRule', 'rule', request, options))
  }

  /** Iterates over all rules, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<NotificationRule, void, undefined> {
    const request = { namespace: this.calls.namespace }
    yield* this.calls.list('ListNotificationRules', request, options, (page) =>
      page.rules.map(ruleOf),
    )
  }

  /** Changes only the given settings; with `etag`, only if the rule still has that etag. */
  async update(
    ruleId: string,
    changes: RuleSettings,
    options: UpdateOptions = {},
  ): Promise<NotificationRule> {
    const paths = maskOf(changes, ruleSettings).map((path) => path.replace(/_ms$/, ''))
    const wire = wireRuleOf({ ...changes, ruleId }, this.calls.namespace)
    const request = { rule: { ...wire, etag: options.etag ?? '' }, updateMask: { paths } }
    return ruleOf(await this.calls.fetch('UpdateNotificationRule', 'rule', request, options))
  }

  /** Its open alerts are closed with a last message. */
  async delete(ruleId: string, options: CallOptions = {}): Promise<void> {
    const request = { namespace: this.calls.namespace, ruleId }
    await this.calls.call('DeleteNotificationRule', request, options)
  }
}

function wireChannelOf(
  input: ChannelInput,
  namespace: string,
): MessageInputs['NotificationChannel'] {
  const { email, ...rest } = input
  if (email === undefined) return { ...rest, namespace }
  const security = wireEnum('SMTP_SECURITY_', email.security)
  return { ...rest, namespace, email: { ...email, to: [email.to].flat(), security } }
}

function channelOf(wire: MessageOutputs['NotificationChannel']): NotificationChannel {
  const { webhook, email, pagerduty } = wire
  const shownEmail = email && {
    ...pick(email, 'relay', 'from', 'to', 'username', 'caPem'),
    security: optionalName('SMTP_SECURITY_', email.security) ?? 'STARTTLS',
  }
  return {
    ...resourceOf(wire),
    ...pick(wire, 'channelId', 'destination'),
    kind: wire.kind as NotificationChannel['kind'],
    ...(webhook && { webhook: pick(webhook, 'signingSecret', 'credential') }),
    ...(shownEmail && { email: shownEmail }),
    ...(pagerduty && { pagerduty: pick(pagerduty, 'url') }),
  }
}

export function wireRuleOf(
  input: RuleSettings & { readonly ruleId: string },
  namespace: string,
): MessageInputs['NotificationRule'] {
  const { ruleId, ...settings } = input
  // A misspelt condition would otherwise go unwatched.
  maskOf(settings, ruleSettings)
  const { description = '', labels = {}, queue = '', channels = [], disabled = false } = settings
  const {
    deadLetters = null,
    failingReceivers = null,
    pausedSchedules = null,
    lateTasks,
  } = settings
  const lateAfter = wireDuration(lateTasks?.lateAfterMs, 'lateTasks.lateAfterMs')
  return {
    namespace,
    ruleId,
    description,
    labels,
    queue,
    channels: [channels].flat(),
    disabled,
    deadLetters,
    failingReceivers,
    pausedSchedules,
    missedRuns: settings.missedRuns ?? null,
    lateTasks: lateTasks ? { lateAfter } : null,
    fireAfter: wireDuration(settings.fireAfterMs, 'fireAfterMs'),
    resolveAfter: wireDuration(settings.resolveAfterMs, 'resolveAfterMs'),
    groupInterval: wireDuration(settings.groupIntervalMs, 'groupIntervalMs'),
    repeatInterval: wireDuration(settings.repeatIntervalMs, 'repeatIntervalMs'),
    severity: wireEnum('ALERT_SEVERITY_', settings.severity),
  }
}

function ruleOf(wire: MessageOutputs['NotificationRule']): NotificationRule {
  return {
    ...resourceOf(wire),
    ...pick(wire, 'ruleId', 'labels', 'queue', 'channels', 'disabled', 'warnings'),
    ...pick(wire, 'deadLetters', 'failingReceivers', 'pausedSchedules', 'missedRuns'),
    lateTasks: wire.lateTasks && { lateAfterMs: msOf(wire.lateTasks.lateAfter) },
    fireAfterMs: msOf(wire.fireAfter),
    resolveAfterMs: msOf(wire.resolveAfter),
    groupIntervalMs: msOf(wire.groupInterval),
    repeatIntervalMs: msOf(wire.repeatInterval),
    severity: optionalName('ALERT_SEVERITY_', wire.severity) ?? 'ERROR',
    alerts: wire.alerts.map((alert) => ({
      ...pick(alert, 'subjectCount', 'subjects'),
      condition: shortName('ALERT_CONDITION_', alert.condition),
      startTime: dateOf(alert.startTime),
      endTime: dateOf(alert.endTime),
      deliveries: alert.deliveries.map((delivery) => ({
        ...pick(delivery, 'channel', 'delivered'),
        lastError: delivery.lastError || undefined,
        failingSince: dateOf(delivery.failingSinceTime),
      })),
    })),
  }
}
