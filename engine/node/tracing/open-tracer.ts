// Loads the tracer if the configuration or the environment names a collector.

import { systemClock } from '#base/clock'
import type { NodeConfig } from '#engine/kernel/config'
import { resolveTracingSettings } from '#engine/kernel/tracing-config'
import type { NodeLog } from '../process/log.ts'
import type { NodeTracer } from './tracer.ts'

export async function openTracer(
  config: NodeConfig,
  { logger }: NodeLog,
): Promise<NodeTracer | undefined> {
  const settings = resolveTracingSettings(config.tracing, process.env)
  if (settings === undefined) return undefined
  if (typeof settings === 'string') {
    logger.warn({ event: 'warning' }, `tracing is off: ${settings}`)
    return undefined
  }
  const { createTracer } = await import('./tracer.ts')
  const { url, sampleRatio } = settings
  logger.info({ event: 'tracing', url, sampleRatio }, 'tracing is on')
  return createTracer(config, settings, {
    clock: systemClock,
    warn: (message, fields) => logger.warn({ event: 'warning', url, ...fields }, message),
  })
}
