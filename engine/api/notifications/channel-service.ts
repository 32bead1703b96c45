// Implements the methods of NotificationService that manage channels, the destinations of alerts. A
// channel's secrets are stored encrypted and are never returned.

import { decodeRule, decodeRuleState } from '#engine/catalog/notification-records'
import type { ResourceReader } from '#engine/catalog/resource-store'
import {
  type ChannelMessage,
  decryptChannel,
  encodeChannel,
  decodePublicChannel,
  withoutChannelSecrets,
} from '#engine/catalog/secrets/channel-record'
import type { Notification } from '#engine/delivery/notifications/notification'
import { SchedulerError } from '#engine/kernel/errors'
import { toDuration } from '#engine/kernel/wire-time'
import { idOf, keyPrefix } from '#machine'
import { statusObject } from '#proto'
import type { Methods } from '../request/methods.ts'
import { toRichStatus } from '../request/status.ts'
import type { SecretContext } from '../secrets/reencrypt.ts'
import {
  createResource,
  deleteResource,
  type EditableType,
  findRecord,
  getResource,
  listMethod,
  noRecordFields,
  type ResourceName,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { busyError } from '../service/errors.ts'
import { checkChannel, completeChannel } from './channel-input.ts'
import type { ChannelSender } from './channel-sender.ts'
import { dispatchLimits } from './dispatch-limits.ts'

export interface ChannelContext extends SecretContext {
  readonly sender: ChannelSender
}

/**
 * A channel test times out this long before the call's deadline, so that the caller receives the
 * reason for the failure.
 */
const answerMarginMs = 500
/** The maximum number of rules that the error lists when a channel is still in use. */
const namedMax = 5

const channels: EditableType<ChannelMessage, ChannelContext> = {
  kind: 'channel',
  message: 'NotificationChannel',
  find: findRecord('channel', decodePublicChannel),
  toWire: (resource) => withoutChannelSecrets(withRecordFields(resource)),
  decrypt: ({ keyring }, record) => decryptChannel(keyring, record),
  complete: completeChannel,
  check: checkChannel,
  encode: ({ namespace, id: channelId, key }, next, { keyring }) =>
    encodeChannel(keyring, key, { ...next, ...noRecordFields, namespace, channelId }),

  cascade({ store }, name) {
    assertUnused(store.table, name)
    return []
  },
}

export const channelMethods: Methods<'NotificationService', ChannelContext> = {
  CreateNotificationChannel: async (...args) => ({
    channel: (await createResource(channels, ...args)).resource,
  }),
  GetNotificationChannel: async (...args) => ({ channel: await getResource(channels, ...args) }),
  ListNotificationChannels: listMethod(channels, 'channels'),
  UpdateNotificationChannel: async (...args) => ({
    channel: await updateResource(channels, ...args),
  }),
  DeleteNotificationChannel: (...args) => deleteResource(channels, ...args),

  /** Sends a sample notification. A failed delivery is reported in the response, not thrown. */
  async TestNotificationChannel(context, request, call) {
    const { clock, sender } = context
    const startedMs = clock.monotonicMs()
    const tookMs = (): number => clock.monotonicMs() - startedMs
    const channel = await getResource(channels, context, request, call)
    const budgetMs = Math.min(call.timeoutMs - answerMarginMs, dispatchLimits.sendTimeoutMs)
    const send = (message: Notification) =>
      sender.send(channel.channelId, message, { timeoutMs: budgetMs - tookMs() })
    const sample = buildSampleNotification(context, channel)
    let { error } = await send(sample)
    // Resolve the sample at once, or it would remain an open incident in PagerDuty.
    if (error === '' && channel.pagerduty)
      ({ error } = await send({ ...sample, status: 'resolved' }))
    const status = statusObject(toRichStatus(new SchedulerError('CONNECTION_FAILED', error)))
    return { error: error === '' ? null : status, duration: toDuration(tookMs()) }
  },
}

function buildSampleNotification(
  { clock, random, sender }: ChannelContext,
  channel: ChannelMessage,
): Notification {
  const id = `schedd-test-${random(1, 2 ** 48).toString(36)}`
  return {
    id,
    alertKey: id,
    status: 'firing',
    condition: 'test',
    severity: 'info',
    cluster: sender.cluster,
    namespace: channel.namespace,
    rule: '',
    queue: '',
    description: `Somebody tested the channel ${channel.channelId}. Nothing is wrong.`,
    startTime: new Date(clock.wallMs()).toISOString(),
    subjectCount: 0,
    subjects: [],
  }
}

/**
 * Throws if a rule uses the channel, or if the channel still has to be notified of an alert's end.
 * A failing channel may be deleted despite a pending message, since it might never work again.
 */
function assertUnused(table: ResourceReader, { namespace, id, key }: ResourceName): void {
  const rules = table.list('rule', keyPrefix(namespace))
  const users = rules
    .filter((record) => decodeRule(record).channels.includes(id))
    .slice(0, namedMax)
  if (users.length > 0) {
    const names = users.map((record) => idOf(record.key)).join(', ')
    throw busyError(
      'channel',
      key,
      `channel ${key} is used by rule ${names}; change or delete it first`,
    )
  }
  const isOwed = table
    .list('ruleState', keyPrefix(namespace))
    .flatMap((record) => decodeRuleState(record).alerts)
    .some(({ status, deliveries }) =>
      deliveries.some(({ channel, isSent, error }) => {
        if (channel !== id) return false
        return isSent ? status === 'firing' : error === ''
      }),
    )
  if (!isOwed) return
  const problem = `channel ${key} has yet to be notified that an alert has ended`
  throw busyError('channel', key, `${problem}; try again in a few seconds`)
}
