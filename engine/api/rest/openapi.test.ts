// Tests /v1/openapi.json. A failure means that a client that is generated from it does not build,
// or disagrees with the REST gateway.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Validator } from '@seriousme/openapi-schema-validator'
import * as fc from '#fast-check'
import { fromJson, fromQuery, internalRoot, type JsonValue, type MessageName, toJson } from '#proto'
import { messageArbitrary } from '#proto/random-messages'
import { serviceNames } from '#engine/server/server'
import {
  parseRefName,
  type OpenApi,
  OpenApiChecker,
  type Parameter,
} from '../testing/openapi-checker.ts'
import { openApiDocument } from './openapi.ts'
import { type Route, Routes } from './routes.ts'

const routes = new Routes(serviceNames)
const text = JSON.stringify(openApiDocument(routes.all))
const { schemas } = (JSON.parse(text) as OpenApi).components
const checker = new OpenApiChecker(text)

const parsed = (json: string) => JSON.parse(json) as Record<string, unknown>

function routeAt(verb: string, path: string): Route {
  const found = routes.find(verb, path.replace(/\{\w+\}/g, 'x'))
  assert.ok(found !== undefined, `${verb} ${path}`)
  return found.route
}

test('an independent validator accepts the document, and not a damaged one', async () => {
  const validator = new Validator()
  assert.deepEqual(await validator.validate(parsed(text)), { valid: true })
  assert.equal(validator.version, '3.1')
  for (const [from, to] of [
    ['"in":"query"', '"in":"body"'],
    ['schemas/Task"', 'schemas/Nothing"'],
  ] as const) {
    assert.equal((await new Validator().validate(parsed(text.replace(from, to)))).valid, false, to)
  }
})

test('operations and routes correspond one to one', () => {
  const reached = checker.operations.map(({ verb, path, operationId, parameters }) => {
    const route = routeAt(verb, path)
    assert.equal(route.method.split('/')[1], operationId.replace(/\d$/, ''))
    const inPath = parameters.filter((one) => one.in === 'path').map(({ name }) => `{${name}}`)
    assert.deepEqual(inPath, path.match(/\{\w+\}/g) ?? [])
    return route
  })
  assert.equal(new Set(reached).size, routes.all.length)
  assert.equal(new Set(checker.operations.map((one) => one.operationId)).size, reached.length)
})

test('no two paths differ only in the names of their parameters', () => {
  const paths = [...new Set(checker.operations.map(({ path }) => path))]
  assert.equal(new Set(paths.map((path) => path.replace(/\{\w+\}/g, '{}'))).size, paths.length)
})

test('everything has a description, and every call names its role', () => {
  assert.deepEqual(text.match(/.{60}"description":""/g) ?? [], [])
  for (const { description } of checker.operations) assert.match(description, /^.+\n\nRole: \S/s)
  assert.match(checker.operation('CreateQueue').description, /Role: `admin`\.$/)
})

/** A value that the schema allows. */
function sampleOf(schema: Parameter['schema']): JsonValue {
  const whole = (schemas[parseRefName(schema)] ?? schema) as Readonly<Record<string, JsonValue[]>>
  const kind = (whole['format'] ?? whole['type'] ?? 'string') as string
  if (kind === 'array') return [sampleOf(schema.items ?? {})]
  if ('additionalProperties' in whole) return { key: 'x' }
  if (kind === 'int64' && schema.type === 'integer') return 7
  const samples: Readonly<Record<string, JsonValue>> = {
    int32: 7,
    int64: '7',
    uint64: '7',
    double: 1.5,
    boolean: true,
    object: {},
    string: 'x',
    byte: 'AQID',
    'date-time': '2027-03-01T10:00:00Z',
  }
  return whole['enum']?.at(-1) ?? whole['examples']?.[0] ?? samples[kind] ?? null
}

test('the gateway reads every query parameter', () => {
  const names = checker.operations.flatMap(({ verb, path, parameters }) =>
    parameters
      .filter((one) => one.in === 'query')
      .map(({ name, schema }) => {
        const { request } = routeAt(verb, path)
        const value = [sampleOf(schema)].flat()[0] as string
        const read = fromJson(request, fromQuery(request, new URLSearchParams({ [name]: value })))
        assert.notDeepEqual(read, fromJson(request, {}), name)
        return name
      }),
  )
  assert.ok(names.includes('filter.states'))
  assert.ok(names.some((name) => name.startsWith('filter.createTime.')))
})

test('the gateway reads every property of every message', () => {
  for (const [name, schema] of Object.entries(schemas)) {
    if (internalRoot().lookup(`.sched.v1.${name}`) === null) continue
    const properties = (schema['properties'] ?? {}) as Record<string, Parameter['schema']>
    for (const [key, property] of Object.entries(properties)) {
      const read = fromJson(name as MessageName, { [key]: sampleOf(property) })
      assert.notDeepEqual(read, fromJson(name as MessageName, {}), `${name}.${key}`)
    }
  }
})

test('whatever the gateway can write matches the schema of its answer', async () => {
  // Random messages also fill the fields that a node never returns.
  const lenient = new OpenApiChecker(text.replaceAll('"writeOnly":true', '"writeOnly":false'))
  for (const { verb, path, operationId } of lenient.operations) {
    const { response } = routeAt(verb, path)
    const arbitrary = messageArbitrary(internalRoot().lookupType(`sched.v1.${response}`))
    const matches = fc.property(arbitrary, (message) => {
      const written = JSON.stringify(toJson(response, message as never, { emptyLists: true }))
      // Nor does a node return doubles that are not finite.
      const json = parsed(written.replace(/"(NaN|-?Infinity)"/g, '0'))
      assert.deepEqual(lenient.answerProblems(operationId, 200, json), [])
    })
    await fc.assert(matches, { numRuns: 5, endOnFailure: true })
  }
})
