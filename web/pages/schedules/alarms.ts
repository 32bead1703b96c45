// The schedule form's fields for two callbacks, called alarms here. One URL is called after several
// consecutive failures, and the other when a run succeeds again.

import type { Values } from '#web/controls/form-fields'
import type { Schedule } from '#web/messages'
import type { Setting } from '#web/resources/setting'
import type { CommandOptions } from '#web/text/schedctl'

const alarmEvents = { 'on-failures': 'CONSECUTIVE_FAILURES', 'on-recovery': 'RECOVERY' } as const

export function alarmSettings(section: string): Setting[] {
  const shared = { section, isVirtual: true, paths: ['callbacks'], isHalf: true }
  const url = { ...shared, api: 'callbacks', hint: 'https://example.com/alarm' }
  const count = { ...shared, api: 'callbacks.consecutiveFailures', hint: '2' }
  const queue = { ...shared, api: 'callbacks.queue', hint: "the runs' queue" }
  return [
    { name: 'on-failures', label: 'Call after failures in a row', ...url },
    { name: 'on-failures-count', label: 'After how many', ...count },
    { name: 'on-recovery', label: 'Call once a run succeeds again', ...url },
    { name: 'callback-queue', label: 'These calls wait in', ...queue },
  ]
}

/**
 * Finds the callback that the form shows for an event, which is the first one with a webhook
 * target.
 */
const findCallback = ({ callbacks = [] }: Schedule, event: string) =>
  callbacks.find(
    ({ events = [], target }) =>
      target?.webhook !== undefined && events.some((one) => one === `CALLBACK_EVENT_${event}`),
  )

/**
 * Returns the callbacks that the form cannot show, each reduced to the events that it does not
 * show.
 */
function unshownCallbacks(schedule: Schedule): NonNullable<Schedule['callbacks']> {
  return (schedule.callbacks ?? []).flatMap((callback) => {
    const shown = Object.values(alarmEvents)
      .filter((event) => findCallback(schedule, event) === callback)
      .map((event) => `CALLBACK_EVENT_${event}`)
    const events = (callback.events ?? []).filter((event) => !shown.includes(event))
    return events.length === 0 ? [] : [{ ...callback, events }]
  })
}

/**
 * Returns true if the schedule's callbacks have more than the plain URLs that the form and
 * schedctl's options can express.
 */
export function hasRichCallbacks(schedule: Schedule): boolean {
  const hasOptions = schedule.callbacks?.some(({ includePayload, target }) => {
    const { headers = {}, credential, signingSecret, unsigned, method } = target?.webhook ?? {}
    const isPost = (method ?? 'HTTP_METHOD_POST') === 'HTTP_METHOD_POST'
    const options = [includePayload, credential, signingSecret, unsigned, ...Object.keys(headers)]
    return !isPost || options.some(Boolean)
  })
  const queues = new Set(schedule.callbacks?.map(({ queue = '' }) => queue))
  return hasOptions === true || queues.size > 1 || unshownCallbacks(schedule).length > 0
}

export function alarmValues(schedule: Schedule): Values {
  const [failing, recovered] = Object.values(alarmEvents).map((one) => findCallback(schedule, one))
  return {
    'on-failures': failing?.target?.webhook?.url ?? '',
    'on-failures-count': String((failing ?? recovered)?.consecutiveFailures ?? ''),
    'on-recovery': recovered?.target?.webhook?.url ?? '',
    'callback-queue': (failing ?? recovered)?.queue ?? '',
  }
}

export function buildCallbacks(values: Values, before: Schedule): object[] {
  const consecutiveFailures = values['on-failures-count'] || 2
  const typedQueue = values['callback-queue']?.trim() ?? ''
  // The alarms may have different queues, which they keep unless the field is changed.
  const isMoved = typedQueue !== alarmValues(before)['callback-queue']
  const own = Object.entries(alarmEvents).flatMap(([name, event]) => {
    const url = values[name]?.trim() ?? ''
    const old = findCallback(before, event)
    const target = { webhook: { ...old?.target?.webhook, url } }
    const events = [`CALLBACK_EVENT_${event}`]
    const queue = (isMoved || (old === undefined && typedQueue !== '')) && { queue: typedQueue }
    return url === '' ? [] : { ...old, events, consecutiveFailures, target, ...queue }
  })
  return [...own, ...unshownCallbacks(before)]
}

export function alarmOptions(values: Values): CommandOptions {
  const { 'on-failures': url, 'on-failures-count': count, 'on-recovery': recovery } = values
  if (!url && !recovery) return { clear: 'on-failures' }
  return {
    'on-failures': url,
    'on-failures-count': url && count,
    'on-recovery': recovery,
    'callback-queue': values['callback-queue'],
  }
}
