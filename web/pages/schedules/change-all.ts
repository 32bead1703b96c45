// The menu that pauses, resumes or deletes all schedules that match a filter. Each item counts the
// schedules, asks for confirmation, and starts a bulk operation.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { buildButtonAttributes } from '#web/controls/action'
import { failureText, get, path, post } from '#web/api/api'
import { Menu } from '#web/controls/controls'
import { Form, type FormProps } from '#web/controls/form'
import type { Message } from '#web/messages'
import { notify } from '#web/elements/notices'
import { describeEnd } from '../operations/operation-words.ts'
import { watchOperation } from '../operations/progress.ts'
import { describeFilter } from '#web/text/filter-words'
import { schedctl } from '#web/text/schedctl'
import { plural } from '#web/text/wording'
import {
  listScheduleTerms,
  type ScheduleFilter,
  toScheduleFilterOptions,
  toScheduleQuery,
} from './schedule-filter.ts'

interface Change {
  readonly verb: 'Pause' | 'Resume' | 'Delete'
  /** If set, the change applies only to schedules in this state. */
  readonly state?: NonNullable<ScheduleFilter['states']>[number]
  readonly effect: string
}

const changes: readonly Change[] = [
  {
    verb: 'Pause',
    state: 'SCHEDULE_STATE_ACTIVE',
    effect: 'Their runs are skipped until they are resumed.',
  },
  { verb: 'Resume', state: 'SCHEDULE_STATE_PAUSED', effect: 'The runs of the pause stay skipped.' },
  {
    verb: 'Delete',
    effect:
      'Buffered runs are dropped, and runs under way go on. Undoing it needs continuous backup.',
  },
]

interface Matching {
  readonly namespace: string
  readonly filter: ScheduleFilter
}

export function ChangeAll({ namespace, filter: given }: Matching): ComponentChildren {
  const [form, setForm] = useState<Omit<FormProps, 'close'>>()
  const open = async (change: Change): Promise<void> => {
    const { verb, state } = change
    // Restrict the state, because pausing a paused schedule would overwrite its pause's reason and
    // end.
    const filter = { ...given, ...(state && { states: [state] }) }
    const isPossible = state === undefined || given.states?.includes(state) !== false
    const at = path`/v1/namespaces/${namespace}/schedules:count`
    const { count }: Message<'CountSchedulesResponse'> = isPossible
      ? await get<'CountSchedulesResponse'>(at, toScheduleQuery(filter))
      : {}
    if (count === undefined) notify(`No matching schedule can be ${verb.toLowerCase()}d.`)
    else setForm(buildConfirmationForm(change, { namespace, filter }, count))
  }
  const items = changes.map((change) => {
    const label = `${change.verb} all matching`
    const look = buildButtonAttributes({ label, isDangerous: change.verb === 'Delete' })
    const onClick = (): void =>
      void open(change).catch((error: unknown) => notify(`${label}: ${failureText(error)}`, true))
    return h('button', { ...look, onClick }, label)
  })
  return h(
    Menu,
    { label: 'Change all' },
    items,
    form && h(Form, { ...form, close: () => setForm(undefined) }),
  )
}

function buildConfirmationForm(
  { verb, effect }: Change,
  { namespace, filter }: Matching,
  count: string,
): Omit<FormProps, 'close'> {
  const many = plural(count, 'schedule')
  const done = `${verb.toLowerCase()}d`
  const options = { namespace, ...toScheduleFilterOptions(filter), max: count }
  return {
    title: `${verb} all matching schedules`,
    button: `${verb} ${many}`,
    subject: JSON.stringify(filter),
    intro: [
      `${many} will be ${done}. ${effect}`,
      h('p', null, describeFilter(namespace, listScheduleTerms(filter))),
    ],
    isDangerous: verb === 'Delete',
    fields: verb === 'Pause' ? [{ name: 'reason', label: 'Reason' }] : [],
    command: ({ reason }) => schedctl(`schedule ${verb.toLowerCase()}`, [], { ...options, reason }),
    async send({ reason }, requestId) {
      const at = path`/v1/namespaces/${namespace}/schedules:bulk${verb}`
      const request = { filter, options: { maxAffected: count, reason, requestId } }
      const { operation = {} } = await post<'BulkPauseSchedulesResponse'>(at, request)
      watchOperation(operation)
      return { operations: [operation], done: describeEnd({ noun: 'schedule', done }) }
    },
  }
}
