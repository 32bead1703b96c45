// Finds notification rules that cannot notify, because a channel is failing or a resource that they
// need does not exist.

import { readState, type RuleMessage, decodeRule } from '#engine/catalog/notification-records'
import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import { decodePublicChannel } from '#engine/catalog/secrets/channel-record'
import { joinKey, splitKey } from '#machine'
import type { Problem } from './problem.ts'

interface Catalog {
  readonly table: ResourceReader
  readonly view: ResourceView
}

/** Reports one problem for each broken rule, in all namespaces. */
export function findBrokenRules(catalog: Catalog): Problem[] {
  const { table } = catalog
  if (table.countOf('rule') === 0) return []
  return table.list('rule').flatMap((record): Problem[] => {
    const rule = decodeRule(record)
    const { namespace, id } = splitKey(record.key)
    const failing = readState(table, record.key)
      .alerts.flatMap(({ deliveries }) => deliveries)
      .find(({ error }) => error !== '')
    const detail = failing
      ? `Channel ${failing.channel}: ${failing.error}`
      : (findMissingReferences(catalog, namespace, rule)[0]?.problem ??
        findBrokenChannels(table, rule)[0])
    if (detail === undefined || rule.disabled) return []
    const words = () => ({
      title: `alert rule ${id} cannot notify`,
      detail,
      remedy: 'Fix the rule or its channel.',
      command: `rule get ${id}`,
    })
    return [
      {
        namespace,
        id: `rule-broken/${id}`,
        kind: 'RULE_BROKEN',
        severity: 'WARNING',
        subjectKind: 'rule',
        subject: id,
        count: 0,
        sinceMs: failing?.failingSinceMs,
        words,
      },
    ]
  })
}

export function findMissingReferences(
  { table, view }: Catalog,
  namespace: string,
  rule: RuleMessage,
): { readonly field: string; readonly problem: string }[] {
  const missing = rule.channels
    .filter((id) => table.get('channel', joinKey(namespace, id)) === undefined)
    .map((id) => ({
      field: 'rule.channels',
      problem: `there is no channel ${id}: make it with "schedctl channel create"`,
    }))
  const { queue } = rule
  const mayAppear = view.namespace(namespace)?.message.createQueuesOnUse === true
  if (queue === '' || mayAppear || view.queue(namespace, queue) !== undefined) return missing
  const problem = `there is no queue ${queue}: make it with "schedctl queue create"`
  return [...missing, { field: 'rule.queue', problem }]
}

/**
 * Describes the rule's channels whose secret or credential is missing. Secrets can be deleted while
 * in use, in case they leak, and the affected rules must not fail silently.
 */
export function findBrokenChannels(table: ResourceReader, rule: RuleMessage): string[] {
  const find = (kind: 'channel' | 'secret' | 'credential', id: string) =>
    table.get(kind, joinKey(rule.namespace, id))
  return rule.channels.flatMap((id) => {
    const record = find('channel', id)
    const webhook = record && decodePublicChannel(record).webhook
    const used = [
      ['secret', webhook?.signingSecret ?? ''],
      ['credential', webhook?.credential ?? ''],
    ] as const
    return used
      .filter(([kind, name]) => name !== '' && find(kind, name) === undefined)
      .map(([kind, name]) => `channel ${id} cannot send: there is no ${kind} ${name}`)
  })
}
