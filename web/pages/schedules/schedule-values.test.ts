// Tests the conversion between schedules and form values. A failure means that the schedule form
// changes what its user did not touch, or sends something other than what was typed.

import assert from 'node:assert/strict'
import test from 'node:test'
import * as fc from '#fast-check'
import type { Schedule } from '#web/messages'
import { durationText } from '#web/resources/setting'
import { countRunsLeft } from './run-figures.ts'
import {
  buildScheduleChange,
  buildSpec,
  listEditFields,
  listUncopiedScheduleParts,
  updateCommand,
  scheduleToFormValues,
} from './schedule-values.ts'

const stored: Schedule = {
  namespace: 'shop',
  scheduleId: 'report',
  spec: {
    cron: ['0 2 * * *'],
    intervals: [{ every: '5400s', anchor: 'INTERVAL_ANCHOR_START', phase: '10s' }],
    timeZone: 'Europe/Zurich',
  },
  jitter: { max: '90s', mode: 'JITTER_MODE_RANDOM' },
  taskTemplate: { target: { webhook: { url: 'https://example.com/a', templatePayload: true } } },
}
const values = scheduleToFormValues(stored)

test('times are shown as they can be typed', () => {
  assert.equal(values['times'], '0 2 * * *; every 1h30m,anchor=start,phase=10s')
  assert.deepEqual(buildSpec(values)?.intervals, [
    { ...stored.spec?.intervals?.[0], every: '1h30m' },
  ])
  assert.equal(durationText('86400.250s'), '1d250ms')
})

const target = 'taskTemplate.target'

/** The mask, the template that is sent, and the options of the command. */
function edit(before: Schedule, typed: Readonly<Record<string, string>>): unknown[] {
  const changed = { ...scheduleToFormValues(before), ...typed }
  const { schedule, updateMask } = buildScheduleChange(before, changed)
  const options = updateCommand(before, changed).split(' --namespace shop ')[1]
  return [updateMask, schedule.taskTemplate, options]
}

test('only what was changed is sent, and the rest is kept', () => {
  assert.equal(buildScheduleChange(stored, values).updateMask, '')
  const url = 'https://example.com/b'
  assert.deepEqual(edit(stored, { [`${target}.webhook.url`]: url, 'jitter.max': '' }), [
    `${target}.webhook.url,jitter`,
    { target: { webhook: { url } } },
    `--url ${url} --clear jitter`,
  ])
})

test('a new catch-up mode is sent with the bounds that the form shows', () => {
  const catchup = { mode: 'CATCHUP_MODE_ONCE', window: '86400s', maxCatchupRuns: 100 } as const
  const before = { ...stored, catchup }
  const typed = { ...scheduleToFormValues(before), 'catchup.mode': 'all' }
  assert.deepEqual(buildScheduleChange(before, typed), {
    schedule: { catchup: { mode: 'CATCHUP_MODE_ALL', window: '1d', maxCatchupRuns: 100 } },
    updateMask: 'catchup.mode,catchup.window,catchup.maxCatchupRuns',
  })
  assert.match(
    updateCommand(before, typed),
    / --catchup all --catchup-window 1d --catchup-max 100$/,
  )
})

test('a target is replaced only by one of another kind, and keeps its headers', () => {
  assert.deepEqual(edit(stored, { [target]: 'worker' }), [
    target,
    { target: { worker: {} } },
    '--worker',
  ])
  const queue = { connection: 'c', kafka: { topic: 't', key: 'k' }, headers: { a: '1' } }
  const before = { ...stored, taskTemplate: { target: { queue } } }
  assert.deepEqual(edit(before, { [`${target}.queue.headers`]: 'b=2:3' }), [
    `${target}.queue.headers`,
    { target: { queue: { headers: { b: '2:3' } } } },
    '--header b=2:3 --header a:',
  ])
  assert.deepEqual(edit(before, { [`${target}.queue`]: 'c:nats:s' }), [
    `${target}.queue`,
    { target: { queue: { connection: 'c', nats: { subject: 's' }, headers: { a: '1' } } } },
    '--message c:nats:s --header a=1',
  ])
})

test('emptying the age of the retention keeps its count, also in the command', () => {
  const before = { ...stored, retention: { maxAge: '60s', maxCount: '5' } }
  const command = updateCommand(before, { ...scheduleToFormValues(before), 'retention.maxAge': '' })
  assert.match(command, /"retention":\{"maxAge":null,"maxCount":"5"\}.* \| schedctl apply/)
})

