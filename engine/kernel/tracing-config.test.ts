// Tests the tracing settings. A failure means that a node would trace without being asked, or send
// its spans to the wrong place.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tracingSchema, resolveTracingSettings } from './tracing-config.ts'

const endpoint = 'http://collector.test:4318'
const settings = (section: object | undefined, env: Record<string, string> = {}) =>
  resolveTracingSettings(tracingSchema.parse(section), env)

test('tracing is off without an endpoint, and where a variable says so', () => {
  assert.equal(settings(undefined, { OTEL_TRACES_SAMPLER: 'nonsense' }), undefined)
  assert.equal(settings({}, { OTEL_EXPORTER_OTLP_ENDPOINT: ' ' }), undefined)
  assert.equal(settings({ endpoint }, { OTEL_SDK_DISABLED: 'TRUE' }), undefined)
  assert.equal(settings({ endpoint }, { OTEL_TRACES_EXPORTER: 'none' }), undefined)
})

test('an exporter without an endpoint is told why nothing is traced', () => {
  assert.match(settings({}, { OTEL_TRACES_EXPORTER: 'otlp' }) as string, /no collector is named/)
})

test('variables override the section', () => {
  const url = `${endpoint}/v1/traces`
  const cases: readonly (readonly [Record<string, string>, object])[] = [
    [{}, { url, protocol: 'http/json', sampleRatio: 0.5, followsParent: true }],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: 'https://b.test/a/' }, { url: 'https://b.test/a/v1/traces' }],
    [{ OTEL_EXPORTER_OTLP_ENDPOINT: url }, { url }],
    [{ OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://b.test/a' }, { url: 'https://b.test/a' }],
    [{ OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf' }, { url, protocol: 'http/protobuf' }],
    [{ OTEL_TRACES_SAMPLER_ARG: '0.1' }, { sampleRatio: 0.1, followsParent: true }],
    [{ OTEL_TRACES_SAMPLER: 'always_on' }, { sampleRatio: 1, followsParent: false }],
    [{ OTEL_TRACES_SAMPLER: 'parentbased_always_off' }, { sampleRatio: 0, followsParent: true }],
  ]
  for (const [env, expected] of cases) {
    assert.partialDeepStrictEqual(settings({ endpoint, sampleRatio: 0.5 }, env), expected)
  }
})

test('a wrong variable is named, without its value', () => {
  const wrong = {
    OTEL_EXPORTER_OTLP_ENDPOINT: 'http://me:hush@b.test',
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'https://b.test/?key=hush',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    OTEL_TRACES_EXPORTER: 'zipkin',
    OTEL_TRACES_SAMPLER: 'xray',
    OTEL_TRACES_SAMPLER_ARG: '10%',
  }
  for (const [name, value] of Object.entries(wrong)) {
    const said = settings({ endpoint }, { [name]: value })
    assert.ok(typeof said === 'string' && said.startsWith(`${name} must`), name)
    assert.doesNotMatch(said, /hush/)
  }
  assert.throws(() => settings({ endpoint: 'localhost:4318' }), /must be an http or https URL/)
})
