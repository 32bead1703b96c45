// Builds schedd/job_options.go: the structs for the options of jobs, and the methods that copy
// them into tasks and schedules. proto/job-options.ts lists the options.

import type protobuf from 'protobufjs'
import { internalRoot, type JobOption, listJobOptions } from '#proto'
import * as go from './generate-models.ts'

interface Conversion {
  readonly type: string
  /** The function in job_values.go that converts the option to its field's type. */
  readonly convert: string
}

/**
 * The options whose type differs from their field's, by the field's name. `When` was released as a
 * comparable struct, so it cannot hold a slice.
 */
const conversions: Readonly<Record<string, Conversion>> = {
  deliveryGuarantee: { type: 'bool', convert: 'toGuarantee' },
  cron: { type: 'string', convert: 'toCronList' },
  intervals: { type: 'time.Duration', convert: 'toIntervals' },
  rrules: { type: 'string', convert: 'toRules' },
  calendars: { type: '*[]CalendarUse', convert: 'toCalendars' },
}

/** Sentences that are added to an option's comment in Go only. */
const notes: Readonly<Record<string, string>> = {
  cron: 'Put each expression on a line of its own.',
  calendars: 'It is a pointer so that When stays comparable.',
  concurrencyKey: 'Use [Definition.KeyedBy] to compute the key from the input.',
}

export function generateJobOptions(): string {
  const options = listJobOptions(internalRoot())
  const render = (toLines: (option: JobOption) => string[], ...scopes: string[]): string =>
    options
      .filter(({ scope }) => scopes.includes(scope))
      .flatMap(toLines)
      .join('\n')
  const inherited = go.findMessage('TaskTemplate').fieldsArray.map(go.formatName)
  return `// Code generated from proto/job-options.ts by \`npm run generate\`. DO NOT EDIT.

package schedd

import "time"

// JobOptions apply to all tasks of a job. An option that is zero takes the application's default,
// or else the queue's setting.
type JobOptions struct {
${render(declareOption, 'job')}
	// HasFailureHandler makes producers request a call of the [Definition.OnFailure] handler.
	HasFailureHandler bool
	// ExemptWaits names the waits for signals that this code has removed, or before which it has
	// inserted a step. A job that has stored any other wait begins no step until its handler has
	// asked for that wait, since the code may be too old to know it. A name that ends in "*" stands
	// for all with that beginning.
	ExemptWaits []string
	// RetryOn says which errors are worth another attempt. Any other error or panic makes the task a
	// dead letter at once. It is not asked about [RetryAfter], [Snooze], or an attempt that was told
	// to stop. By default all errors are retried.
	RetryOn func(error) bool
	// Strict refuses likely mistakes, such as an input that would arrive changed. By default the job
	// warns once through log/slog. The environment variable SCHEDD_STRICT=1 makes all jobs strict.
	Strict bool
}

// EnqueueOptions apply to a single call. An option that is not zero overrides the job's.
type EnqueueOptions struct {
${render(declareOption, 'job', 'call')}
	// RequestID works like [WithRequestID]. Only Enqueue and EnqueueMany use it.
	RequestID string
}

// When says when a schedule runs. It needs exactly one of Cron, Every, Monthly and RRule.
type When struct {
${render(declareOption, 'schedule')}
	// Monthly runs the job on one day of each month.
	Monthly Monthly
	// Immediately starts an extra run at once if the schedule is new. Replacing a schedule starts
	// none. Only [Definition.Schedule] takes it.
	Immediately bool
}

func (o JobOptions) applyTo(target *TaskTemplate) {
${render(applyOption, 'job')}
}

func (o EnqueueOptions) applyTo(target *Task) {
${render(applyOption, 'job', 'call')}
}

func (o When) applyTo(target *Schedule) {
${render(applyOption, 'schedule')}
}

func (t TaskTemplate) toTask() (task Task) {
${inherited.map((name) => `\ttask.${name} = t.${name}`).join('\n')}
	return task
}
`
}

const findField = ({ message, field }: JobOption): protobuf.Field =>
  go.findMessage(message).fields[field] as protobuf.Field

function declareOption(option: JobOption): string[] {
  const { message, field, names, doc } = option
  const comment = doc ?? go.findComment(`${message}.${field}`, go.findMessage(message))
  const type = conversions[field]?.type ?? go.formatType(findField(option))
  return [
    ...go.wrap(`${comment} ${notes[field] ?? ''}`, '\t// '),
    `\t${go.toExportedName(names.go)} ${type}`,
  ]
}

function applyOption(option: JobOption): string[] {
  const parent = option.message === 'ScheduleSpec' ? 'target.Spec' : 'target'
  const given = `o.${go.toExportedName(option.names.go)}`
  const conversion = conversions[option.field]
  const value = conversion ? `${conversion.convert}(${given})` : given
  return [`\toverride(&${parent}.${go.formatName(findField(option))}, ${value})`]
}
