// `client.channels` and `client.rules`: notifications about queues and schedules.

import type { MessageInputs, MessageOutputs } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import { notificationChannelOf, notificationRuleOf } from './generated/from-wire.ts'
import {
  notificationChannelPaths,
  notificationChannelToWire,
  notificationRulePaths,
  notificationRuleToWire,
} from './generated/to-wire.ts'
import type {
  ChannelFields,
  ChannelInput,
  ChannelSettings,
  NotificationRule,
  RuleInput,
  RuleSettings,
} from './generated/types.ts'
import type { CallOptions } from './options.ts'
import { maskOf, msOf } from './wire-values.ts'

export interface NotificationChannel extends ChannelFields {
  readonly kind: NonNullable<MessageOutputs['NotificationChannel']['kind']>
}

export interface ChannelTest {
  /** Undefined if the destination accepted the sample. */
  readonly error: string | undefined
  readonly durationMs: number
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
    changes: ChannelSettings,
    options: UpdateOptions = {},
  ): Promise<NotificationChannel> {
    const paths = maskOf(changes, notificationChannelPaths)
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

export class RuleClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  async create(input: RuleInput, options: CallOptions = {}): Promise<NotificationRule> {
    const request = { rule: wireRuleOf(input, this.calls.namespace) }
    return notificationRuleOf(
      await this.calls.fetch('CreateNotificationRule', 'rule', request, options),
    )
  }

  async get(ruleId: string, options: CallOptions = {}): Promise<NotificationRule> {
    const request = { namespace: this.calls.namespace, ruleId }
    return notificationRuleOf(
      await this.calls.fetch('GetNotificationRule', 'rule', request, options),
    )
  }

  /** Iterates over all rules, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<NotificationRule, void, undefined> {
    const request = { namespace: this.calls.namespace }
    yield* this.calls.list('ListNotificationRules', request, options, (page) =>
      page.rules.map(notificationRuleOf),
    )
  }

  /** Changes only the given settings; with `etag`, only if the rule still has that etag. */
  async update(
    ruleId: string,
    changes: RuleSettings,
    options: UpdateOptions = {},
  ): Promise<NotificationRule> {
    const paths = maskOf(changes, notificationRulePaths)
    const wire = wireRuleOf({ ...changes, ruleId }, this.calls.namespace)
    const request = { rule: { ...wire, etag: options.etag ?? '' }, updateMask: { paths } }
    return notificationRuleOf(
      await this.calls.fetch('UpdateNotificationRule', 'rule', request, options),
    )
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
  return { ...notificationChannelToWire(input), namespace }
}

function channelOf(wire: MessageOutputs['NotificationChannel']): NotificationChannel {
  return { ...notificationChannelOf(wire), kind: wire.kind as NotificationChannel['kind'] }
}

export function wireRuleOf(
  input: RuleSettings & { readonly ruleId: string },
  namespace: string,
): MessageInputs['NotificationRule'] {
  const { ruleId, ...settings } = input
  // A misspelt condition would otherwise go unwatched.
  maskOf(settings, notificationRulePaths)
  return { ...notificationRuleToWire(settings), namespace, ruleId }
}
