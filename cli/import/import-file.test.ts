// Tests the importers for other schedulers' files. A failure means that an imported job runs at
// different times or behaves differently, without a warning.
// Run: slow

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import * as fc from '#fast-check'
import { fromJson } from '#proto'
import { compileCache } from '../testing/compile-cache.ts'
import type { Json } from '../output/output.ts'
import { readResources } from '../resource-files/resource-files.ts'
import { readCrontab } from './crontab-lines.ts'
import { Refusal } from './draft.ts'
import { type GivenOptions, importText, type SourceName } from './import-file.ts'
import { quartzTable, sampleOptions, samples } from './testing/samples.ts'

const nowMs = Date.UTC(2027, 0, 1)
const sources = Object.keys(samples) as SourceName[]

function imported(source: SourceName, given: GivenOptions = {}, file = samples[source]) {
  const { text, entries } = importText(source, file, { ...sampleOptions, ...given }, nowMs)
  const resources = (parse(text) as { resources: Json[] | null }).resources ?? []
  for (const resource of resources) fromJson('Resource', resource as never, { refuseWords: true })
  const schedules = resources.flatMap(({ schedule }) => (schedule ? [schedule as Json] : []))
  const refused = entries.flatMap((one) =>
    one.type === 'refused' ? [`${one.origin}: ${one.reason}`] : [],
  )
  assert.equal(schedules.length + refused.length, entries.length)
  return { text, resources, schedules, refused: refused.join('\n') }
}

const importedOne = (source: SourceName, entry: Json, given: GivenOptions = { toWorkers: true }) =>
  imported(source, given, JSON.stringify(entry))

const has = assert.partialDeepStrictEqual

test('IMPORT-1: a crontab keeps its zones and policies, and names what it cannot keep', () => {
  const { text, schedules, refused } = imported('crontab', { timeZone: 'Europe/Berlin' })
  has(schedules[0], {
    spec: { cron: ['30 2 * * MON-FRI'], timeZone: 'Europe/Berlin' },
    overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    catchup: { mode: 'CATCHUP_MODE_SKIP' },
    taskTemplate: { retryPolicy: { maxAttempts: 1 }, startDeadline: '60s' },
  })
  has(schedules[1], { spec: { cron: ['*/15 * * * *'], timeZone: 'Asia/Tokyo' } })
  assert.match(text, /next: Fri 2027-01-01 02:30, Mon 2027-01-04 02:30, Tue/)
  assert.match(text, /scheduleId: crontab\.backup\.sh-\w{10}\n/)
  for (const note of [/MAILTO/, /"%" ends the command/, /month OR the day/])
    assert.match(text, note)
  assert.match(refused, /^line 5: @reboot[^\n]*$/)
})

test('a crontab is read as cron reads it', () => {
  const [backup, , , mail] = readCrontab(samples.crontab)
  has(backup, { command: 'cd /srv && ./backup.sh --password=hunter2 > /tmp/$(date +%F)' })
  has(backup, { environment: new Map([['PASSWORD', 'hunter2']]) })
  has(mail, { command: 'mail ops', input: 'Hello,\nit is time\n' })
  has(readCrontab('@daily\twww-data run a=b', { isSystem: true })[0], {
    user: 'www-data',
    command: 'run a=b',
  })
  has(readCrontab('@daily backup run\n@daily root run')[0], { type: 'fault' })
  for (const line of [
    '0 0 0 * * MON run',
    '0 0 * * * root run',
    '0 0 0 * * * run',
    '0 0 * * *',
    'run it',
  ]) {
    has(readCrontab(line)[0], { type: 'fault' })
  }
})

test('a column of users is never run as a command in silence, and a guess can be overruled', () => {
  const dump = '30 2 * * * shopdb /usr/local/bin/dump'
  const headed = imported('crontab', {}, `# m h dom mon dow user command\n${dump}`)
  assert.match(headed.text, /seem to name a user\n.*add --system, or --no-system/)
  assert.match(imported('crontab', {}, dump).text, /"shopdb" is run as a program.*--system/)
  for (const line of ['nginx -s reload', 'daemon -n x run', 'php /srv/cron.php', '/bin/a b']) {
    const { text, schedules } = imported('crontab', {}, `@daily ${line}`)
    assert.equal(schedules.length, 1)
    assert.doesNotMatch(text, /system/)
  }
  const overruled = imported('crontab', { isSystem: false }, '@daily root analysis.C')
  assert.equal(overruled.schedules.length, 1)
  assert.match(overruled.text, /--crontab FILE --no-system/)
})

