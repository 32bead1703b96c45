// Builds schedd/models.go from the proto files: structs, constants and the update masks of Apply.
// It decides how names, types and comments are written in Go. No conversion code is generated,
// because internal/protojson converts values by reflection.

import protobuf from 'protobufjs'
import {
  behaviorOf,
  camelCase,
  internalRoot,
  type MessageName,
  mutableFields,
  readApiComments,
} from '#proto'

type Table = Readonly<Record<string, string>>

/** These messages, and all that they refer to, become structs. */
const roots =
  'Task Attempt Schedule Queue DeadLetter TaskFilter ScheduleFilter QueueFilter LogLine ' +
  'AwaitedTask Operation JobStep Explanation'

/** These fields are omitted: the client sets the namespace, and a URL cannot hold ranges. */
const leftOut = /\.namespace$|^TaskFilter\.httpStatuses$/

const scalars: Table = {
  string: 'string',
  bytes: '[]byte',
  bool: 'bool',
  double: 'float64',
  int32: 'int',
  uint32: 'int',
  fixed32: 'int',
  int64: 'int64',
  uint64: 'uint64',
  'google.protobuf.Timestamp': 'time.Time',
  'google.protobuf.Duration': 'time.Duration',
  'google.rpc.Status': 'OperationError',
}

const initialisms = ['ID', 'IDs', 'URL', 'API', 'HTTP', 'DNS', 'TLS', 'DST', 'NATS', 'SQS']
const spellings = [...initialisms, 'RabbitMQ', 'RRules']

// The next four lists keep released names and types. A new field needs no entry in any.

const names: Table = {
  TaskResult: 'Result',
  QueueTarget: 'BrokerTarget',
  IntervalSpec: 'Interval',
  'Task.taskId': 'ID',
  'Target.queue': 'Broker',
  'Attempt.attemptNumber': 'Number',
  'InFlightAttempt.attemptNumber': 'Number',
  'Schedule.scheduleId': 'ID',
  'Schedule.taskTemplate': 'Task',
  'CalendarUse.calendarId': 'ID',
  'Queue.queueId': 'ID',
  'Operation.operationId': 'ID',
  'RateLimit.maxDispatchesPerSecond': 'PerSecond',
  'RateLimit.maxBurstSize': 'Burst',
  'RateLimit.maxConcurrentDispatches': 'MaxConcurrent',
  'DeadLetter.deadLetterTime': 'Time',
  'TaskFilter.taskIdPrefix': 'IDPrefix',
  'ScheduleFilter.scheduleIdPrefix': 'IDPrefix',
  'QueueFilter.queueIdPrefix': 'IDPrefix',
}

const pointers = ['Attempt.error', 'Attempt.result', 'Queue.slowStart', 'TaskFilter.payload']

/** Fields of these enums are plain strings, and their constants are untyped. */
const plainEnums = ['HttpMethod', 'EndReason', 'SkipReason', 'AttemptOutcome', 'DeadLetterReason']

/** The prefix of an enum's constants, where it differs from the enum's name. */
const constantPrefixes: Table = {
  TaskState: 'Task',
  ScheduleState: 'Schedule',
  QueueState: 'Queue',
  RetryAction: 'Action',
  FailureKind: 'Failure',
  JitterMode: 'Jitter',
  DeliveryGuarantee: 'Deliver',
  DedupeConflict: 'Dedupe',
  CallbackEvent: 'On',
  IntervalAnchor: 'Anchor',
  CalendarMode: 'Calendar',
  DstGapPolicy: 'DSTGap',
  DstOverlapPolicy: 'DSTOverlap',
  OverlapPolicy: 'Overlap',
  CatchupMode: 'Catchup',
  DeadLetterOverflow: 'Overflow',
}

/** These comments replace the schema's where those are not true of this client. */
const goComments: Table = {
  Task: 'One unit of work. Only `target` is required.',
  'Task.contentType':
    'Empty: application/json if the payload is JSON, otherwise application/octet-stream.',
  'Task.delay':
    'Instead of `schedule_time`: this long after a node has taken the request. Give it a unit, ' +
    'as in 3600 * time.Second.',
  'WebhookTarget.method':
    'Like [net/http.MethodPut]; a node returns it as [HTTPMethodPut]. Default POST.',
}

const existingField = [
  '\t// Set by Create if the same request id or dedupe key had made the task before.',
  '\tExisting bool `api:"-"`',
]

/** The output needs no gofmt: each member has a comment above it, so no columns are aligned. */
export function generateModels(): string {
  const definitions = new Set<protobuf.Type | protobuf.Enum>()
  const visit = (definition: protobuf.Type | protobuf.Enum): void => {
    if (definitions.has(definition)) return
    definitions.add(definition)
    if (definition instanceof protobuf.Enum) return
    for (const { type, resolvedType } of listFields(definition)) {
      if (resolvedType !== null && !(type in scalars)) visit(resolvedType)
    }
  }
  for (const name of roots.split(' ')) visit(findMessage(name))
  visit(internalRoot().lookupEnum('sched.v1.SignalOutcome'))
  const paragraphs = [
    ['// Code generated from the proto files by `npm run generate`. DO NOT EDIT.'],
    ['package schedd'],
    ['import "time"'],
    ...[...definitions].map((one) =>
      one instanceof protobuf.Enum ? declareEnum(one) : declareStruct(one),
    ),
    declareMask('Schedule'),
    declareMask('Queue'),
  ]
  return `${paragraphs.map((lines) => lines.join('\n')).join('\n\n')}\n`
}

