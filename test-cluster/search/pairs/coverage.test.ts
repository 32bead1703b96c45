// Checks the coverage of the tests that combine options in pairs. A failure means that a new option
// is neither tested nor exempted, two values are never combined, or the manual no longer has a
// statement that a checker quotes.
// Run: slow

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { objectTypeOf } from '#engine/api/rest/openapi-schemas'
import { behaviorOf, internalRoot, isFieldSet } from '#proto'
import { firstSeed } from '#seeds'
import { generateCases } from './cases.ts'
import { excuses } from './excuses.ts'
import { scheduleOptions, taskOptions, timetable } from './options.ts'
import { buildQueue, buildSchedule, buildTask } from './requests.ts'
import { promises } from './verdicts.ts'

const cases = generateCases(firstSeed)
const excused = new Set(excuses.flatMap(([, names]) => names))
const typeOf = (name: string): protobuf.Type => internalRoot().lookupType(`sched.v1.${name}`)

/** `Message.field`, and the values of enums, as far as a caller can set them. */
function* optionsOf(type: protobuf.Type): Iterable<string> {
  for (const field of type.fieldsArray.filter((one) => behaviorOf(one) !== 'OUTPUT_ONLY')) {
    const [name, inner] = [`${type.name}.${field.name}`, objectTypeOf(field)]
    yield name
    if (excused.has(name)) continue
    if (inner !== undefined) yield* optionsOf(inner)
    const { resolvedType: named } = field
    if (!(named instanceof protobuf.Enum)) continue
    yield* excused.has(named.name) ? [named.name] : Object.keys(named.values).slice(1)
  }
}

function* setIn(type: protobuf.Type, message: object): Iterable<string> {
  for (const [name, value] of Object.entries(message)) {
    const field = type.fields[name] ?? assert.fail(`${type.name} has no ${name}`)
    if (!isFieldSet(field, message)) continue
    const inner = objectTypeOf(field)
    yield `${type.name}.${name}`
    for (const one of [value].flat()) yield* inner === undefined ? [String(one)] : setIn(inner, one)
  }
}

test('every option of the schema is set by a case, or excused', () => {
  const set = new Set(
    cases.flatMap((c) => [
      ...setIn(typeOf('Queue'), buildQueue(c)),
      ...(c.subject === 'schedule'
        ? setIn(typeOf('Schedule'), buildSchedule(c))
        : timetable.tasksDue.flatMap((due, at) => [
            ...setIn(typeOf('Task'), buildTask(c, at, due, 0)),
          ])),
    ]),
  )
  const all = new Set(['Task', 'Schedule', 'Queue'].flatMap((name) => [...optionsOf(typeOf(name))]))
  const left = [...all].filter((name) => !set.has(name) && !excused.has(name))
  assert.deepEqual(left, [], 'add these to options.ts and requests.ts, or to excuses.ts')
  assert.deepEqual(
    [...excused].filter((name) => !all.has(name)),
    [],
    'these excuses are for nothing',
  )
})

test('every two values of different options meet in a case', () => {
  for (const options of [taskOptions, scheduleOptions]) {
    const own = cases.filter(({ subject }) => subject === options.subject[0])
    const entries = Object.entries<readonly unknown[]>(options)
    for (const [a, ofA] of entries) {
      for (const [b, ofB] of entries.filter(([name]) => name > a)) {
        const met = new Set(own.map((c) => `${Reflect.get(c, a)}|${Reflect.get(c, b)}`))
        assert.equal(met.size, ofA.length * ofB.length, `${a} and ${b}`)
      }
    }
  }
})

test('every promise is on the page that it cites', () => {
  for (const { name, cites } of promises) {
    const [page, words] = cites
    const text = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8')
    assert.ok(text.replaceAll(/\s+(\/\/ )?/g, ' ').includes(words), `${name}: "${words}"`)
  }
})