test("a container's crontab keeps its percent signs; elsewhere unset variables are named", () => {
  const command = 'echo "$(date +%Y) in $BUCKET"'
  has(readCrontab(`@daily ${command}`, { isContainer: true }), [{ command, input: undefined }])
  const { text } = imported('crontab', { isContainer: true }, `@daily ${command}`)
  assert.match(text, /--crontab FILE --container/)
  assert.doesNotMatch(text, /note:/)
  assert.match(imported('crontab', {}, `@daily ${command}`).text, /does not set \$BUCKET\./)
  const set = `AA=1\n@daily BB=2; echo $AA $BB $HOME \${CC:-3} | awk '{print $NF}'`
  assert.doesNotMatch(imported('crontab', {}, set).text, /does not set/)
})

test('an id survives other lines, times and variables; a repeated line runs twice', () => {
  const ids = (file: string) =>
    imported('crontab', {}, file).schedules.map((one) => one['scheduleId'])
  const [id] = ids('0 1 * * * a')
  assert.deepEqual(ids('X=1\n@daily b\n5 5 * * * a\n5 5 * * * a').slice(1), [id, `${String(id)}-2`])
})

test('CronJobs keep their policies', () => {
  const { text, schedules } = imported('kubernetes')
  has(schedules, [
    {
      scheduleId: 'shop.report',
      labels: { 'was-disabled': 'yes' },
      spec: { timeZone: 'Europe/Berlin', dstGapPolicy: 'DST_GAP_POLICY_SKIP' },
      overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE',
      catchup: { window: '200s' },
    },
    {
      scheduleId: 'default.sweep',
      spec: { cron: ['0 * * * *'] },
      overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
    },
  ])
  assert.match(text, /UTC is assumed/)
})

const cronJobOf = (spec: string): string => `kind: CronJob\nmetadata: {name: a}\nspec:\n${spec}\n`

test('manifests are read as kubectl reads them', () => {
  const service = 'kind: Service\nmetadata:\n  a: 1\n  a: !Ref [2\n---\n'
  const daily = '  schedule: 0 6 * * *\n'
  for (const rest of [
    '  containers:\n    - args: ["a",\n      "b",\n"c"]\n      image: d',
    '  text: "one\n  two\n\nthree"\n  other: {a: 1,\n  b: 2}',
  ]) {
    const { schedules } = imported('kubernetes', {}, `${service}${cronJobOf(`${rest}\n${daily}`)}`)
    has(schedules, [{ spec: { cron: ['0 6 * * *'] } }])
  }
  const twice = imported('kubernetes', {}, service + cronJobOf(`  schedule: 0 5 * * *\n${daily}`))
  has(twice.schedules, [{ spec: { cron: ['0 6 * * *'] } }])
  assert.match(twice.text, /Line 10 repeats the key "schedule"/)
  assert.throws(() => imported('kubernetes', {}, cronJobOf(`  args: [a\n${daily}`)), /line 5/)
})

test('a schedule that never runs is not advised to run', () => {
  const { text } = imported('kubernetes', {}, cronJobOf('  schedule: 0 0 31 2 *'))
  assert.match(text, /why: it never runs.*\n.*try: leave it out/)
})

test('a format without an importer is named', () => {
  const files = {
    SAM: 'Resources:\n  A:\n    Type: AWS::Serverless::Function\n    Role: !GetAtt R.Arn\n',
    CloudFormation: '{"Resources": {"A": {"Type": "AWS::Events::Rule"}}}',
    'serverless.yml': 'service: a\nfunctions:\n  b: {}\n',
    Terraform: 'resource "aws_scheduler_schedule" "a" {\n}\n',
    'App Engine': 'cron:\n- url: /a\n  schedule: every 2 hours\n',
  }
  for (const [name, file] of Object.entries(files)) {
    assert.throws(() => imported('eventbridge', {}, file), new RegExp(`${name}.*has no importer`))
  }
})

