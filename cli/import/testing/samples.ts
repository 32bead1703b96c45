// Sample input for the importers' tests: one file for each scheduler, as its own tools print it.

import type { SourceName } from '../import-file.ts'

const json = (...values: unknown[]): string =>
  values.map((value) => JSON.stringify(value, null, 2)).join('\n')

const crontab = String.raw`# m h dom mon dow command
PASSWORD = "hunter2"
MAILTO=ops@example.com
30 2 * * 1-5 cd /srv && ./backup.sh --password=hunter2 > /tmp/$(date +\%F)
@reboot /srv/start
CRON_TZ=Asia/Tokyo
*/15 * * * * /usr/bin/python3 /srv/poll.py
0 9 1 * mon mail ops%Hello,%it is time
`

const kubernetes = `apiVersion: v1
kind: List
items:
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: report, namespace: shop}
  spec:
    schedule: "30 2 * * *"
    timeZone: Europe/Berlin
    concurrencyPolicy: Forbid
    startingDeadlineSeconds: 200
    suspend: true
    jobTemplate: {spec: {template: {spec: {containers: [{env: [{name: A, value: hunter2}]}]}}}}
---
kind: Service
metadata: {name: web}
---
kind: CronJob
metadata: {name: sweep}
spec: {schedule: "@hourly"}
`

const sqs = { Arn: 'arn:aws:sqs:eu-west-1:123456789012:jobs.fifo', Input: '{"n": 1}' }
const eventbridge = json(
  {
    Name: 'weekdays',
    GroupName: 'shop',
    ScheduleExpression: 'cron(0 8 ? * 2-6 *)',
    ScheduleExpressionTimezone: 'America/New_York',
    EndDate: '2090-01-01T00:00:00+01:00',
    FlexibleTimeWindow: { Mode: 'FLEXIBLE', MaximumWindowInMinutes: 15 },
    Target: {
      ...sqs,
      SqsParameters: { MessageGroupId: 'g' },
      RetryPolicy: { MaximumRetryAttempts: 3, MaximumEventAgeInSeconds: 3600 },
    },
  },
  { Name: 'rate', ScheduleExpression: 'rate(1 day)', StartDate: 1_700_000_000, Target: sqs },
  {
    Name: 'once',
    ScheduleExpression: 'at(2089-03-01T09:00:00)',
    ScheduleExpressionTimezone: 'Asia/Tokyo',
    ActionAfterCompletion: 'DELETE',
    Target: { Arn: 'arn:aws:lambda:eu-west-1:123456789012:function:f' },
  },
  { Rules: [{ Name: 'uploads', EventPattern: '{}' }] },
)

const jobs = 'projects/p/locations/us-east1/jobs'
const cloudScheduler = json([
  {
    name: `${jobs}/sync`,
    schedule: '0 */6 * * 7',
    timeZone: 'Europe/London',
    attemptDeadline: '320s',
    retryConfig: { retryCount: 2, maxRetryDuration: '0s' },
    httpTarget: {
      uri: 'https://example.com/sync',
      httpMethod: 'PUT',
      body: btoa('{"all":true}'),
      headers: {
        'User-Agent': 'Google-Cloud-Scheduler',
        'Content-Type': 'application/json',
        'X-Api-Key': 'hunter2',
        'X-Team': 'shop',
      },
    },
  },
  {
    name: `${jobs}/run`,
    schedule: '0 0 * * *',
    httpTarget: { uri: 'https://example.com/', oidcToken: {} },
  },
  {
    name: `${jobs}/publish`,
    schedule: '0 0 * * *',
    pubsubTarget: { topicName: 't', data: '/w==' },
  },
])

const bullmq = json([
  {
    key: 'digest',
    name: 'send',
    pattern: '30 0 9 * * 1',
    tz: 'Europe/Paris',
    limit: 10,
    iterationCount: 4,
    template: {
      data: { to: 'all' },
      opts: { attempts: 3, backoff: { type: 'exponential', delay: 500 } },
    },
  },
  {
    key: 'poll::::60000',
    name: 'poll',
    id: null,
    tz: null,
    pattern: '60000',
    next: 1_700_000_000_000,
  },
])

const quartz = `<?xml version="1.0" encoding="UTF-8"?>
<job-scheduling-data xmlns="http://www.quartz-scheduler.org/xml/JobSchedulingData" version="2.0">
  <schedule>
    <!-- <trigger><cron><name>off</name></cron></trigger> -->
    <job>
      <name>bill</name><job-class>com.example.Bill</job-class>
      <job-data-map><entry><key>to</key><value>R&amp;D</value></entry></job-data-map>
    </job>
    <trigger><cron>
      <name>monthly</name><job-name>bill</job-name>
      <misfire-instruction>MISFIRE_INSTRUCTION_DO_NOTHING</misfire-instruction>
      <cron-expression><![CDATA[0 15 10 ? * 6L]]></cron-expression>
      <time-zone>GMT+08:00</time-zone>
    </cron></trigger>
    <trigger><simple>
      <name>thrice</name><job-name>bill</job-name>
      <start-time>2089-01-01T00:10:00Z</start-time>
      <repeat-count>2</repeat-count><repeat-interval>3600000</repeat-interval>
    </simple></trigger>
  </schedule>
</job-scheduling-data>
`

const celery = JSON.stringify({
  beat: [
    {
      name: 'first monday',
      task: 'shop.tasks.report',
      schedule: {
        crontab: [[30], [7], [1, 2, 3, 4, 5, 6, 7], [1, 4, 7, 10], [1]],
        zone: 'Europe/Berlin',
      },
      payload: '{"account": 9007199254740993}',
      options: { expires: 600, time_limit: 90, priority: 3 },
    },
    { name: 'poll', task: 'shop.tasks.poll', schedule: { seconds: 30 }, enabled: false },
    { name: 'dusk', task: 'shop.tasks.lights', schedule: { other: 'solar' } },
    { name: 'later', task: 'a', schedule: { seconds: 60 }, options: { countdown: 5 } },
  ],
})

const vercel = JSON.stringify({
  framework: 'nextjs',
  crons: [
    { path: '/api/digest', schedule: '0 8 * * 1-5' },
    { path: '/api/digest', schedule: '0 10 * * 0,6' },
    { path: '/api/both', schedule: '0 0 1 * 1' },
  ],
})

const githubActions = `\
name: Nightly
on:
  schedule:
    - cron: '17 3 1 * MON'
    - cron: '*/2 9 * * *'
      timezone: America/New_York
  workflow_dispatch:
    inputs:
      dry: { type: boolean, default: true }
jobs:
  build:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
`

/** The options that some importers require in addition to the file. */
export const sampleOptions = {
  url: 'https://shop.example.com',
  repository: 'acme/shop',
  fileName: 'nightly.yml',
}

export const samples: Readonly<Record<SourceName, string>> = {
  crontab,
  kubernetes,
  eventbridge,
  'cloud-scheduler': cloudScheduler,
  bullmq,
  quartz,
  celery,
  vercel,
  'github-actions': githubActions,
}

export const quartzTable = `\
TRIGGER_NAME,TRIGGER_GROUP,JOB_NAME,TRIGGER_STATE,TRIGGER_TYPE,START_TIME,END_TIME,\
CALENDAR_NAME,MISFIRE_INSTR,CRON_EXPRESSION,TIME_ZONE_ID,IS_NONCONCURRENT
twice,shop,bill,PAUSED,CRON,1700000000000,0,,-1,"0 0 8,20 ? * 1",Europe/Rome,t
workdays,shop,bill,WAITING,CRON,1700000000000,0,holidays,0,0 0 8 * * ?,UTC,f
`
