// Global settings: endpoints, namespace, output, timeout and TLS files.

import { configPath, type Configuration, type Context, readConfiguration } from './config-file.ts'
import { UsageError } from '../process/failure.ts'
import { parseDuration, type TimeFormat, timeFormats } from '../input/times.ts'

export const outputFormats = ['table', 'wide', 'json', 'jsonl', 'yaml', 'name'] as const
export type OutputFormat = (typeof outputFormats)[number]

/** The addresses of `schedctl dev`. */
const defaultEndpoints = '127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420'

export interface GlobalFlags extends Omit<Context, 'endpoints'> {
  readonly endpoint?: string
  readonly context?: string
  readonly timeFormat?: string
  readonly columns?: string
  readonly headers: boolean
  readonly verbose?: boolean
}

export interface Sourced {
  readonly value: string
  /**
   * Where the value comes from, such as `flag --endpoint`, `SCHEDCTL_ENDPOINTS`, `context prod` or
   * `default`.
   */
  readonly origin: string
}

export interface Settings {
  readonly endpoints: readonly string[]
  readonly namespace: string
  readonly output: OutputFormat
  readonly timeoutMs: number
  readonly timeFormat: TimeFormat
  /** Upper-case names of the columns to show; empty for the format's default. */
  readonly columns: readonly string[]
  readonly headers: boolean
  readonly verbose: boolean
  readonly origins: Readonly<Record<SettingName, Sourced>>
  readonly contextName: string
}

const sources = {
  endpoints: { flag: '--endpoint', variable: 'SCHEDCTL_ENDPOINTS', fallback: defaultEndpoints },
  namespace: { flag: '--namespace', variable: 'SCHEDCTL_NAMESPACE', fallback: 'default' },
  output: { flag: '--output', variable: 'SCHEDCTL_OUTPUT', fallback: 'table' },
  timeout: { flag: '--timeout', variable: 'SCHEDCTL_TIMEOUT', fallback: '10s' },
  timeFormat: { flag: '--time-format', variable: 'SCHEDCTL_TIME_FORMAT', fallback: 'relative' },
  authority: { flag: '--authority', variable: 'SCHEDCTL_AUTHORITY', fallback: '' },
  certificate: { flag: '--certificate', variable: 'SCHEDCTL_CERTIFICATE', fallback: '' },
  certificateKey: { flag: '--certificate-key', variable: 'SCHEDCTL_CERTIFICATE_KEY', fallback: '' },
  apiKeyFile: { flag: '--api-key-file', variable: 'SCHEDCTL_API_KEY_FILE', fallback: '' },
}

type SettingName = keyof typeof sources

export async function resolveSettings(command: {
  optsWithGlobals(): GlobalFlags
}): Promise<Settings> {
  const flags = command.optsWithGlobals()
  const configuration = await readConfiguration()
  const name =
    flags.context ?? (process.env['SCHEDCTL_CONTEXT'] || configuration.currentContext) ?? ''
  const context = name === '' ? {} : requireContext(name, configuration)
  const origins = Object.fromEntries(
    Object.keys(sources).map((key) => [
      key,
      resolveSetting(key as SettingName, flags, context, name),
    ]),
  ) as Record<SettingName, Sourced>
  const { endpoints, namespace, output, timeout, timeFormat } = origins
  return {
    endpoints: parseEndpoints(endpoints),
    namespace: namespace.value,
    output: parseChoice(output, outputFormats),
    timeoutMs: parseDuration(timeout.value, timeout.origin),
    timeFormat: parseChoice(timeFormat, timeFormats),
    columns: (flags.columns ?? '')
      .split(',')
      .filter(Boolean)
      .map((column) => column.toUpperCase()),
    headers: flags.headers,
    verbose: flags.verbose === true,
    origins,
    contextName: name,
  }
}

/** The first of flag, environment variable, context and default wins. */
function resolveSetting(
  key: SettingName,
  flags: GlobalFlags,
  context: Context,
  name: string,
): Sourced {
  const { flag, variable, fallback } = sources[key]
  const given = flags[key === 'endpoints' ? 'endpoint' : key]
  if (given !== undefined) return { value: given, origin: `flag ${flag}` }
  const inherited = process.env[variable]
  if (inherited) return { value: inherited, origin: variable }
  const stored = key === 'timeFormat' ? undefined : context[key]
  if (stored !== undefined) return { value: [stored].flat().join(','), origin: `context ${name}` }
  return { value: fallback, origin: 'default' }
}

export function requireContext(name: string, configuration: Configuration): Context {
  const context = configuration.contexts[name]
  if (context !== undefined) return context
  const known = Object.keys(configuration.contexts)
  throw new UsageError(
    `there is no context "${name}"`,
    known.length === 0
      ? `${configPath()} has no contexts`
      : `${configPath()} has: ${known.join(', ')}`,
    `create it with "schedctl context set ${name} --endpoint host:port"`,
  )
}

function parseEndpoints({ value, origin }: Sourced): string[] {
  const endpoints = value.split(',').map((text) => text.trim())
  const wrong = endpoints.find((endpoint) => !/^[^\s/]+:\d{1,5}$/.test(endpoint))
  if (wrong === undefined) return endpoints
  throw new UsageError(
    `"${wrong}" is not an endpoint`,
    `it comes from ${origin}`,
    'write host:port, several separated by commas, for example 127.0.0.1:7400,127.0.0.1:7410',
  )
}

function parseChoice<T extends string>({ value, origin }: Sourced, choices: readonly T[]): T {
  const found = choices.find((one) => one === value)
  if (found !== undefined) return found
  throw new UsageError(
    `"${value}" is none of ${choices.join(', ')}`,
    `it comes from ${origin}`,
    `give one of ${choices.join(', ')}`,
  )
}
