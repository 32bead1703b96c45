// Sets up OpenTelemetry in this process as an application would, with spans kept in memory.

import { context, trace, type Tracer } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'

export function setUpTracing(): { readonly tracer: Tracer; readonly ended: InMemorySpanExporter } {
  const ended = new InMemorySpanExporter()
  const spanProcessors = [new SimpleSpanProcessor({ exporter: ended })]
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable())
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }))
  return { tracer: trace.getTracer('application'), ended }
}
