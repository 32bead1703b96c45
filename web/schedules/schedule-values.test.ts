// If this breaks, the schedule form changes what its user did not touch, or sends something other
// than what was typed.

import assert from 'node:assert/strict'
import test from 'node:test'
import fc from 'fast-check'
import { changeOf, specOf, uncopiedOf, updateCommand, valuesOf } from './schedule-values.ts'
import { durationText, type Schedule } from './setting-parts.ts'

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
const values = valuesOf(stored)

test('times are shown as they can be typed', () => {
  assert.equal(values['times'], '0 2 * * *; every 1h30m,anchor=start,phase=10s')
  assert.deepEqual(specOf(values)?.intervals, [{ ...stored.spec?.intervals?.[0], every: '1h30m' }])
  assert.equal(durationText('86400.250s'), '1d250ms')
})

test('only what was changed is sent, and what has no field is kept', () => {
  assert.equal(changeOf(stored, values).updateMask, '')
  const changed = { ...values, url: 'https://example.com/b', jitter: '' }
  const { schedule, updateMask } = changeOf(stored, changed)
  assert.equal(updateMask, 'taskTemplate.target,jitter')
  assert.equal(schedule.taskTemplate?.target?.webhook?.templatePayload, true)
  assert.equal(
    updateCommand(stored, changed),
    'schedctl schedule update report --namespace shop --url https://example.com/b ' +
      '--method POST --template-payload --clear jitter',
  )
})

test('editing one callback keeps the others, and its own count', () => {
  const webhook = (name: string) => ({ webhook: { url: `https://example.com/${name}` } })
  const failing = ['CALLBACK_EVENT_CONSECUTIVE_FAILURES' as const]
  const worker = { events: failing, consecutiveFailures: 9, target: { worker: {} } }
  const chat = { events: failing, consecutiveFailures: 3, target: webhook('chat') }
  const pager = { events: failing, consecutiveFailures: 10, target: webhook('pager') }
  const before = { ...stored, callbacks: [worker, chat, pager] }
  const changed = { ...valuesOf(before), 'on-failures': 'https://example.com/room' }
  assert.deepEqual(changeOf(before, changed).schedule.callbacks, [
    { ...chat, consecutiveFailures: '3', target: webhook('room') },
    worker,
    pager,
  ])
  assert.match(updateCommand(before, changed), /room.*pager.* \| schedctl apply --file - /)
  assert.match(updateCommand({ ...stored, callbacks: [chat] }, changed), /--on-failures /)
})

test('a copy names what it leaves out, and never has a garbled payload', () => {
  const binary = { ...stored, taskTemplate: { ...stored.taskTemplate, payload: btoa('\x08\xff') } }
  assert.deepEqual(uncopiedOf(binary), ['its binary payload'])
  assert.equal(changeOf({}, valuesOf(binary)).schedule.taskTemplate?.payload, undefined)
  assert.deepEqual(uncopiedOf({ spec: { cron: ['@daily'] } }), [])
})

test('any text is either sent or refused at its own field', () => {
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
  const name = fc.constantFrom(...Object.keys(values))
  const property = fc.property(
    name,
    text,
    fc.constantFrom('webhook', 'message'),
    (field, typed, kind) => {
      try {
        changeOf(stored, { ...values, kind, message: 'a:nats:b', [field]: typed })
      } catch (error) {
        assert.equal((error as { field?: string }).field, field)
      }
    },
  )
  fc.assert(property, { seed: 49, numRuns: 1_000 })
})