test('what console.log has left out does not become a payload', () => {
  const printed = (data: string) =>
    imported('bullmq', {}, `[ { key: 'k', every: 5000, template: { data: ${data} } } ]`)
  for (const data of ['[Object]', '{ a: undefined }', '[ 1, ... 20 more items ]']) {
    assert.throws(() => printed(data), { nearest: /JSON\.stringify/ })
  }
  has(printed("'[Object]'").schedules, [{ taskTemplate: { payloadText: '"[Object]"' } }])
})

test("a long integer in a job's data keeps its digits", () => {
  const data = '{"account":1234567890123456789}'
  const { schedules } = imported(
    'bullmq',
    {},
    `[{"key":"k","every":5000,"template":{"data":${data}}}]`,
  )
  has(schedules, [{ taskTemplate: { payloadText: data } }])
})

test('the zones of Java and Windows are translated, with a note', () => {
  const zones = {
    BST: 'Asia/Dhaka',
    PST: 'America/Los_Angeles',
    'GMT+05:30': 'Asia/Kolkata',
    'W. Europe Standard Time': 'Europe/Berlin',
    'GMT Standard Time': 'Europe/London',
    'Central Standard Time (Mexico)': 'America/Mexico_City',
    'UTC+12': 'Etc/GMT-12',
  }
  const inZone = (time_zone_id: string) => {
    const trigger = { trigger_name: 't', job_name: 'j', trigger_type: 'CRON' }
    return importedOne('quartz', { ...trigger, cron_expression: '0 0 2 * * ?', time_zone_id })
  }
  for (const [name, timeZone] of Object.entries(zones)) {
    const { schedules, text } = inZone(name)
    has(schedules, [{ spec: { timeZone } }])
    assert.ok(text.includes(` became ${timeZone}`), name)
  }
  for (const timeZone of ['GMT', 'Singapore'])
    has(inZone(timeZone).schedules, [{ spec: { timeZone } }])
  assert.match(inZone('GMT+01:17').refused, /no IANA zone has the offset/)
})

test('EventBridge keeps weekdays, dates, windows and retries; other services need a choice', () => {
  const { schedules, refused } = imported('eventbridge')
  const queueUrl = 'https://sqs.eu-west-1.amazonaws.com/123456789012/jobs.fifo'
  has(schedules, [
    {
      spec: { cron: ['0 8 * * MON-FRI'], endTime: '2089-12-31T23:00:00.000Z' },
      jitter: { max: '900s', mode: 'JITTER_MODE_RANDOM' },
      taskTemplate: {
        target: { queue: { sqs: { queueUrl, messageGroupId: 'g' } } },
        payloadText: '{"n": 1}',
        retryPolicy: { maxAttempts: 4, maxAge: '3600s' },
      },
    },
    { spec: { intervals: [{ every: '86400s', phase: '80000s' }], timeZone: 'UTC' } },
  ])
  assert.match(refused, /once: .*lambda.*\nuploads: it reacts to events/)
  const misspelt = samples.eventbridge.replace('FLEXIBLE', 'flexible')
  assert.match(imported('eventbridge', {}, misspelt).refused, /FlexibleTimeWindow.Mode/)
  const once = imported('eventbridge', { toWorkers: true }).schedules[2]
  has(once, { spec: { times: ['2089-03-01T00:00:00.000Z'] } })
})

test('EventBridge runs once in a repeated hour, also with a step', () => {
  const { text } = importedOne('eventbridge', {
    Name: 'n',
    ScheduleExpression: 'cron(30 */2 31 10 ? 2027)',
    ScheduleExpressionTimezone: 'Europe/Berlin',
  })
  assert.match(text, /next: Sun 2027-10-31 00:30, Sun 2027-10-31 02:30, Sun 2027-10-31 04:30/)
})

test("EventBridge's retries of a call do not silently become retries of the work", () => {
  const to = (Target: Json) =>
    importedOne('eventbridge', { Name: 'n', ScheduleExpression: 'rate(1 hour)', Target })
  const lambda = to({ Arn: 'arn:aws:lambda:eu-west-1:123456789012:function:f' })
  has(lambda.schedules, [
    { taskTemplate: { retryPolicy: { maxAttempts: 3 }, attemptTimeout: '900s' } },
  ])
  const ecs = to({ Arn: 'arn:aws:ecs:eu-west-1:123456789012:cluster/c', EcsParameters: {} })
  has(ecs.schedules, [{ taskTemplate: { attemptTimeout: '86400s' } }])
  assert.match(ecs.text, /not kept: EcsParameters[^]*up to 186 times/)
})

