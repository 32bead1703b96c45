// The `tracing` section of a node's configuration, and OpenTelemetry's variables that override it.

import { z } from 'zod'

const endpointAdvice =
  'must be an http or https URL without user, password or query, such as http://localhost:4318'

const noEndpoint =
  'OTEL_TRACES_EXPORTER is otlp, but no collector is named; set tracing.endpoint or ' +
  'OTEL_EXPORTER_OTLP_ENDPOINT, such as http://localhost:4318'

export const tracingSchema = z
  .strictObject({
    endpoint: z
      .string()
      .refine(isEndpoint, `${endpointAdvice}; credentials go in OTEL_EXPORTER_OTLP_HEADERS`)
      .optional()
      .describe(
        'The base URL of an OTLP/HTTP collector. If it is not set, the node records no spans.',
      ),
    sampleRatio: z
      .number()
      .min(0)
      .max(1)
      .default(1)
      .describe(
        'The fraction of tasks to trace. It applies only to tasks that have no trace context of ' +
          'their own.',
      ),
    serviceName: z
      .string()
      .min(1)
      .max(255)
      .default('schedd')
      .describe('The service.name of all spans of this node.'),
  })
  .prefault({})
  .describe('These settings control the OpenTelemetry traces of tasks.')

export type TracingConfig = z.infer<typeof tracingSchema>

export interface TracingSettings {
  /** The URL to which spans are posted. */
  readonly url: string
  readonly protocol: 'http/json' | 'http/protobuf'
  readonly serviceName: string
  readonly sampleRatio: number
  /**
   * If true, a task with a trace context follows its caller's sampling instead of `sampleRatio`.
   */
  readonly followsParent: boolean
}

type Environment = Readonly<Record<string, string | undefined>>
type Variables = (name: string) => string | undefined

/**
 * Combines the configuration with the OTEL_ variables. Returns undefined if tracing is off, or a
 * message if it is off because a variable is invalid. That must not keep the node from starting,
 * since platforms set these variables for every process.
 */
export function resolveTracingSettings(
  config: TracingConfig,
  env: Environment,
): TracingSettings | string | undefined {
  // OpenTelemetry treats an empty variable as unset.
  const read: Variables = (name) => env[`OTEL_${name}`]?.trim() || undefined
  const exporters = (read('TRACES_EXPORTER') ?? 'otlp').toLowerCase().split(/\s*,\s*/)
  if (read('SDK_DISABLED')?.toLowerCase() === 'true' || exporters.includes('none')) return undefined
  const exact = read('EXPORTER_OTLP_TRACES_ENDPOINT')
  const endpoint = exact ?? read('EXPORTER_OTLP_ENDPOINT') ?? config.endpoint
  if (endpoint === undefined) {
    const isAskedFor = read('TRACES_EXPORTER') !== undefined && exporters.includes('otlp')
    return isAskedFor ? noEndpoint : undefined
  }
  if (!exporters.includes('otlp')) return 'OTEL_TRACES_EXPORTER must be otlp or none'
  if (!isEndpoint(endpoint)) {
    return `OTEL_EXPORTER_OTLP_${exact === undefined ? '' : 'TRACES_'}ENDPOINT ${endpointAdvice}`
  }
  const protocol = read('EXPORTER_OTLP_TRACES_PROTOCOL') ?? read('EXPORTER_OTLP_PROTOCOL')
  if (protocol?.startsWith('http/') === false) {
    return 'OTEL_EXPORTER_OTLP_PROTOCOL must be http/json or http/protobuf, usually on port 4318'
  }
  const sampling = resolveSampling(config, read)
  if (typeof sampling === 'string') return sampling
  return {
    url: exact ?? `${endpoint.replace(/\/(v1\/traces\/?)?$/, '')}/v1/traces`,
    protocol: protocol === 'http/protobuf' ? protocol : 'http/json',
    serviceName: config.serviceName,
    ...sampling,
  }
}

function resolveSampling(
  config: TracingConfig,
  read: Variables,
): Pick<TracingSettings, 'sampleRatio' | 'followsParent'> | string {
  const name = read('TRACES_SAMPLER')?.toLowerCase() ?? 'parentbased_traceidratio'
  const followsParent = name.startsWith('parentbased_')
  const root = name.replace(/^parentbased_/, '')
  if (root === 'always_on') return { followsParent, sampleRatio: 1 }
  if (root === 'always_off') return { followsParent, sampleRatio: 0 }
  if (root !== 'traceidratio') {
    return (
      'OTEL_TRACES_SAMPLER must be always_on, always_off or traceidratio, ' +
      'optionally prefixed with parentbased_'
    )
  }
  const sampleRatio = Number(read('TRACES_SAMPLER_ARG') ?? config.sampleRatio)
  if (sampleRatio >= 0 && sampleRatio <= 1) return { followsParent, sampleRatio }
  return 'OTEL_TRACES_SAMPLER_ARG must be a number from 0 to 1'
}

/** Validates an endpoint. It is logged, so credentials and queries are not allowed in it. */
function isEndpoint(text: string): boolean {
  const url = URL.parse(text)
  if (url === null || !['http:', 'https:'].includes(url.protocol)) return false
  return url.username === '' && url.password === '' && !/[?#\s]/.test(text)
}
