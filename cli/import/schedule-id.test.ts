// Tests the ids of imported schedules. A failure means that a viewer can read a secret in an id, or
// that a second import doubles a schedule.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isNamedAfterValue } from './crontab-lines.ts'
import { toValidId } from './draft.ts'
import { createIdCounter, toScheduleId } from './schedule-id.ts'

test('IMPORT-3: an id ends before the values of its name', () => {
  for (const [name, stem] of [
    ['shop.api.cron?secret=hunter2', 'shop.api.cron'],
    ['shop.api.cron?hunter2', 'shop.api.cron'],
    ['poll https://ann:hunter2@example.com/feed', 'poll-https:'],
    ["celery.shop.sync('hunter2')", 'celery.shop.sync'],
    ['celery.shop.sync(b"hunter2")', 'celery.shop.sync'],
    ['sync token=hunter2', 'sync-token'],
  ] as const) {
    assert.equal(toScheduleId(name).slice(0, -10), `${stem}~`)
  }
  for (const name of ['report', 'daily report (EU)', 'ready?', 'sync()']) {
    assert.equal(toScheduleId(name), toValidId(name))
  }
})

test('ids tell entries apart, and stay when a secret is rotated', () => {
  assert.notEqual(toScheduleId('a?job=1&token=x'), toScheduleId('a?job=2&token=x'))
  assert.equal(toScheduleId('a?job=1&token=x'), toScheduleId('a?job=1&token=y'))
  const call = (key: string) => toScheduleId(`a('${key}')`, `{"api_key": "${key}"}`)
  assert.equal(call('x'), call('y'))
  const nextId = createIdCounter()
  const ids = ['a?token=x', 'a', 'a?token=y', 'a'].map((name) => nextId(name))
  assert.deepEqual(ids.slice(1), ['a', `${ids[0]}-2`, 'a-2'])
})

test('IMPORT-3: a line of a crontab is not named after a part of a quoted value', () => {
  assert.equal(isNamedAfterValue('export DSN="db;hunter2;5432"; backup'), true)
  assert.equal(isNamedAfterValue('export A=1; backup "x;y;z"'), false)
})
