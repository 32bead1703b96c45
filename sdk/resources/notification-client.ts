// `client.channels` and `client.rules`: notifications about queues and schedules.

import type { MessageInputs, MessageOutputs } from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import { notificationChannelOf, notificationRuleOf } from '../generated/from-wire.ts'
import {
  failingReceiversConditionPaths,
  notificationChannelPaths,
  notificationChannelToWire,
  notificationRulePaths,
  notificationRuleToWire,
  problemsConditionPaths,
} from '../generated/to-wire.ts'
import type {
  ChannelFields,
  ChannelInput,
  ChannelSettings,
  ReturnedNotificationRule,
  RuleInput,
  RuleSettings,
} from '../generated/types.ts'
import type { CallOptions } from '../calls/options.ts'
import { ResourceCalls } from './resource-calls.ts'
import { deepMaskOf, maskOf, msOf } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions } from '../base/option-names.ts'
import { elsewhere } from '../base/shape.ts'
import { notificationChannelFields, notificationRuleFields } from '../generated/names.ts'

export interface NotificationChannel extends ChannelFields {
  readonly kind: NonNullable<MessageOutputs['NotificationChannel']['kind']>
}

export interface ChannelTest {
  /**
   * The reason why the test failed, or undefined if the destination accepted the sample message.
   */
  readonly error: string | undefined
  readonly durationMs: number
}

type UpdateOptions = CallOptions & { readonly etag?: string }

export class ChannelClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'NotificationChannel', NotificationChannel>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'NotificationChannel', toChannel)
  }

  async create(input: ChannelInput, options: CallOptions = {}): Promise<NotificationChannel> {
    checkOptions(input, notificationChannelFields)
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.create(notificationChannelToWire(input), options)
  }

  async get(channelId: string, options: CallOptions = {}): Promise<NotificationChannel> {
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.get(channelId, options)
  }

  /** Iterates over all channels, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<NotificationChannel, void, undefined> {
    checkOptions(options, this.resource.calls.callFields)
    yield* this.resource.all(options)
  }

  /**
   * Updates a channel. Its destination settings, such as `slack` or `email`, are replaced as a
   * whole, including their secrets.
   */
  async update(
    channelId: string,
    changes: ChannelSettings,
    options: UpdateOptions = {},
  ): Promise<NotificationChannel> {
    checkOptions(changes, notificationChannelFields)
    checkOptions(options, { etag: elsewhere, ...this.resource.calls.callFields })
    const paths = maskOf(changes, notificationChannelPaths)
    const channel = notificationChannelToWire(changes)
    return await this.resource.update(channelId, paths, channel, options)
  }

  /** Deletes a channel. The call fails while a rule uses it. */
  async delete(channelId: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, this.resource.calls.callFields)
    await this.resource.deletePlainly(channelId, options)
  }

  /** Sends a sample message through the channel, from the node that handles the call. */
  async test(channelId: string, options: CallOptions = {}): Promise<ChannelTest> {
    checkOptions(options, this.resource.calls.callFields)
    const request = this.resource.identify(channelId)
    const answer = await this.resource.calls.call('TestNotificationChannel', request, options)
    return { error: answer.error?.message, durationMs: msOf(answer.duration) ?? 0 }
  }
}

export class RuleClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'NotificationRule', ReturnedNotificationRule>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'NotificationRule', notificationRuleOf)
  }

  async create(input: RuleInput, options: CallOptions = {}): Promise<ReturnedNotificationRule> {
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.create(toWireRule(input), options)
  }

  async get(ruleId: string, options: CallOptions = {}): Promise<ReturnedNotificationRule> {
    checkOptions(options, this.resource.calls.callFields)
    return await this.resource.get(ruleId, options)
  }

  /** Iterates over all rules, fetching pages on demand. */
  async *all(options: CallOptions = {}): AsyncGenerator<ReturnedNotificationRule, void, undefined> {
    checkOptions(options, this.resource.calls.callFields)
    yield* this.resource.all(options)
  }

  /** Changes only the given settings; with `etag`, only if the rule still has that etag. */
  async update(
    ruleId: string,
    changes: RuleSettings,
    options: UpdateOptions = {},
  ): Promise<ReturnedNotificationRule> {
    checkOptions(changes, notificationRuleFields)
    checkOptions(options, { etag: elsewhere, ...this.resource.calls.callFields })
    // The other conditions have only one field.
    const paths = deepMaskOf(changes, notificationRulePaths, {
      failingReceivers: failingReceiversConditionPaths,
      problems: problemsConditionPaths,
    })
    const rule = notificationRuleToWire(changes)
    return await this.resource.update(ruleId, paths, rule, options)
  }

  /** Deletes a rule. Its open alerts are closed with a final message. */
  async delete(ruleId: string, options: CallOptions = {}): Promise<void> {
    checkOptions(options, this.resource.calls.callFields)
    await this.resource.deletePlainly(ruleId, options)
  }
}

function toChannel(wire: MessageOutputs['NotificationChannel']): NotificationChannel {
  return { ...notificationChannelOf(wire), kind: wire.kind as NotificationChannel['kind'] }
}

export function toWireRule(input: RuleInput): MessageInputs['NotificationRule'] {
  const { ruleId, ...settings } = input
  // This throws on unknown fields. A misspelt condition would otherwise be silently ignored.
  maskOf(settings, notificationRulePaths)
  checkOptions(settings, notificationRuleFields)
  return { ...notificationRuleToWire(settings), ruleId }
}