test('editing one callback keeps the others, and its own count', () => {
  const webhook = (name: string) => ({ webhook: { url: `https://example.com/${name}` } })
  const failing = ['CALLBACK_EVENT_CONSECUTIVE_FAILURES' as const]
  const worker = { events: failing, consecutiveFailures: 9, target: { worker: {} } }
  const chat = { events: failing, consecutiveFailures: 3, target: webhook('chat') }
  const pager = { events: failing, consecutiveFailures: 10, target: webhook('pager') }
  const before = { ...stored, callbacks: [worker, chat, pager] }
  const changed = { ...scheduleToFormValues(before), 'on-failures': 'https://example.com/room' }
  assert.deepEqual(buildScheduleChange(before, changed).schedule.callbacks, [
    { ...chat, consecutiveFailures: '3', target: webhook('room') },
    worker,
    pager,
  ])
  assert.match(updateCommand(before, changed), /room.*pager.* \| schedctl apply --file - /)
  assert.match(updateCommand({ ...stored, callbacks: [chat] }, changed), /--on-failures /)
})

test('a copy names what it leaves out, and never has a garbled payload', () => {
  const binary = { ...stored, taskTemplate: { ...stored.taskTemplate, payload: btoa('\x08\xff') } }
  assert.deepEqual(listUncopiedScheduleParts(binary), ['its binary payload'])
  assert.equal(
    buildScheduleChange({}, scheduleToFormValues(binary)).schedule.taskTemplate?.payload,
    undefined,
  )
  assert.deepEqual(listUncopiedScheduleParts({ spec: { cron: ['@daily'] } }), [])
})

test('any text is either sent or refused at its own field', async () => {
  const pieces = [
    'every ',
    '1h',
    ',',
    '=',
    ';',
    ':',
    '\n',
    'anchor',
    'kafka',
    '__proto__',
    'é',
    ' ',
  ]
  const text = fc.array(fc.constantFrom(...pieces)).map((some) => some.join(''))
  const name = fc.constantFrom(...Object.keys(values).filter((one) => one !== target))
  const property = fc.property(name, text, fc.constantFrom('', 'queue'), (field, typed, kind) => {
    try {
      buildScheduleChange(stored, {
        ...values,
        [target]: kind,
        [`${target}.queue`]: 'a:nats:b',
        [field]: typed,
      })
    } catch (error) {
      assert.equal((error as { field?: string }).field, field)
    }
  })
  await fc.assert(property, { numRuns: 1_000 })
})

test('a date is sent and shown as a date, and its command replaces the excluded days', () => {
  const spec = { cron: ['0 2 * * *'], endDate: '2029-03-10', excludeDates: ['2029-03-08'] }
  const before = { ...stored, spec }
  const shown = scheduleToFormValues(before)
  assert.deepEqual(
    [shown['spec.endTime'], shown['spec.excludeTimes']],
    ['2029-03-10', '2029-03-08'],
  )
  const typed = { 'spec.endTime': '2029-03-11', 'spec.excludeTimes': '2029-03-09' }
  assert.deepEqual(buildScheduleChange(before, { ...shown, ...typed }), {
    schedule: { spec: { excludeTimes: ['2029-03-09'], endTime: '2029-03-11' } },
    updateMask: 'spec.excludeTimes,spec.excludeDates,spec.endTime,spec.endDate',
  })
  const command = '--exclude-time 2029-03-09 --end 2029-03-11'
  assert.equal(edit(before, typed)[2], command)
})

test('a timing that stays is in sight while the form is edited, and in its command', () => {
  const before = { ...stored, spec: { rrules: ['FREQ=DAILY'] } }
  assert.equal(listEditFields(before).find(({ name }) => name === 'spec.rrules')?.section, '')
  const [mask, , options] = edit(before, { times: '@hourly' })
  assert.deepEqual([mask, options], ['spec.cron', '--cron @hourly --rrule FREQ=DAILY'])
})

test('the preview ends at the typed maximum, less the runs that have been made', () => {
  const stored = { maxRuns: '5', remainingRuns: '2' }
  const left = ['', '-5', '2', '4', '5'].map((typed) => countRunsLeft(typed, stored))
  assert.deepEqual(left, [undefined, undefined, 0, 1, 2])
  assert.equal(countRunsLeft('3'), 3)
})