test("a job that calls Google's API needs a worker, and never gets the credential", () => {
  const httpTarget = { uri: 'https://run.googleapis.com/v2/j:run', oauthToken: {}, body: 'e30=' }
  const job = { name: 'n', schedule: '0 0 * * *', httpTarget }
  const { text } = importedOne('cloud-scheduler', job, { credential: 'ours' })
  assert.match(text, /why: .*run\.googleapis\.com.*\n.*try: add --to-workers/)
  has(importedOne('cloud-scheduler', job, { credential: 'ours', toWorkers: true }).schedules, [
    { taskTemplate: { target: { worker: { handler: 'n' } }, payloadText: '{}' } },
  ])
})

test('a request without a body keeps its Content-Type', () => {
  const httpTarget = { uri: 'https://example.com/', headers: { 'Content-Type': 'text/csv' } }
  has(importedOne('cloud-scheduler', { name: 'n', schedule: '0 0 * * *', httpTarget }).schedules, [
    { taskTemplate: { contentType: 'text/csv' } },
  ])
})

test('a job of App Engine keeps its longer deadline', () => {
  const deadlines = [
    [undefined, '600s'],
    ['0s', '600s'],
    ['7200s', '7200s'],
  ]
  for (const [attemptDeadline, attemptTimeout] of deadlines) {
    const job = { name: 'n', schedule: '0 0 * * *', appEngineHttpTarget: {}, attemptDeadline }
    has(importedOne('cloud-scheduler', job).schedules, [{ taskTemplate: { attemptTimeout } }])
  }
})

test('Cloud Scheduler keeps the request but for its secret', () => {
  const { text, schedules, refused } = imported('cloud-scheduler')
  has(schedules[0], {
    spec: { cron: ['0 */6 * * SUN'] },
    taskTemplate: {
      target: { webhook: { method: 'HTTP_METHOD_PUT', headers: { 'X-Team': 'shop' } } },
      payloadText: '{"all":true}',
      retryPolicy: { maxAttempts: 3, minBackoff: '5s' },
      attemptTimeout: '320s',
    },
  })
  assert.match(text, /X-Api-Key is left out.*\n[^]*credential: us-east1\.sync-/)
  assert.match(refused, /run: .*tokens.*\n.*publish: /)
})

test('BullMQ keeps the runs that are left, the backoff and the phase of an interval', () => {
  has(imported('bullmq').schedules, [
    {
      spec: { cron: ['30 0 9 * * MON'], timeZone: 'Europe/Paris' },
      maxRuns: 7,
      taskTemplate: {
        target: { worker: { handler: 'send' } },
        retryPolicy: { maxAttempts: 3, minBackoff: '0.5s', backoffMultiplier: 2, jitter: 0 },
      },
    },
    { spec: { intervals: [{ every: '60s', phase: '20s' }] } },
  ])
})

test('an interval of BullMQ keeps its offset, whether or not "next" includes it', () => {
  for (const next of [nowMs, nowMs + 180_000]) {
    const { text } = importedOne('bullmq', { key: 'k', every: 900_000, offset: 180_000, next })
    assert.match(text, /next: Fri 2027-01-01 00:03, Fri 2027-01-01 00:18/)
  }
})

test('BullMQ gains no run at the startDate of a pattern, nor after its limit', () => {
  const daily = { key: 'k', pattern: '0 0 * * *' }
  const later = importedOne('bullmq', { ...daily, startDate: Date.UTC(2027, 5, 1) })
  assert.match(later.text, /next: Wed 2027-06-02 00:00/)
  const last = (next: number) =>
    importedOne('bullmq', { ...daily, limit: 5, iterationCount: 5, next })
  assert.match(last(Date.UTC(2026, 5, 1)).refused, /no time in the future/)
  has(last(Date.UTC(2027, 0, 2)).schedules, [{ maxRuns: 1 }])
})

