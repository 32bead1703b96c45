// The names of the fields of filters, and of the inputs whose values only the server checks.
// Generated from proto/sched/v1 by `npm run generate`; do not edit.

import { type Names, nested, ofResult } from '../base/option-names.ts'
import { elsewhere, type Fields } from '../base/shape.ts'
import type {
  AwsCredentialInput,
  BasicCredentialInput,
  BearerCredentialInput,
  CalendarDay,
  CalendarInput,
  ChannelInput,
  ConnectionInput,
  CredentialInput,
  DeadLettersConditionInput,
  EmailSettings,
  FailingBackupsConditionInput,
  FailingReceiversConditionInput,
  ForecastQuery,
  HeaderCredentialInput,
  HistoryQuery,
  LateTasksConditionInput,
  LowDisksConditionInput,
  MissedRunsConditionInput,
  NatsCredentialInput,
  OauthCredentialInput,
  PagerDutyChannelInput,
  PausedSchedulesConditionInput,
  PayloadFilter,
  ProblemsConditionInput,
  Quotas,
  Retention,
  RuleInput,
  ScheduleFilterOptions,
  SecretRotation,
  SlackChannelInput,
  TaskFilterOptions,
  TimeRange,
  TlsCredentialInput,
  WebhookChannelInput,
  WebhookSecretInput,
  WhatIf,
} from './types.ts'

export const retentionPolicyFields: Fields<Retention> & Names = {
  maxAgeMs: elsewhere,
  maxCount: elsewhere,
  maxAgeMsByState: elsewhere,
}

const timeRangeFields: Fields<TimeRange> & Names = {
  from: elsewhere,
  until: elsewhere,
}

const payloadFilterFields: Fields<PayloadFilter> & Names = {
  contains: elsewhere,
  fields: elsewhere,
}

export const taskFilterFields: Fields<TaskFilterOptions> & Names = {
  states: elsewhere,
  queues: elsewhere,
  labelSelector: elsewhere,
  scheduleId: elsewhere,
  taskIdPrefix: elsewhere,
  triggerSources: elsewhere,
  scheduleTime: nested(timeRangeFields),
  createTime: nested(timeRangeFields),
  endTime: nested(timeRangeFields),
  nominalTime: nested(timeRangeFields),
  nextAttemptTime: nested(timeRangeFields),
  target: elsewhere,
  errorContains: elsewhere,
  failureKinds: elsewhere,
  httpStatuses: elsewhere,
  deadLetterReasons: elsewhere,
  skipReasons: elsewhere,
  concurrencyKey: elsewhere,
  orderingKey: elsewhere,
  targetKinds: elsewhere,
  attemptCountMin: elsewhere,
  overdueByMs: elsewhere,
  causeId: elsewhere,
  parentId: elsewhere,
  includeDescendants: elsewhere,
  payload: nested(payloadFilterFields),
  retryingKinds: elsewhere,
  awaitedSignal: elsewhere,
}

export const scheduleFilterFields: Fields<ScheduleFilterOptions> & Names = {
  states: elsewhere,
  labelSelector: elsewhere,
  scheduleIdPrefix: elsewhere,
  queues: elsewhere,
  target: elsewhere,
  nextRunFrom: elsewhere,
  nextRunUntil: elsewhere,
  minConsecutiveFailures: elsewhere,
  overdueByMs: elsewhere,
  scheduleIdContains: elsewhere,
}

export const namespaceQuotasFields: Fields<Quotas> & Names = {
  maxLiveTasks: elsewhere,
  maxSchedules: elsewhere,
  maxQueues: elsewhere,
  maxWritesPerSecond: elsewhere,
  maxDispatchesPerSecond: elsewhere,
  maxConcurrentDispatches: elsewhere,
  maxPayloadBytes: elsewhere,
}

const calendarDayFields: Fields<CalendarDay> & Names = {
  date: elsewhere,
  name: elsewhere,
  fromIcsUrl: elsewhere,
}

export const calendarFields: Fields<CalendarInput> & Names = {
  description: elsewhere,
  days: nested(calendarDayFields),
  annualDays: elsewhere,
  weekdays: elsewhere,
  ics: elsewhere,
  icsOnly: elsewhere,
  icsExcept: elsewhere,
  namespace: elsewhere,
  calendarId: elsewhere,
  icsUrl: elsewhere,
  etag: ofResult,
  createTime: ofResult,
  updateTime: ofResult,
  scheduleCount: ofResult,
  lastReadTime: ofResult,
  lastError: ofResult,
  readPending: ofResult,
  readWarnings: ofResult,
}

export const connectionFields: Fields<ConnectionInput> & Names = {
  connectionId: elsewhere,
  description: elsewhere,
  kind: elsewhere,
  addresses: elsewhere,
  credential: elsewhere,
  tls: elsewhere,
  options: elsewhere,
  namespace: ofResult,
  etag: ofResult,
  createTime: ofResult,
  updateTime: ofResult,
}

const webhookChannelFields: Fields<WebhookChannelInput> & Names = {
  url: elsewhere,
  signingSecret: elsewhere,
  credential: elsewhere,
}

const slackChannelFields: Fields<SlackChannelInput> & Names = {
  url: elsewhere,
}

const emailChannelFields: Fields<EmailSettings> & Names = {
  relay: elsewhere,
  security: elsewhere,
  from: elsewhere,
  to: elsewhere,
  username: elsewhere,
  password: elsewhere,
  caPem: elsewhere,
}

const pagerDutyChannelFields: Fields<PagerDutyChannelInput> & Names = {
  routingKey: elsewhere,
  url: elsewhere,
}

