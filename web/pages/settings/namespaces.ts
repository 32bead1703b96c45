// The settings cards that show the current namespace with its quotas and usage, and that list all
// namespaces.

import { type ComponentChildren, h } from 'preact'
import { resources } from '#proto/fields'
import { get } from '#web/api/api'
import {
  card,
  details,
  loaded,
  meter,
  pill,
  sideBySide,
  table,
  relativeTime,
} from '#web/controls/controls'
import { bytes, count } from '#web/text/format'
import type { Message } from '#web/messages'
import { EditButton } from '#web/resources/edit'
import { makeEditable, type Kind, pathOf } from '#web/resources/kind'
import { deleteButton, withDescription, newButton } from '#web/resources/resource-list'
import { useFresh, useResources } from '#web/resources/resource-list'
import { durationText } from '#web/resources/setting'
import { formSettings, settingAt } from '#web/resources/table-settings'
import { linkTo } from '#web/browser/route'
import type { PageProps } from '#web/api/session'

type Namespace = Message<'Namespace'>
type Usage = Message<'GetNamespaceUsageResponse'>

/** Pairs each quota with the usage field that counts against it. */
const quotas = [
  ['maxLiveTasks', 'liveTasks'],
  ['maxSchedules', 'schedules'],
  ['maxQueues', 'queues'],
  ['maxPayloadBytes', 'payloadBytes'],
  ['maxWritesPerSecond', 'writesPerSecond'],
  ['maxDispatchesPerSecond', 'dispatchesPerSecond'],
  ['maxConcurrentDispatches', 'concurrentDispatches'],
] as const
/** A quota is shown in the warning colour once this share of it is used. */
const warnedShare = 0.8

const kind: Kind<Namespace> = { ...resources.Namespace, settings: formSettings('Namespace') }

export function ThisNamespace({ route: { namespace }, session }: PageProps): ComponentChildren {
  const at = pathOf(kind, { namespace })
  const own = useFresh(`settings ${at}`, 5_000, () => get<'GetNamespaceResponse'>(at))
  const use = useFresh(`${at}/usage`, 5_000, () => get<'GetNamespaceUsageResponse'>(`${at}/usage`))
  const resource = own.value?.namespace
  const edit = (label: string): ComponentChildren =>
    resource &&
    session.mayCall(kind.changedBy) &&
    h(EditButton<Namespace>, { of: makeEditable(kind, resource), name: label })
  return sideBySide(
    card(
      { title: `Namespace ${namespace}`, actions: edit('Edit this namespace') },
      loaded(own, (answer) => renderDetails(answer.namespace ?? {})),
    ),
    card({ title: 'Use and quotas', actions: edit('Edit quotas') }, loaded(use, renderUsage)),
  )
}

const renderState = ({ paused }: Namespace) => pill(paused === true ? 'paused' : 'active')

function renderDetails(one: Namespace): ComponentChildren {
  const { maxAge } = one.retention ?? {}
  return details([
    ['State', renderState(one)],
    ['Description', one.description],
    ['Webhooks go to', one.allowedHosts?.join(', ') || 'any host'],
    ['Finished tasks', `deleted after ${maxAge === undefined ? '7d' : durationText(maxAge)}`],
    ['Unknown queues', one.createQueuesOnUse ? 'are created with their first task' : 'are refused'],
    ['Created', one.createTime && relativeTime(one.createTime)],
  ])
}

function renderUsage({ usage = {}, quotas: limits = {} }: Usage): ComponentChildren {
  const rows = quotas.map(([quota, use]) => {
    const { label } = settingAt(kind.settings, `quotas.${quota}`)
    const [used, most] = [Number(usage[use] ?? 0), Number(limits[quota] ?? 0)]
    const format = use === 'payloadBytes' ? bytes : (n: number) => count(Math.round(10 * n) / 10)
    if (most === 0) return [label, format(used)] as const
    const tone = used >= most ? 'bad' : used >= warnedShare * most ? 'warn' : 'busy'
    const text = h('span', null, `${format(used)} of ${format(most)}`)
    return [label, h('span', { class: 'quota' }, text, meter(used, most, label, tone))] as const
  })
  return details(rows)
}

export function AllNamespaces(props: PageProps): ComponentChildren {
  const { route, session } = props
  const live = useResources(kind, '')
  const link = ({ namespace = '' }: Namespace): ComponentChildren =>
    h('a', { href: linkTo(route, { namespace }) }, namespace)
  const buttons = (one: Namespace): ComponentChildren =>
    session.mayCall(kind.changedBy) && [
      h(EditButton<Namespace>, { of: makeEditable(kind, one), isQuiet: true }),
      one.namespace !== 'default' &&
        deleteButton(kind, one, `${one.namespace} is deleted if it is empty, and all roles in it.`),
    ]
  return card(
    { title: 'All namespaces', actions: newButton(kind, props) },
    loaded(live, (all) =>
      table(all, { keyOf: ({ namespace }) => namespace, none: '' }, [
        { title: 'Name', isLong: true, cell: (one) => withDescription(link(one), one.description) },
        { title: 'State', cell: renderState },
        { title: '', isActions: true, cell: buttons },
      ]),
    ),
  )
}