test('Quartz keeps weekdays, data, counts and misfire instructions, in XML and tables', () => {
  const { text, schedules } = imported('quartz')
  has(schedules[0], {
    spec: { cron: ['15 10 * * FRIL'], timeZone: 'Etc/GMT-8' },
    catchup: { mode: 'CATCHUP_MODE_SKIP' },
    taskTemplate: { payloadText: '{"to":"R&D"}' },
  })
  has(schedules[1], { spec: { endTime: '2089-01-01T02:10:00.000Z' } })
  assert.match(text, /next: Sat 2089-01-01 00:10, Sat 2089-01-01 01:10, Sat 2089-01-01 02:10/)
  const table = imported('quartz', {}, quartzTable)
  has(table.schedules[0], {
    spec: { cron: ['0 8,20 * * SUN'] },
    overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE',
    catchup: { mode: 'CATCHUP_MODE_ALL' },
  })
  assert.match(table.refused, /workdays: .*calendar "holidays"/)
})

test('Celery needs both day fields, and its arguments keep their digits', () => {
  const { text, resources, schedules, refused } = imported('celery')
  assert.match(text, /next: Mon 2027-01-04 07:30, Mon 2027-04-05 07:30, Mon 2027-07-05 07:30/)
  has(schedules[0]?.['taskTemplate'], {
    queue: 'default',
    target: { worker: { handler: 'shop.tasks.report' } },
    payloadText: '{"account": 9007199254740993}',
    startDeadline: '600s',
    attemptTimeout: '90s',
  })
  has(schedules[1], { spec: { intervals: [{ every: '30s' }] }, labels: { 'was-disabled': 'yes' } })
  assert.equal(resources.length, 2)
  assert.match(text, /not kept: priority\./)
  assert.match(refused, /^dusk: it follows the sun\nlater: "countdown"/)
  assert.throws(
    () => imported('celery', {}, 'from celery import Celery\napp = Celery()'),
    (error: Refusal) => error.nearest.includes('schedctl import celery-script | python - APP'),
  )
})

test("Vercel's paths are called with GET, the secret and the schedule's header", () => {
  const { schedules, refused } = imported('vercel')
  const webhook = {
    url: 'https://shop.example.com/api/digest',
    method: 'HTTP_METHOD_GET',
    headers: { 'x-vercel-cron-schedule': '0 8 * * 1-5' },
    credential: 'vercel-cron',
  }
  has(schedules, [
    {
      spec: { cron: ['0 8 * * MON-FRI'], timeZone: 'UTC' },
      taskTemplate: { target: { webhook }, retryPolicy: { maxAttempts: 1 } },
    },
    { scheduleId: 'shop.example.com.api.digest-2' },
  ])
  assert.match(refused, /^\/api\/both: it has both a day of month and a day of week/)
  assert.throws(() => imported('vercel', { url: 'https://shop.example.com/api' }), /--url/)
})

test('a workflow is dispatched, and what it then sees differently is named', () => {
  const { text, schedules } = imported('github-actions', { ref: 'trunk' })
  const url = 'https://api.github.com/repos/acme/shop/actions/workflows/nightly.yml/dispatches'
  has(schedules, [
    {
      spec: { cron: ['17 3 1 * MON'], timeZone: 'UTC' },
      taskTemplate: { target: { webhook: { url } }, payloadText: '{"ref":"trunk"}' },
    },
    { scheduleId: 'acme.shop.nightly-2', spec: { timeZone: 'America/New_York' } },
  ])
  for (const note of [/defaults: dry/, /name of its event/]) assert.match(text, note)
  assert.equal(text.match(/at most every 5 minutes/g)?.length, 1)
  const changed = (from: string, to: string) =>
    imported('github-actions', {}, samples['github-actions'].replace(from, to))
  assert.doesNotMatch(text, /Add "workflow_dispatch:"/)
  assert.match(changed('workflow_dispatch', 'workflow_call').text, /Add "workflow_dispatch:"/)
  assert.match(changed('default: true', 'required: true').refused, /needs the input "dry"/)
  assert.match(changed('event_name', 'event.schedule').refused, /reads github\.event\.schedule/)
  assert.match(changed('github.event_name', 'context.payload.schedule').refused, /reads github/)
  assert.match(changed('github.event_name', 'context.eventName').text, /name of its event/)
  assert.equal(changed('on:', '# github.event.schedule\non:').refused, '')
})

