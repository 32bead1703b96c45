// Generates the source text of the files in sdk/generated: types, run-time checks of inputs, and
// conversions to and from protobuf messages. A Shape is the SDK's view of one message, and a Member
// is one of its fields (model.ts).

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import protobuf from 'protobufjs'
import { views } from './exceptions.ts'
import {
  allMembers,
  type Choice,
  resolveChoice,
  buildFieldComment,
  type Direction,
  type Member,
  nameReturnedType,
  nestedShape,
  ownMembers,
  projectRoot,
  type Shape,
  resolveShape,
} from './model.ts'
import { generateNames } from './names.ts'
import * as values from './values.ts'
import type { View } from './view.ts'

const notice = 'Generated from proto/sched/v1 by `npm run generate`; do not edit.'

/** Returns the unformatted text of each file, keyed by its path from the project's root. */
export function generatedFiles(root: protobuf.Root): Map<string, string> {
  const [inputs, outputs] = [collectShapes(root, 'input'), collectShapes(root, 'output')]
  const members = [
    ...inputs.flatMap((shape) => ownMembers(shape, 'input')),
    ...outputs.flatMap((shape) => ownMembers(shape, 'output')),
  ]
  const choices = members.flatMap((member) => resolveChoice(member) ?? [])
  const types = [
    ...inputs.map(inputTypes),
    ...outputs.filter(({ input, output }) => input !== output).map(outputType),
    ...new Set(choices.map(choiceType)),
  ].join('\n\n')
  const files = [
    ['types', 'The types of inputs and results. Times are Dates, durations milliseconds.', [types]],
    [
      'checks',
      'Checks of the names and types of fields, for callers without a compiler.',
      keepUsedChecks(collectShapes(root, 'input', 'isChecked').flatMap(generateChecks)),
    ],
    [
      'names',
      'The names of the fields of filters, and of the inputs whose values only the server checks.',
      generateNames(collectShapes(root, 'input', 'hasNames')),
    ],
    [
      'to-wire',
      'Converts inputs to wire messages, and names their paths in update masks.',
      inputs.map(generateWriter),
    ],
    ['from-wire', 'Converts wire messages to results.', outputs.map(generateReader)],
  ] as const
  return new Map(
    files.map(([name, purpose, parts]) => {
      const path = `sdk/generated/${name}.ts`
      const body = parts.join('\n\n')
      const head = `// ${purpose}\n// ${notice}`
      return [path, `${head}\n\n${generateImports(body, name === 'types' ? '' : types)}\n\n${body}`]
    }),
  )
}

/**
 * Collects the shapes whose view has the property `mark`, and all shapes nested in them. A nested
 * shape comes before the shape that contains it.
 */
function collectShapes(
  root: protobuf.Root,
  direction: Direction,
  mark: keyof View = direction,
): Shape[] {
  const found = new Map<string, Shape>()
  const visit = (shape: Shape): void => {
    for (const member of ownMembers(shape, direction)) {
      if (values.isMessage(member) && (member.as || !member.type)) visit(nestedShape(member))
    }
    found.set(shape.key, shape)
  }
  for (const [key, view] of Object.entries(views)) if (view[mark]) visit(resolveShape(root, key))
  return [...found.values()]
}

export function doc(text: string | null): string {
  const words = (text ?? '')
    .replaceAll(/`[a-z]+(_[a-z]+)+`/g, protobuf.util.camelCase)
    .replaceAll(/\s+/g, ' ')
    .replaceAll('*/', '*\\/')
  if (words.length <= 89) return words && `/** ${words} */\n`
  const lines = words.match(/\S.{0,94}(?= |$)/g) ?? []
  return `/**\n${lines.map((line) => ` * ${line}\n`).join('')} */\n`
}

function generateInterface(
  shape: Shape,
  direction: Direction,
  name: string,
  members: Member[],
): string {
  const flat = members.filter((one) => one.flat).map((one) => nestedShape(one)[direction])
  const bases = name === shape.input && shape.changes ? [shape.changes] : flat
  const properties = members
    .filter((member) => !member.flat)
    .map((member) => {
      const isUnset = direction === 'input' ? !member.required : values.mayBeUnset(member)
      const isOptional =
        member.optional === true || (isUnset && (direction === 'input' || shape.isSparse === true))
      const type =
        values.generateType(member, direction) +
        (isUnset && (!isOptional || member.optional === true) ? ' | undefined' : '')
      const comment = doc(buildFieldComment(member, shape, direction))
      return `${comment}readonly ${member.name}${isOptional ? '?' : ''}: ${type}\n`
    })
  const comment =
    name === shape.changes
      ? `The fields of {@link ${shape.input}} that an update can change.`
      : (shape.doc ?? shape.type.comment)
  const parents = bases.length === 0 ? '' : ` extends ${bases.join()}`
  return `${doc(comment)}export interface ${name}${parents} {\n${properties.join('')}}`
}

