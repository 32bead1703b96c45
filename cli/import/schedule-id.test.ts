// Tests the ids of imported schedules. A failure means that a viewer can read a secret in an id, or
// that a second import doubles a schedule.
// Run: slow

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setUpSchedctl } from '../testing/schedctl-process.ts'
import { isNamedAfterValue } from './crontab-lines.ts'
import { toValidId } from './draft.ts'
import { createIdCounter, toScheduleId } from './schedule-id.ts'

const { home, node, run } = setUpSchedctl()

test('IMPORT-3: an id ends before the values of its name, as the former id began', () => {
  for (const [name, stem] of [
    ['shop.api.cron?secret=hunter2', 'shop.api.cron'],
    ['shop.api.cron?hunter2', 'shop.api.cron'],
    ['poll https://ann:hunter2@example.com/feed', 'poll-https:'],
    ["celery.shop.sync('hunter2')", 'celery.shop.sync'],
    ['celery.shop.sync(b"hunter2")', 'celery.shop.sync'],
    ['sync token=hunter2', 'sync-token'],
  ] as const) {
    assert.equal(toScheduleId(name).slice(0, -10), `${stem}~`)
    assert.ok(toValidId(name).startsWith(`${stem}-`))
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

test('apply does not create a second schedule next to one with the former id', async () => {
  const [vercel, file] = [join(home, 'vercel.json'), join(home, 'schedules.yaml')]
  const path = '/api/cron?secret=hunter2'
  writeFileSync(vercel, JSON.stringify({ crons: [{ path, schedule: '0 8 * * *' }] }))
  const { stdout } = await run(['import', 'vercel', vercel, '--url', 'https://shop.example'])
  writeFileSync(file, stdout)
  const [, id] = /scheduleId: (shop\.example\.api\.cron~\w+)\n/.exec(stdout) ?? assert.fail(stdout)
  const formerId = toValidId('shop.example.api.cron?secret=hunter2')
  const target = { webhook: { url: `https://shop.example${path}` } }
  const apply = async (stored: readonly string[], deleted: readonly string[]) => {
    const kind = 'RESOURCE_KIND_SCHEDULE'
    const deletions = deleted.map((one) => ({
      kind,
      resourceId: one,
      action: 'CHANGE_ACTION_DELETE',
    }))
    const changes = [{ kind, resourceId: id, action: 'CHANGE_ACTION_CREATE' }, ...deletions]
    const schedules = stored.map((scheduleId) => ({ scheduleId, taskTemplate: { target } }))
    node.calls.length = 0
    node.answers = { ApplyResources: { changes }, ListSchedules: { schedules } }
    const { stderr } = await run(['apply', '-f', file])
    return { stderr, isApplied: node.calls.some(({ request }) => request['dryRun'] === false) }
  }
  const refused = await apply([formerId], [])
  assert.equal(refused.isApplied, false)
  assert.match(refused.stderr, /was imported before.*delete the old one/s)
  assert.doesNotMatch(refused.stderr, /hunter2/)
  const pruned = await apply([formerId], [formerId])
  assert.equal(pruned.isApplied, true)
  assert.match(pruned.stderr, /resume the new one/)
  assert.equal((await apply([], [])).isApplied, true)
})
