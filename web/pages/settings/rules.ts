// The settings card for notification rules, which define the conditions to watch and the channels
// to notify.

import { type ComponentChildren, h } from 'preact'
import { clusterConditions, listChoosableParts, resources } from '#proto/fields'
import { pill } from '#web/controls/controls'
import type { Values } from '#web/controls/form'
import type { Message } from '#web/messages'
import type { Kind } from '#web/resources/kind'
import {
  withDescription,
  type Listing,
  ResourceCard,
  useResources,
} from '#web/resources/resource-list'
import { codecs, buildSettingOptions, type Setting } from '#web/resources/setting'
import { formSettings } from '#web/resources/table-settings'
import type { CommandOptions } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { channelKind } from './channels.ts'

type Rule = Message<'NotificationRule'>

const conditions = listChoosableParts('NotificationRule')
const checkbox = { type: 'checkbox', codec: codecs.presence, isHalf: true } as const
const conditionSettings = conditions.map(([name, label]) => ({ name, label, ...checkbox }))

/** Builds the schedctl options for a change. schedctl takes all conditions as one list, `--on`. */
function buildRuleOptions(changed: readonly Setting[], values: Values): CommandOptions {
  const isListed = conditions.some(([name]) => changed.some((one) => one.name === name))
  const on = conditions.filter(([name]) => values[name])
  const names = on.map(([name]) => name.replaceAll(/[A-Z]/g, '-$&').toLowerCase())
  return { ...buildSettingOptions(changed, values), on: isListed && names.join(',') }
}

function buildRuleKind(channels: readonly string[]): Kind<Rule> {
  const known =
    channels.length === 0 ? 'Create a channel first.' : `One or more of: ${channels.join(', ')}.`
  const settings = formSettings('NotificationRule', {
    titles: { advanced: 'Thresholds', timing: 'Timing' },
    changes: { channels: { suggestions: channels, help: known, isHalf: false } },
    isChosen: (condition, values) => Boolean(values[condition]),
  })
  return {
    ...resources.NotificationRule,
    // The conditions follow the first setting, which names the channels.
    settings: settings.toSpliced(1, 0, ...conditionSettings),
    options: buildRuleOptions,
    virtualValues: ({ severity }) => (severity === undefined ? { severity: 'error' } : {}),
  }
}

function renderState({ disabled, alerts = [], warnings = [] }: Rule): ComponentChildren {
  if (disabled === true) return pill('off')
  const isFiring = alerts.some(({ endTime }) => endTime === undefined)
  const calm = warnings.length === 0 ? pill('watching', 'good') : pill('impaired', 'warn')
  return withDescription(isFiring ? pill('firing', 'bad') : calm, warnings.join('; '))
}

function describeConditions(rule: Rule): ComponentChildren {
  const on = conditions.filter(([name]) => name in rule)
  const text = on.map(([, label]) => label.toLowerCase()).join(', ')
  return withDescription(text, rule.queue && `in queue ${rule.queue}`)
}

export function Rules(props: PageProps): ComponentChildren {
  const { value = [] } = useResources(channelKind, props.route.namespace)
  const channels = value.map(({ channelId = '' }) => channelId)
  const usual = conditions.filter(([name]) => !clusterConditions.has(name))
  const everything = Object.fromEntries(usual.map(([name]) => [name, 'true']))
  const listing: Listing<Rule> = {
    kind: buildRuleKind(channels),
    title: 'Rules',
    initial: {
      ...everything,
      severity: 'error',
      channels: channels.length === 1 ? channels.join() : '',
    },
    purpose: 'A rule tells you when tasks fail, are late or never run, and when schedules pause.',
    columns: [
      { title: 'State', isLong: true, cell: renderState },
      { title: 'Watches', isLong: true, cell: describeConditions },
      { title: 'Notifies', isLong: true, cell: (rule) => rule.channels?.join(', ') },
    ],
    consequence: ({ ruleId }) =>
      `${ruleId} stops watching. Its open alerts end with a last message.`,
  }
  return h(ResourceCard<Rule>, { ...props, listing })
}