function inputTypes(shape: Shape): string {
  const members = ownMembers(shape, 'input')
  if (shape.changes === undefined) return generateInterface(shape, 'input', shape.input, members)
  const changes = members.filter((one) => !one.fixed).map((one) => ({ ...one, required: false }))
  const rest = members.filter((one) => one.fixed || one.required)
  const base = generateInterface(shape, 'input', shape.changes, changes)
  return `${base}\n\n${generateInterface(shape, 'input', shape.input, rest)}`
}

function outputType(shape: Shape): string {
  const members = ownMembers(shape, 'output')
  const base = generateInterface(shape, 'output', shape.output, members)
  const properties = members
    .filter((member) => member.returned)
    .map((member) => `readonly ${member.name}: ${values.generateType(member, 'output')}\n`)
  if (properties.length === 0) return base
  const comment = doc(`A {@link ${shape.output}} as the client returns it, with these fields set.`)
  const head = `export interface ${nameReturnedType(shape)} extends ${shape.output}`
  return `${base}\n\n${comment}${head} {\n${properties.join('')}}`
}

function choiceType({ name, comment, values }: Choice): string {
  const members = [...values].map(([value, text]) => `${doc(text)}| '${value}'`)
  return `${doc(comment)}export type ${name} =\n${members.join('\n')}`
}

/** The types whose checks hand-written code calls. */
const checkedTypes = [
  'TaskInput',
  'ScheduleTimes',
  'ScheduleInput',
  'ScheduleSettings',
  'QueueSettings',
]

/**
 * Keeps only the checks of `checkedTypes` and the checks that those call. It relies on each check
 * being declared before its callers.
 */
function keepUsedChecks(declarations: readonly string[]): string[] {
  const wanted = new Set(checkedTypes.map((type) => `check${type}`))
  const kept: string[] = []
  for (const code of declarations.toReversed()) {
    const [name = '', ...callees] = code.match(/\bcheck[A-Z]\w*/g) ?? []
    if (!wanted.has(name)) continue
    kept.unshift(code)
    for (const callee of callees) wanted.add(callee)
  }
  return kept
}

function generateChecks(shape: Shape): string[] {
  const check = (type: string, members: Member[]): string => {
    const fields = members.map((member) => `${member.name}: ${values.generateCheck(member)}`)
    const own = `shape<${type}>({\n${fields.join()}})`
    const wrapper = shape.shorthand ? 'textOr' : shape.checkedBy
    return `export const check${type}: Check = ${wrapper ? `${wrapper}(${own})` : own}`
  }
  const members = allMembers(shape, 'input')
  const whole = check(shape.input, members)
  if (shape.changes === undefined) return [whole]
  const changeable = members.filter((one) => !one.fixed)
  return [whole, check(shape.changes, changeable)]
}

/**
 * Generates the function that converts an input to a wire message. That function returns a single
 * object literal, so that the encoder sees the same object shape for all messages of a type.
 */
function generateWriter(shape: Shape): string {
  const members = ownMembers(shape, 'input')
  const hasPlace = values.needsPlace(shape)
  const property = (member: Member): string => {
    const place = (hasPlace ? '${at}.' : '') + member.name
    const value = member.flat ? generateFlatWrite(member) : values.generateWrite(member, place)
    return value === member.field.name ? value : `${member.field.name}: ${value}`
  }
  const isGiven = ({ name }: Member): string => `input.${name} !== undefined`
  const properties = members.map((member) =>
    member.field.partOf ? `...(${isGiven(member)} && { ${property(member)} })` : property(member),
  )
  const returns = members.every(({ field }) => field.partOf?.oneof.length === members.length)
    ? [...members.map((one) => `if (${isGiven(one)}) return { ${property(one)} }`), 'return {}']
    : [`return {\n${properties.join()}}`]
  const { input, shorthand } = shape
  // Updates use the same function, and may omit fields that are required at creation.
  const whole = shape.changes ? `Partial<${input}>` : input
  const parameter = shorthand ? `given: ${input} | string` : `input: ${whole}`
  const expand =
    shorthand &&
    `const input: ${input} = typeof given === 'string' ? { ${shorthand}: given } : given`
  const place = hasPlace ? ', at: string' : ''
  const head = `export function ${values.nameWriter(shape)}(${parameter}${place})`
  const alternatives = members.filter(({ field }) => field.partOf).map(({ name }) => name)
  const prelude = shape.prelude?.replace('ONEOF', JSON.stringify(alternatives))
  const body = [expand, prelude, ...returns].filter(Boolean).join('\n')
  return `${head}: MessageInputs['${shape.type.name}'] {\n${body}\n}${generateMaskPaths(shape)}`
}