export const notificationChannelFields: Fields<ChannelInput> & Names = {
  channelId: elsewhere,
  description: elsewhere,
  webhook: nested(webhookChannelFields),
  slack: nested(slackChannelFields),
  email: nested(emailChannelFields),
  pagerduty: nested(pagerDutyChannelFields),
  namespace: ofResult,
  destination: ofResult,
  etag: ofResult,
  createTime: ofResult,
  updateTime: ofResult,
  kind: ofResult,
}

const deadLettersConditionFields: Fields<DeadLettersConditionInput> & Names = {
  minCount: elsewhere,
}

const failingReceiversConditionFields: Fields<FailingReceiversConditionInput> & Names = {
  minFailures: elsewhere,
  minPercent: elsewhere,
}

const lateTasksConditionFields: Fields<LateTasksConditionInput> & Names = {
  lateAfterMs: elsewhere,
}

const pausedSchedulesConditionFields: Fields<PausedSchedulesConditionInput> & Names = {
  includeManual: elsewhere,
}

const missedRunsConditionFields: Fields<MissedRunsConditionInput> & Names = {
  ignoreOverlap: elsewhere,
}

const lowDisksConditionFields: Fields<LowDisksConditionInput> & Names = {
  onlyFull: elsewhere,
}

const failingBackupsConditionFields: Fields<FailingBackupsConditionInput> & Names = {
  minFailures: elsewhere,
}

const problemsConditionFields: Fields<ProblemsConditionInput> & Names = {
  minSeverity: elsewhere,
  scope: elsewhere,
}

export const notificationRuleFields: Fields<RuleInput> & Names = {
  description: elsewhere,
  labels: elsewhere,
  queue: elsewhere,
  channels: elsewhere,
  severity: elsewhere,
  disabled: elsewhere,
  deadLetters: nested(deadLettersConditionFields),
  failingReceivers: nested(failingReceiversConditionFields),
  lateTasks: nested(lateTasksConditionFields),
  pausedSchedules: nested(pausedSchedulesConditionFields),
  missedRuns: nested(missedRunsConditionFields),
  lowDisks: nested(lowDisksConditionFields),
  failingBackups: nested(failingBackupsConditionFields),
  problems: nested(problemsConditionFields),
  ruleId: elsewhere,
  fireAfterMs: elsewhere,
  resolveAfterMs: elsewhere,
  groupIntervalMs: elsewhere,
  repeatIntervalMs: elsewhere,
  namespace: ofResult,
  etag: ofResult,
  createTime: ofResult,
  updateTime: ofResult,
  alerts: ofResult,
  warnings: ofResult,
}

export const secretCreationFields: Fields<WebhookSecretInput> & Names = {
  secretId: elsewhere,
  algorithm: elsewhere,
  secret: elsewhere,
}

export const secretRotationFields: Fields<SecretRotation> & Names = {
  secret: elsewhere,
  overlapMs: elsewhere,
}

const bearerCredentialFields: Fields<BearerCredentialInput> & Names = {
  token: elsewhere,
}

const basicCredentialFields: Fields<BasicCredentialInput> & Names = {
  username: elsewhere,
  password: elsewhere,
}

const oauthCredentialFields: Fields<OauthCredentialInput> & Names = {
  tokenUrl: elsewhere,
  clientId: elsewhere,
  clientSecret: elsewhere,
  scopes: elsewhere,
  audience: elsewhere,
}

const tlsCredentialFields: Fields<TlsCredentialInput> & Names = {
  certificatePem: elsewhere,
  privateKeyPem: elsewhere,
  caPem: elsewhere,
}

const awsCredentialFields: Fields<AwsCredentialInput> & Names = {
  accessKeyId: elsewhere,
  secretAccessKey: elsewhere,
  region: elsewhere,
  sessionToken: elsewhere,
  nodeRole: elsewhere,
  roleArn: elsewhere,
  externalId: elsewhere,
}

const headerCredentialFields: Fields<HeaderCredentialInput> & Names = {
  name: elsewhere,
  value: elsewhere,
}

const natsCredentialFields: Fields<NatsCredentialInput> & Names = {
  credentials: elsewhere,
}

export const credentialFields: Fields<CredentialInput> & Names = {
  credentialId: elsewhere,
  description: elsewhere,
  bearer: nested(bearerCredentialFields),
  basic: nested(basicCredentialFields),
  oauth: nested(oauthCredentialFields),
  tls: nested(tlsCredentialFields),
  aws: nested(awsCredentialFields),
  header: nested(headerCredentialFields),
  nats: nested(natsCredentialFields),
  allowedHosts: elsewhere,
  namespace: ofResult,
  etag: ofResult,
  createTime: ofResult,
  updateTime: ofResult,
  expireTime: ofResult,
  kind: ofResult,
}

export const historyQueryFields: Fields<HistoryQuery> & Names = {
  startTime: elsewhere,
  endTime: elsewhere,
  stepMs: elsewhere,
  queue: elsewhere,
  receiver: elsewhere,
}

const whatIfFields: Fields<WhatIf> & Names = {
  scheduleIds: elsewhere,
  times: elsewhere,
  queue: elsewhere,
  jitterMs: elsewhere,
  cron: elsewhere,
  timeZone: elsewhere,
  currentJitterMs: elsewhere,
}

export const forecastQueryFields: Fields<ForecastQuery> & Names = {
  queue: elsewhere,
  horizonMs: elsewhere,
  stepMs: elsewhere,
  lateAfterMs: elsewhere,
  peakAt: elsewhere,
  whatIf: nested(whatIfFields),
  peakLengthMs: elsewhere,
  maxLanes: elsewhere,
}
