// A card in which the user enters a time, a day or a month, and the server explains why the schedule
// did or did not run then.

import { type ComponentChildren, h } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { card, commandLine, loaded } from '#web/controls/controls'
import { useLive } from '#web/api/live'
import type { Schedule } from '#web/messages'
import { schedctl } from '#web/text/schedctl'
import { dateTime, editableTime, readTypedTime, toInstant, zoneName } from '#web/text/zone'
import { explain, formatExplanation } from './next-times.ts'

const pollIntervalMs = 10_000
const periodPattern = /^\d{4}-\d\d(?:-\d\d)?$/

export function WhyNot({ schedule }: { readonly schedule: Schedule }): ComponentChildren {
  const { namespace = '', scheduleId = '', lastNominalTime } = schedule
  const [example] = useState(editableTime(lastNominalTime ?? Date.now()))
  const [asked, setAsked] = useState<string>()
  const period = periodPattern.exec(asked?.trim() ?? '')?.[0]
  // Read it once, because a time such as "2h ago" would move with each poll.
  const read = useMemo(() => {
    const moment = readTypedTime(asked ?? '')
    return moment.ok
      ? { time: toInstant(moment.value) }
      : { wrong: `${moment.wrong}; ${moment.howToFix}.` }
  }, [asked])
  const atTime = period === undefined ? read.time : undefined
  const at = period ?? atTime
  const live = useLive(
    `why ${namespace} ${scheduleId} ${asked} ${at}`,
    pollIntervalMs,
    async () => {
      if (asked === undefined) return []
      if (at === undefined) throw new Error(read.wrong)
      return (await explain(namespace, { scheduleId, atTime, period })).explanations ?? []
    },
  )
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    setAsked((event.currentTarget as HTMLFormElement).querySelector('input')?.value)
  }
  const ownZone = zoneName(schedule.spec?.timeZone || 'UTC')
  const answer = loaded(live, (all) =>
    all.map(({ message }) => h('p', null, formatExplanation(message))),
  )
  return card(
    { title: 'Why did a run not happen?', note: zoneName() },
    h(
      'form',
      { class: 'why-not', onSubmit },
      h('input', {
        type: 'text',
        'aria-label': `Expected at, ${zoneName()}`,
        defaultValue: example,
      }),
      h('button', null, 'Explain'),
    ),
    h(
      'p',
      { class: 'note' },
      `Or give a day, or a month such as ${example.slice(0, 7)}, in the schedule's zone: ${ownZone}.`,
    ),
    atTime && h('p', { class: 'note' }, `${dateTime(atTime)} ${zoneName()}:`),
    h('div', { 'aria-live': 'polite' }, asked !== undefined && answer),
    at && commandLine(schedctl('schedule explain', [scheduleId], { namespace, at })),
  )
}