function declareStruct(message: protobuf.Type): string[] {
  const fields = listFields(message)
  const firstOutput = fields.find((field) => behaviorOf(field) === 'OUTPUT_ONLY')
  const heading = '\n\t// The server sets the remaining fields, and ignores them in requests.\n'
  const members = fields.flatMap((field) => {
    const name = formatName(field)
    const isImplied = lowerFirst(name) === field.name
    return [
      ...(field === firstOutput ? [heading] : []),
      ...wrap(findComment(qualifyName(field), message), '\t// '),
      `\t${name} ${formatType(field)}${isImplied ? '' : ` \`api:"${field.name}"\``}`,
    ]
  })
  if (message.name === 'Task') members.push(...existingField)
  return [...formatTypeComment(message), `type ${formatName(message)} struct {`, ...members, '}']
}

export function formatType(field: protobuf.Field): string {
  const { resolvedType } = field
  const item = scalars[field.type] ?? formatNamedType(field)
  if (field.map) return `map[string]${item}`
  if (field.repeated) return `[]${item}`
  const isStruct = resolvedType instanceof protobuf.Type && !(field.type in scalars)
  // An `optional` field is the only member of a oneof. Its zero is a value, so nil says "not set".
  const isOptional = field.partOf !== null || pointers.includes(qualifyName(field))
  return isOptional || (isStruct && behaviorOf(field) === 'OUTPUT_ONLY') ? `*${item}` : item
}

function formatNamedType(field: protobuf.Field): string {
  if (plainEnums.includes(field.type)) return 'string'
  if (field.resolvedType !== null) return formatName(field.resolvedType)
  throw new Error(`${qualifyName(field)}: Go has no type for ${field.type}; add one to \`scalars\``)
}

function declareEnum(definition: protobuf.Enum): string[] {
  const name = formatName(definition)
  const isPlain = plainEnums.includes(definition.name)
  const [unspecified = '', ...values] = Object.keys(definition.values)
  const prefixLength = unspecified.length - 'UNSPECIFIED'.length
  const constants = values.flatMap((value) => {
    const own = toExportedName(camelCase(value.slice(prefixLength).toLowerCase()))
    const constant = (constantPrefixes[definition.name] ?? name) + own
    return [
      ...wrap(findComment(`${definition.name}.${value}`), '\t// '),
      `\t${constant}${isPlain ? '' : ` ${name}`} = "${value}"`,
    ]
  })
  const zero = `Empty: ${inSentence(findComment(`${definition.name}.${unspecified}`))}`
  const head = isPlain
    ? wrap(`${findComment(definition.name)} ${zero}`, '// ')
    : [...formatTypeComment(definition, zero), `type ${name} string`, '']
  return [...head, 'const (', ...constants, ')']
}

function declareMask(name: MessageName): string[] {
  const variable = `${lowerFirst(name)}Fields`
  return [
    `// ${variable} are all that an update can change.`,
    `var ${variable} = []string{`,
    ...wrap(
      mutableFields(name)
        .map((field) => `"${field}",`)
        .join(' '),
      '\t',
    ),
    '}',
  ]
}

/** Rephrases a comment so that it begins with the type's name, as is the convention in Go. */
function formatTypeComment(definition: protobuf.Type | protobuf.Enum, more = ''): string[] {
  const text = findComment(definition.name, definition)
  const link = /^(An?|One|The) /.test(text) ? ' is' : ':'
  const verb = /^(How|What|When|Where|Which|Why) /.test(text) ? ' says' : link
  return wrap(`${formatName(definition)}${verb} ${inSentence(text)} ${more}`, '// ')
}

const schemaComments = readApiComments()

/** Returns a comment's first paragraph, with the fields of `scope` under their Go names. */
export function findComment(key: string, scope?: protobuf.Type | protobuf.Enum): string {
  const text = goComments[key] ?? schemaComments[`sched.v1.${key}`]
  if (text === undefined) throw new Error(`${key} has no comment: give it one in its proto file`)
  const [paragraph = ''] = text.split('\n\n')
  return paragraph.replace(/:$/, '.').replace(/`([a-z_]+)`/g, (quoted, name: string) => {
    const field = scope instanceof protobuf.Type ? scope.fields[camelCase(name)] : undefined
    return field === undefined ? quoted : formatName(field)
  })
}

export function wrap(text: string, indent: string): string[] {
  const lines = text.replace(/\s+/g, ' ').match(/\S.{0,92}(?= |$)|\S+/g) ?? []
  return lines.map((line) => indent + line.trim())
}

export function formatName(object: protobuf.ReflectionObject): string {
  const key = object instanceof protobuf.Field ? qualifyName(object) : object.name
  return names[key] ?? toExportedName(object.name)
}

/** `queueUrl` becomes `QueueURL`. */
export function toExportedName(name: string): string {
  const spelled = (word: string): string =>
    spellings.find((one) => one.toLowerCase() === word.toLowerCase()) ??
    word.charAt(0).toUpperCase() + word.slice(1)
  return name.replace(/[A-Z]?[a-z\d]+/g, spelled)
}

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)
const inSentence = (text: string): string => (/^[A-Z][a-z ]/.test(text) ? lowerFirst(text) : text)
export const findMessage = (name: string): protobuf.Type =>
  internalRoot().lookupType(`sched.v1.${name}`)
const qualifyName = (field: protobuf.Field): string => `${field.parent?.name}.${field.name}`

const listFields = (message: protobuf.Type): protobuf.Field[] =>
  message.fieldsArray.filter((field) => !leftOut.test(qualifyName(field)))
