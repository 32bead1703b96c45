// The OTLP/HTTP span exporter, for JSON or protobuf. It is built from the same parts as
// OpenTelemetry's two ready-made exporters. Those are not used because they report the spans that a
// collector rejects only to a global logger.

import { readFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { OTLPExporterBase } from '@opentelemetry/otlp-exporter-base'
import {
  convertLegacyHttpOptions,
  createOtlpHttpExportDelegate,
} from '@opentelemetry/otlp-exporter-base/node-http'
import {
  JsonTraceSerializer,
  ProtobufTraceSerializer,
  TraceExporterMetricsHelper,
} from '@opentelemetry/otlp-transformer'
import type { SpanExporter } from '@opentelemetry/sdk-trace'
import type { TracingSettings } from '#engine/kernel/tracing-config'

const encodings = {
  'http/json': { serializer: JsonTraceSerializer, contentType: 'application/json' },
  'http/protobuf': { serializer: ProtobufTraceSerializer, contentType: 'application/x-protobuf' },
} as const

const reasonCharsMax = 300

/**
 * Creates the exporter. It reads the standard OTEL_* variables for headers, compression and the
 * timeout by itself.
 */
export function createOtlpExporter(
  { url, protocol }: Pick<TracingSettings, 'url' | 'protocol'>,
  onRejected: (count: number, cause: string) => void,
): SpanExporter {
  const { serializer, contentType } = encodings[protocol]
  const listening: typeof serializer = {
    serializeRequest: (spans) => serializer.serializeRequest(spans),
    deserializeResponse(bytes) {
      const response = serializer.deserializeResponse(bytes)
      const { rejectedSpans = 0, errorMessage } = response.partialSuccess ?? {}
      // In JSON, a 64-bit count may be a string.
      const count = Number(rejectedSpans)
      const why = errorMessage ? ` (${errorMessage.slice(0, reasonCharsMax)})` : ''
      if (count > 0) onRejected(count, `the collector rejected some${why}`)
      return response
    },
  }
  const headers = { 'Content-Type': contentType }
  const given = { url, httpAgentOptions: createAgent }
  const options = convertLegacyHttpOptions(given, 'TRACES', 'v1/traces', headers)
  const name = 'otlp_http_span_exporter'
  return new OTLPExporterBase(
    createOtlpHttpExportDelegate(options, listening, name, TraceExporterMetricsHelper, undefined),
  )
}

/** The library's own agent would send the spans and their credentials to `http_proxy`. */
function createAgent(protocol: string): Agent {
  if (protocol === 'http:') return new Agent({ keepAlive: true })
  const [ca, cert, key] = ['CERTIFICATE', 'CLIENT_CERTIFICATE', 'CLIENT_KEY'].map(readTlsFile)
  return new SecureAgent({ keepAlive: true, ca, cert, key })
}

/** Reads the file that an OTEL_* variable names. As in the library, a missing one is left out. */
function readTlsFile(name: string): Buffer | undefined {
  const path = [`OTEL_EXPORTER_OTLP_TRACES_${name}`, `OTEL_EXPORTER_OTLP_${name}`]
    .map((variable) => process.env[variable])
    .find((value) => value?.trim())
  try {
    return path === undefined ? undefined : readFileSync(path)
  } catch {
    return undefined
  }
}