function generateFlatWrite(member: Member): string {
  const shape = nestedShape(member)
  const call = `${values.nameWriter(shape)}(input)`
  const given = allMembers(shape, 'input').map(({ name }) => `input.${name}`)
  return member.required ? call : `(${given.join(' ?? ')}) === undefined ? null : ${call}`
}

function generateMaskPaths(shape: Shape): string {
  if (shape.changes === undefined && !shape.hasPaths) return ''
  const members = allMembers(shape, 'input').filter((one) => !one.fixed)
  const entries = members.map((one) => `${one.name}: '${one.mask ?? one.path}'`)
  const type = `Paths<${shape.changes ?? shape.input}>`
  return `\n\nexport const ${values.namePathTable(shape)}: ${type} = {\n${entries.join()}}`
}

function generateReader(shape: Shape): string {
  const members = ownMembers(shape, 'output')
  const flat = members
    .filter((one) => one.flat)
    .map((one) => `const ${one.field.name} = ${values.generateRead(one)}\n`)
  const properties = members.flatMap((member) => {
    if (!member.flat) return `${member.name}: ${values.generateRead(member)}`
    const inner = allMembers(nestedShape(member), 'output')
    return inner.map(({ name }) => `${name}: ${member.field.name}.${name}`)
  })
  const object = `{\n${properties.join()}}`
  const isSparse =
    (shape.isSparse ?? shape.input === shape.output) && members.some(values.mayBeUnset)
  const wire = `MessageOutputs['${shape.type.name}']`
  const head = `export function ${values.nameReader(shape)}(wire: ${wire})`
  const result = isSparse ? `withoutUnset<${shape.output}>(${object})` : object
  return `${head}: ${nameReturnedType(shape)} {\n${flat.join('')}return ${result}\n}`
}

/**
 * Generates the imports that `body` needs from hand-written modules and from the generated types.
 */
function generateImports(body: string, types: string): string {
  // Ignore comments, strings and property names when looking for the identifiers in use.
  const code = body.replaceAll(/\/\*[^]*?\*\/|'.*?'|(?<!\.)\.\w+|\w+\??:/g, '')
  const used = new Set(code.match(/\w+/g))
  const read = (name: string): string => readFileSync(join(projectRoot, 'sdk/base', name), 'utf8')
  const modules = {
    '../../proto/index.ts': 'export type MessageInputs export type MessageOutputs',
    '../base/field-codecs.ts': read('field-codecs.ts'),
    '../base/option-names.ts': body.includes('Fields<') ? read('option-names.ts') : '',
    '../base/shape.ts': /shape<|Fields</.test(body) ? read('shape.ts') : '',
    '../base/wire-values.ts': read('wire-values.ts'),
    '../base/zero-limits.ts': read('zero-limits.ts'),
    './types.ts': types,
  }
  const statements = Object.entries(modules).flatMap(([path, source]) => {
    const names = [...source.matchAll(/export (type|interface|const|function) (\w+)/g)]
      .filter(([, , name = '']) => used.has(name))
      .sort(([, , a = ''], [, , b = '']) => a.localeCompare(b, 'en'))
      .map(([, kind = '', name]) => (/type|interface/.test(kind) ? `type ${name}` : `${name}`))
    if (names.length === 0) return []
    const isTypes = names.every((name) => name.startsWith('type '))
    const list = isTypes
      ? `type { ${names.join().replaceAll('type ', '')} }`
      : `{ ${names.join()} }`
    return `import ${list} from '${path}'`
  })
  return statements.join('\n')
}

/** Formats all files as one text: starting the formatter is most of the generator's time. */
export function formatFiles(files: ReadonlyMap<string, string>): Map<string, string> {
  const border = '\n// The next file.\n'
  const input = [...files.values()].join(`\n${border}`)
  const args = [join(projectRoot, 'node_modules/.bin/biome'), 'format', '--stdin-file-path=all.ts']
  const all = execFileSync(process.execPath, args, { cwd: projectRoot, input, encoding: 'utf8' })
  const texts = all.split(border)
  return new Map([...files.keys()].map((path, at) => [path, texts[at] ?? '']))
}
