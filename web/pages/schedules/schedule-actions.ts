// The buttons that run, pause, resume, backfill and delete a schedule.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { fieldAt } from '#proto/fields'
import { assertSucceeded, type Outcome } from '#web/api/actions'
import { get, invoke, path, post, remove } from '#web/api/api'
import { Action, loaded } from '#web/controls/controls'
import { assignErrorsToFields } from '#web/controls/form-fields'
import { type Field, FormButton, type Values } from '#web/controls/form'
import { skipText } from '#web/text/format'
import { useDebounced, useLive } from '#web/api/live'
import { schedulePath } from '#web/api/schedule-path'
import type { Schedule } from '#web/messages'
import { describeTime, parseTimeField, timeField } from '#web/controls/time-field'
import { enumName, listEnumLabels } from '#web/resources/field-codecs'
import { schedctl } from '#web/text/schedctl'
import { sendPause } from '#web/api/second-pause'
import { plural } from '#web/text/wording'
import { editableTime } from '#web/text/zone'
import { describeEnd, formatNotes, type Operation } from '../operations/operation-words.ts'

export interface Subject {
  readonly schedule: Schedule
  readonly after: () => Promise<void>
}

const buildScheduleCommand = (
  verb: string,
  { namespace, scheduleId = '' }: Schedule,
  options = {},
): string => schedctl(`schedule ${verb}`, [scheduleId], { namespace, ...options })

export function runNow({ schedule, after }: Subject): ComponentChildren {
  const act = async (requestId: string): Promise<string> => {
    const at = `${schedulePath(schedule)}:trigger`
    const { task = {} } = await post<'TriggerScheduleResponse'>(at, { requestId })
    if (task.state === 'TASK_STATE_SKIPPED')
      throw new Error(`${schedule.scheduleId} skipped the run: ${skipText(task.skipReason)}.`)
    // The run may have to wait, for a pause or a limit, so the notice does not say that it started.
    const queueId = task.queue || 'default'
    const queueAt = path`/v1/namespaces/${schedule.namespace ?? ''}/queues/${queueId}`
    const found = await get<'GetQueueResponse'>(queueAt).catch(() => undefined)
    const isPaused = found?.queue?.state === 'QUEUE_STATE_PAUSED'
    return `Extra run created.${isPaused ? ` It waits until queue ${queueId} is resumed.` : ''}`
  }
  return h(Action, {
    label: 'Run now',
    after,
    act,
    command: buildScheduleCommand('trigger', schedule),
  })
}

export function pauseOrResume({ schedule, after }: Subject): ComponentChildren {
  if (schedule.state === 'SCHEDULE_STATE_COMPLETED') return null
  const [label, verb] = schedule.pause === undefined ? ['Pause', 'pause'] : ['Resume', 'resume']
  const act = invoke(`${schedulePath(schedule)}:${verb}`, `Schedule ${verb}d.`)
  return h(Action, { label, after, act, command: buildScheduleCommand(verb, schedule) })
}

export function pauseUntil({ schedule, after }: Subject): ComponentChildren {
  const end: Field = { ...timeField, name: 'until', label: 'Resume at', hint: 'by hand' }
  const requestOf = ({ reason, until = '' }: Values) => ({
    reason,
    until: until.trim() === '' ? undefined : parseTimeField(until, end),
  })
  const send = async (values: Values, requestId: string): Promise<string> => {
    const pause = { ...requestOf(values), requestId }
    const notice = await sendPause(schedulePath(schedule), pause, 'Schedule paused.')
    await after()
    return notice
  }
  const form = {
    title: `Pause schedule ${schedule.scheduleId}`,
    button: 'Pause',
    send,
    intro: 'Runs that fall into the pause are skipped.',
    fields: [{ name: 'reason', label: 'Reason' }, end],
    command: (values: Values) => buildScheduleCommand('pause', schedule, requestOf(values)),
  }
  return h(FormButton, { label: 'Pause until …', form })
}

const from: Field = {
  name: 'from',
  label: 'From',
  api: 'startTime',
  isRequired: true,
  isHalf: true,
}
const until: Field = {
  name: 'until',
  label: 'Until',
  api: 'endTime',
  isRequired: true,
  isHalf: true,
}
const overlap = fieldAt('Schedule', 'overlapPolicy')
const backfillFields: readonly Field[] = [
  from,
  until,
  {
    name: 'overlap',
    label: 'If the last run is not over',
    api: 'overlapPolicy',
    choices: listEnumLabels(overlap),
  },
  { name: 'rate', label: 'Runs a second', api: 'maxPerSecond', hint: '10' },
  {
    name: 'force',
    label: 'Also run times without a record',
    type: 'checkbox',
    help: 'They may have run before, so this can repeat work.',
    offeredAfter: (refusal) => refusal?.reason === 'BACKFILL_REFUSED',
  },
]