test('IMPORT-2: a later import gives the same resources, all paused and without secrets', () => {
  for (const source of sources) {
    const { text, resources, schedules } = imported(source)
    const later = importText(source, samples[source], sampleOptions, nowMs + 1e10).text
    assert.deepEqual(parse(later), { resources })
    assert.ok(schedules.every((schedule) => schedule['initialPauseReason']))
    assert.doesNotMatch(text, /hunter2/)
  }
})

test('-o json prints the same resources for "apply", with the notes and refusals', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'schedd-import-'))
  t.after(() => rmSync(home, { recursive: true }))
  const main = join(import.meta.dirname, '../main.ts')
  const { stdout, status } = spawnSync(
    process.execPath,
    [main, 'import', 'eventbridge', '-', '-o', 'json'],
    {
      input: samples.eventbridge,
      encoding: 'utf8',
      env: { ...compileCache, XDG_CONFIG_HOME: home },
    },
  )
  assert.equal(status, 1)
  const { resources, 'x-import': about } = JSON.parse(stdout) as Json
  assert.deepEqual(resources, imported('eventbridge').resources)
  has(about, {
    imported: [{ origin: 'weekdays', scheduleId: 'shop.weekdays' }],
    notImported: [{ origin: 'uploads', nearest: 'leave it in EventBridge' }],
  })
  assert.match(JSON.stringify(about), /"nextTimes":\["\d{4}-.*not with an IAM role/)
  writeFileSync(join(home, 'all.json'), stdout)
  assert.equal((await readResources([join(home, 'all.json')])).length, 4)
})

test('a queue that the user names is not defined again, which would clear its settings', () => {
  assert.ok(imported('bullmq').resources.some(({ queue }) => queue))
  assert.ok(!imported('bullmq', { queue: 'mail' }).resources.some(({ queue }) => queue))
})

test('a name in another script becomes an id that is no option', () => {
  const { text } = imported('quartz', {}, samples.quartz.replace('monthly', '月次'))
  assert.match(text, /scheduleId: job-\w{10}\n/)
})

test('text from the file stays text in comments and values', () => {
  const name = 'a\nresources: []\u2028- b\u0085\r'
  const file = JSON.stringify([
    { key: name, every: 5_000, template: { data: name } },
    { key: name },
  ])
  has(imported('bullmq', {}, file).schedules, [
    { taskTemplate: { payloadText: JSON.stringify(name) } },
  ])
})

test('a damaged file is imported as valid resources or refused, and never crashes', async () => {
  const files = [
    ...sources.map((one) => [one, samples[one]] as const),
    ['quartz', quartzTable] as const,
  ]
  const pieces = fc.constantFrom(
    ...'"\n\\%*/-,<>&{}[]: 09L#'.split(''),
    '99999999999999',
    'null',
    '',
  )
  const edit = fc.tuple(
    fc.nat(2_000),
    fc.nat(3),
    fc.oneof(pieces, fc.string({ unit: 'binary', maxLength: 3 })),
  )
  const property = fc.property(
    fc.constantFrom(...files),
    fc.array(edit, { minLength: 1, maxLength: 3 }),
    ([source, file], edits) => {
      const damaged = edits.reduce((text, [at, cut, piece]) => {
        const from = at % text.length
        return text.slice(0, from) + piece + text.slice(from + cut)
      }, file)
      try {
        imported(source, { toWorkers: true }, damaged.toWellFormed())
      } catch (error) {
        if (!(error instanceof Refusal)) throw error
      }
    },
  )
  await fc.assert(property, { numRuns: 150 })
})

test('an end without a time of day includes that day, with a note', () => {
  const entry = {
    key: 'a',
    name: 'a',
    pattern: '0 12 * * *',
    tz: 'Asia/Tokyo',
    endDate: '2027-01-02',
  }
  const { schedules, text } = importedOne('bullmq', entry)
  has(schedules[0], { spec: { endDate: '2027-01-02', timeZone: 'Asia/Tokyo' } })
  assert.match(
    text,
    /next: Fri 2027-01-01 12:00, Sat 2027-01-02 12:00\n[^]*runs through 2027-01-02/,
  )
})

test('a count that is no number is refused with its cause', () => {
  for (const limit of ['n/a', true]) {
    const { text } = importedOne('bullmq', { key: 'a', name: 'a', every: 60_000, limit })
    assert.match(text, /limit: must be a whole number/)
  }
})
