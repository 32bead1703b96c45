// Writes sdk/jobs/generated-options.ts from the list in proto/job-options.ts. The output has the
// types of the options of jobs, and the tables that validate them and convert them to the inputs of
// the lower-level SchedulerClient (the "plain client"). Unlike that client, a job takes durations
// as text and enum values in lower case.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type protobuf from 'protobufjs'
import { doc, formatFiles } from '../sdk-generator/files.ts'
import * as model from '../sdk-generator/model.ts'
import { generateCheck } from '../sdk-generator/values.ts'

/** A copy of the type `JobOption` in proto/job-options.ts, which scripts may not import. */
interface ListedOption {
  readonly scope: string
  readonly message: string
  readonly field: string
  readonly names: { readonly typescript: string }
  readonly doc?: string
}

interface Option {
  readonly name: string
  readonly comment: string
  /** The property of the plain client's input that the option sets. */
  readonly member: model.Member
}

/** The source text of an option's type, and of its codec from sdk/jobs/option-codecs.ts. */
type Syntax = readonly [type: string, codec: string]

/** The options whose type does not follow from the type of their field. */
const specialSyntax: Readonly<Record<string, Syntax>> = {
  attempts: ['number', 'codecs.unchanged(attemptCount)'],
  atMostOnce: ['boolean', 'codecs.atMostOnce'],
  every: ['Duration', 'codecs.interval'],
  rrule: ['string', 'codecs.unchanged(text)'],
  retry: ['JobRetry', 'codecs.retry(retryOptions)'],
  catchup: ["JobCatchup['mode'] | JobCatchup", 'codecs.catchup(catchupOptions)'],
}

/** The released names of the options inside `retry`. */
const retryNames: Readonly<Record<string, string>> = { waitsMs: 'after', maxAttempts: 'attempts' }

/** Replaces the comments of nested fields that do not fit jobs. */
const nestedComments: Readonly<Record<string, string>> = {
  maxAttempts:
    'The total number of attempts, including the first, so 1 means no retry. At most 1000. By ' +
    'default only `maxAge` limits the attempts. -1 means no limit, and requires `maxAge`.',
}

export const outputPath: string = join(model.projectRoot, 'sdk/jobs/generated-options.ts')

export function generateJobOptions(root: protobuf.Root): string {
  const [job, call, schedule] = [
    readScope(root, 'job'),
    readScope(root, 'call'),
    readScope(root, 'schedule'),
  ]
  const body = [
    '/** How a job is retried: after the waits listed in `after`, or with a growing backoff. */',
    declare('JobRetry', 'retryOptions', 'RetryInput', listNested(job, 'retry')),
    '/** Which missed runs of a schedule are made up for. */',
    declare('JobCatchup', 'catchupOptions', 'Catchup', listNested(schedule, 'catchup')),
    '/** The options that a job sets for all its tasks, and that one call can override. */',
    declare('TaskOptions', 'taskOptions', 'TaskInput', job),
    '/** The options that only a call can set. */',
    declare('CallOnlyOptions', 'callOnlyOptions', 'TaskInput', call),
    "/** The options of a job's schedule. */",
    declare('ScheduleOptions', 'scheduleOptions', 'ScheduleSettings', schedule),
  ].join('\n')
  const codecCalls = body.match(/codecs\.(unchanged|nested|jitter).*/g)?.join() ?? ''
  const findUsed = (pattern: RegExp): string =>
    [...new Set(codecCalls.match(pattern))].sort().join()
  const limitCheck = String.raw`\w+(?:Count|Runs)\b`
  const head = `// The options of jobs, and the field of a task or a schedule that each one sets.
// Generated from proto/job-options.ts by \`npm run generate\`; do not edit.

import { ${findUsed(/\bcheck[A-Z]\w*/g)} } from '../generated/checks.ts'
import type { Catchup, RetryInput, ScheduleSettings, TaskInput } from '../generated/types.ts'
import { ${findUsed(new RegExp(`(?<=\\()(?!check|${limitCheck})\\w+`, 'g'))} } from '../base/shape.ts'
import { ${findUsed(new RegExp(`(?<=\\()${limitCheck}`, 'g'))} } from '../base/zero-limits.ts'
import type { Duration } from './durations.ts'
import type { JobStyle } from './job-style.ts'
import * as codecs from './option-codecs.ts'`
  return formatFiles(new Map([[outputPath, `${head}\n\n${body}`]])).get(outputPath) ?? ''
}

function readScope(root: protobuf.Root, scope: string): Option[] {
  const json = readFileSync(join(model.projectRoot, 'proto/gen/job-options.json'), 'utf8')
  const listed = (JSON.parse(json) as ListedOption[]).filter((one) => one.scope === scope)
  return listed.map(({ message, field, names, doc: comment }) => {
    const shape = model.resolveShape(root, message === 'Schedule' ? 'ScheduleFields' : message)
    const member = model.ownMembers(shape, 'input').find((one) => one.field.name === field)
    if (member === undefined) throw new Error(`the SDK has no input for ${message}.${field}`)
    const name = names.typescript
    return { name, comment: comment ?? model.buildFieldComment(member, shape, 'input'), member }
  })
}

/** Returns an option for each field of the message that the option `parentName` sets. */
function listNested(options: readonly Option[], parentName: string): Option[] {
  const parent = options.find(({ name }) => name === parentName) as Option
  const shape = model.nestedShape(parent.member)
  const rename = (name: string): string => retryNames[name] ?? name.replace(/Ms$/, '')
  return model.ownMembers(shape, 'input').map((member) => ({
    name: rename(member.name),
    comment:
      nestedComments[member.name] ??
      model.buildFieldComment(member, shape, 'input').replaceAll(/(?<=`)\w+(?=`)/g, rename),
    member,
  }))
}

/** Returns the source of an interface and its table. `input` is the type that they convert to. */
function declare(type: string, table: string, input: string, options: readonly Option[]): string {
  const properties: string[] = []
  const rows: string[] = []
  for (const { name, comment, member } of options) {
    const [valueType, codec] = specialSyntax[name] ?? deriveSyntax(member, input)
    properties.push(`${doc(comment)}readonly ${name}?: ${valueType} | undefined\n`)
    rows.push(`${name}: { field: '${member.name}', codec: ${codec} },\n`)
  }
  return `export interface ${type} {\n${properties.join('')}}

export const ${table}: codecs.OptionTable<${type}, ${input}> = {\n${rows.join('')}}\n`
}

function deriveSyntax(member: model.Member, input: string): Syntax {
  const { repeated } = member.field
  if (model.isDuration(member.field)) {
    return repeated ? ['readonly Duration[]', 'codecs.durations'] : ['Duration', 'codecs.duration']
  }
  const choice = model.resolveChoice(member)
  if (choice === undefined || repeated) {
    const [type, check] = [`${input}['${member.name}']`, generateCheck(member)]
    if (check === 'checkJitterInput')
      return [`Duration | JobStyle<${type}>`, `codecs.jitter(${check})`]
    if (/\bcheck[A-Z]/.test(check)) return [`JobStyle<${type}>`, `codecs.nested(${check})`]
    return [type, `codecs.unchanged(${check})`]
  }
  const words = [...choice.values.keys()].map(
    (one) => `'${one.toLowerCase().replaceAll('_', '-')}'`,
  )
  return [words.join(' | '), `codecs.choice(${words.join()})`]
}

if (import.meta.main) writeFileSync(outputPath, generateJobOptions(model.readSchema()))
