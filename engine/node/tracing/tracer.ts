// A node's tracer. This file and OpenTelemetry's SDK are loaded only if a collector is configured.

import {
  defaultResource,
  detectResources,
  envDetector,
  resourceFromAttributes,
} from '@opentelemetry/resources'
import type { NodeConfig } from '#engine/kernel/config'
import type { TracingSettings } from '#engine/kernel/tracing-config'
import { version } from '#engine/kernel/version'
import type { TaskTracer } from '#engine/shard/task-tracer'
import { createOtlpExporter } from './otlp-exporter.ts'
import { SpanExport, type SpanExportOptions } from './span-export.ts'
import { buildEndedSpan } from './task-spans.ts'
import { TaskTrace } from './task-trace.ts'
import { formatHeaders, parseHeaders } from './trace-headers.ts'

export interface NodeTracer extends TaskTracer {
  /** Sends the remaining spans, if the collector takes them soon. Never rejects. */
  close(): Promise<void>
}

export function createTracer(
  config: NodeConfig,
  settings: TracingSettings,
  options: Pick<SpanExportOptions, 'clock' | 'warn'>,
): NodeTracer {
  const rules = { ...settings, clusterName: config.cluster.name }
  const own = resourceFromAttributes({
    'service.name': settings.serviceName,
    'service.version': version,
    'service.instance.id': `${config.cluster.name}/${config.node.id}`,
  })
  const spans: SpanExport = new SpanExport({
    ...options,
    exporter: createOtlpExporter(settings, (count, cause) => spans.recordDropped(count, cause)),
    resource: defaultResource()
      .merge(own)
      .merge(detectResources({ detectors: [envDetector] })),
  })
  return {
    record: (transitions, nowMs) => {
      for (const transition of transitions) {
        // This runs while a log entry is being applied, so it must not throw. A task with an
        // unreadable definition only loses its span.
        try {
          const span = buildEndedSpan(transition, rules, nowMs)
          if (span !== undefined) spans.add(span)
        } catch {
          spans.recordDropped(1, `task ${transition.task.key} can not be described`)
        }
      }
    },
    headersOf: (task) => {
      if (task.lease === undefined) return undefined
      return formatHeaders(new TaskTrace(task, rules).attempt(task.lease.token))
    },
    adopt: (headers) => {
      const context = parseHeaders(headers)
      return context && formatHeaders(context)
    },
    close: () => spans.close(),
  }
}
