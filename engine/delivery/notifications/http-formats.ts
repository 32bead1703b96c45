// Builds the request bodies for the notification channels that use HTTP: webhooks, Slack and
// PagerDuty.

import { formatBody, type Notification, toSingleLine, formatTitle } from './notification.ts'

export const pagerDutyUrl = 'https://events.pagerduty.com/v2/enqueue'
/** PagerDuty's own limit. */
const summaryCharsMax = 1_024

export function buildWebhookBody(notification: Notification): object {
  return { ...notification, title: formatTitle(notification), text: formatBody(notification) }
}

/**
 * Builds a plain-text Slack message. Slack interprets `<!channel>` and `<url|label>` even with
 * markup turned off, so `&`, `<` and `>` are escaped. `mrkdwn: false` turns off the rest: emphasis,
 * quotes and code.
 */
export function buildSlackBody(notification: Notification): object {
  const text = `${formatTitle(notification)}\n${formatBody(notification)}`
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
  return { text, mrkdwn: false, unfurl_links: false, unfurl_media: false }
}

/**
 * Builds a PagerDuty event. PagerDuty merges a trigger into an open alert with the same key, so a
 * repeated message does not page anyone again.
 */
export function buildPagerDutyBody(notification: Notification, routingKey: string): object {
  const event = { routing_key: routingKey, dedup_key: notification.alertKey }
  if (notification.status === 'resolved') return { ...event, event_action: 'resolve' }
  const { cluster, namespace, queue, rule, condition, severity, startTime } = notification
  const payload = {
    summary: toSingleLine(formatTitle(notification), summaryCharsMax),
    source: cluster,
    severity,
    timestamp: startTime,
    group: namespace,
    class: condition,
    ...(queue === '' ? {} : { component: queue }),
    custom_details: { rule, details: formatBody(notification) },
  }
  return { ...event, event_action: 'trigger', client: 'schedd', payload }
}