function backfillRequest(values: Values, timeZone: string | undefined) {
  return {
    startTime: parseTimeField(values['from'] ?? '', from, timeZone || 'UTC'),
    endTime: parseTimeField(values['until'] ?? '', until, timeZone || 'UTC'),
    overlapPolicy: enumName(overlap, values['overlap'] ?? ''),
    maxPerSecond: values['rate']?.trim() || undefined,
    force: values['force'] === 'true' || undefined,
  }
}

export function backfill({ schedule, after }: Subject): ComponentChildren {
  const at = `${schedulePath(schedule)}:backfill`
  const timeZone = schedule.spec?.timeZone
  const describe = (text: string): string => describeTime(text, timeZone || 'UTC')
  const nowMs = Date.now()
  const form = {
    title: `Backfill schedule ${schedule.scheduleId}`,
    button: 'Backfill',
    intro:
      'Runs the missed times of a period in the past. Those that have run do not run again. ' +
      "A date alone is the start of that day in the schedule's zone.",
    fields: backfillFields.map((one) =>
      one === from || one === until ? { ...one, describe } : one,
    ),
    // This is the API's default, which skips none of the runs.
    initial: {
      from: editableTime(nowMs - 86_400_000),
      until: editableTime(nowMs - 60_000),
      overlap: schedule.overlapPolicy === 'OVERLAP_POLICY_ALLOW_ALL' ? 'allow-all' : 'buffer-all',
    },
    preview: (values: Values) => h(BackfillCount, { at, values, timeZone }),
    send: async (values: Values, requestId: string): Promise<Outcome> => {
      const request = backfillRequest(values, timeZone)
      // The operation itself could refuse a long period after the form has closed.
      const dry = await runDry(at, request)
      if (dry.endTime && !dry.totalCount) throw new Error(describeDryRun(dry))
      const { operation } = await post<'BackfillScheduleResponse'>(at, { ...request, requestId })
      await after()
      return { operations: [operation], done: describeEnd({ noun: 'run', done: 'backfilled' }) }
    },
    command: (values: Values): string => {
      const { startTime, endTime, force } = backfillRequest(values, timeZone)
      const { overlap, rate } = values
      return buildScheduleCommand('backfill', schedule, {
        from: startTime,
        until: endTime,
        overlap,
        rate,
        force,
      })
    },
  }
  return h(FormButton, { label: 'Backfill …', form })
}

async function runDry(at: string, request: object): Promise<Operation> {
  const { operation = {} } = await post<'BackfillScheduleResponse'>(at, {
    ...request,
    dryRun: true,
  })
  assertSucceeded(operation)
  return operation
}

function describeDryRun(operation: Operation): string {
  const { endTime, totalCount } = operation
  if (!endTime) return 'The period has too many times to count them here.'
  const amount = totalCount ? `${plural(totalCount, 'time')} would run.` : 'Nothing is left to run.'
  return [amount, ...formatNotes(operation)].join(' ')
}

function BackfillCount(props: {
  readonly at: string
  readonly values: Values
  readonly timeZone: string | undefined
}): ComponentChildren {
  const values = useDebounced(props.values, 600)
  // The key is new each time the form opens, because a backfill changes the answer.
  const [opening] = useState(Date.now)
  const live = useLive(JSON.stringify([props.at, values, opening]), 600_000, async () => {
    try {
      return describeDryRun(await runDry(props.at, backfillRequest(values, props.timeZone)))
    } catch (error) {
      return Object.values(assignErrorsToFields(error, backfillFields)).join('\n')
    }
  })
  const text = loaded(live, (found) => h('p', { class: 'meaning' }, found))
  return h('div', { class: 'preview', 'aria-live': 'polite' }, text)
}

/** Reads the schedules afresh, and says what their deletion does to their runs. */
export async function describeDeletion(name: string, all: readonly Schedule[]): Promise<string> {
  let [running, buffered] = [0, 0]
  const add = async (schedule: Schedule): Promise<void> => {
    const { stats } = (await get<'GetScheduleResponse'>(schedulePath(schedule))).schedule ?? {}
    running += stats?.runningCount ?? 0
    buffered += stats?.bufferedCount ?? 0
  }
  await Promise.all(all.map(add))
  return [
    `${name} will create no more runs.`,
    buffered > 0 ? ` ${plural(buffered, 'buffered run')} will be dropped.` : '',
    running > 0 ? ` ${plural(running, 'run')} not yet over will go on.` : '',
  ].join('')
}

export function deleteScheduleButton({ schedule }: Subject, gone: () => void): ComponentChildren {
  const at = schedulePath(schedule)
  return h(Action, {
    label: 'Delete',
    name: 'Delete schedule',
    isDangerous: true,
    question: () => describeDeletion(schedule.scheduleId ?? '', [schedule]),
    command: buildScheduleCommand('delete', schedule),
    act: async (requestId) => {
      await remove(at, { requestId })
      gone()
      return 'Schedule deleted.'
    },
  })
}
