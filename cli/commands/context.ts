// `schedctl context …` manages contexts, which are named sets of global options such as endpoints.
// `schedctl config view` shows the effective settings and where each comes from.

import { resolve } from 'node:path'
import { command } from '../session/command.ts'
import { configPath, readConfiguration, writeConfiguration } from '../settings/config-file.ts'
import { UsageError } from '../process/failure.ts'
import { text } from '../views/task-kinds.ts'
import type { Json, Kind } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { requireContext, type GlobalFlags } from '../settings/settings.ts'
import { formatPairs } from '../output/table.ts'
import { withoutUndefined } from '../input/values.ts'

export const contextCommands = [
  command({ usage: 'list', summary: 'list contexts; a star marks the current one', run: list }),
  command({ usage: 'use <name>', summary: 'make a context the current one', run: use }),
  command({ usage: 'set <name>', summary: 'save the given global options by name', run: set }),
  command({ usage: 'delete <name>', summary: 'delete a context', run: remove }),
]

export const configCommands = [
  command({
    usage: 'view',
    summary: 'show the effective settings',
    options: { '--show-origin': 'also show where each value comes from' },
    run: view,
  }),
]

const contextKind: Kind = {
  name: 'context',
  plural: 'contexts',
  idField: 'name',
  columns: [
    { header: 'CURRENT', cell: (one) => (one['current'] === true ? '*' : '') },
    { header: 'NAME', cell: (one) => text(one['name']) },
    { header: 'ENDPOINTS', cell: (one) => ((one['endpoints'] ?? []) as string[]).join(',') },
    { header: 'NAMESPACE', cell: (one) => text(one['namespace']) },
    { header: 'OUTPUT', cell: (one) => text(one['output']) },
    { header: 'TIMEOUT', cell: (one) => text(one['timeout']) },
  ],
}

async function list({ out }: Session): Promise<void> {
  const { contexts, currentContext } = await readConfiguration()
  const names = Object.keys(contexts).sort()
  const items = names.map((name): Json => {
    return { name, current: name === currentContext, ...contexts[name] }
  })
  const remedy = '"schedctl context set <name> -e host:port" makes one'
  const none = `no contexts in ${configPath()}; ${remedy}`
  await out.list(contextKind, [items], none)
}

async function use({ out }: Session, _: object, name: string): Promise<void> {
  const configuration = await readConfiguration()
  requireContext(name, configuration)
  await writeConfiguration({ ...configuration, currentContext: name })
  out.line(`context/${name} is the current one`)
}

/** Saves the given global options in a context. Its other settings keep their stored values. */
async function set(session: Session, _: object, name: string): Promise<void> {
  const flags = session.parsed.optsWithGlobals<GlobalFlags>()
  if (!/^[A-Za-z0-9_.-]{1,63}$/.test(name)) {
    throw new UsageError(
      `"${name}" is not a name for a context`,
      'names have 1 to 63 of [A-Za-z0-9_.-]',
      'choose another one',
    )
  }
  const { endpoints } = session.settings
  const given = withoutUndefined({
    endpoints: flags.endpoint === undefined ? undefined : endpoints,
    namespace: flags.namespace,
    output: flags.output,
    timeout: flags.timeout,
    authority: toAbsolutePath(flags.authority),
    certificate: toAbsolutePath(flags.certificate),
    certificateKey: toAbsolutePath(flags.certificateKey),
    apiKeyFile: toAbsolutePath(flags.apiKeyFile),
  })
  if (Object.keys(given).length === 0) {
    throw new UsageError(
      'nothing to store',
      'no setting was given: --endpoint, --namespace, --output, --timeout, --authority, …',
      `write for example schedctl context set ${name} --endpoint 10.0.0.1:7400,10.0.0.2:7400`,
    )
  }
  const configuration = await readConfiguration()
  const context = { ...configuration.contexts[name], ...given }
  const contexts = { ...configuration.contexts, [name]: context }
  const path = await writeConfiguration({ ...configuration, contexts })
  session.out.line(`context/${name} stored in ${path}`)
  if (configuration.currentContext === name) return
  session.out.note(`"schedctl context use ${name}" makes it the current one`)
}

/**
 * Makes a path absolute, because a context can be used from any working directory. The special
 * value "system" is kept as it is.
 */
function toAbsolutePath(file: string | undefined): string | undefined {
  return file === undefined || file === 'system' ? file : resolve(file)
}

async function remove({ out }: Session, _: object, name: string): Promise<void> {
  const configuration = await readConfiguration()
  requireContext(name, configuration)
  const { [name]: _deleted, ...contexts } = configuration.contexts
  const { currentContext } = configuration
  const current = currentContext === undefined || currentContext === name ? {} : { currentContext }
  await writeConfiguration({ ...current, contexts })
  out.line(`context/${name} deleted`)
}

async function view({ out, settings }: Session, { showOrigin = false }): Promise<void> {
  const { origins, contextName } = settings
  if (await out.printDocument({ file: configPath(), context: contextName, settings: origins }))
    return
  const pairs = Object.entries(origins).map(([name, { value, origin }]): [string, string] => [
    name,
    showOrigin && value !== '' ? `${value}  (${origin})` : value,
  ])
  const head: [string, string][] = [
    ['file', configPath()],
    ['context', contextName],
  ]
  for (const line of formatPairs([...head, ...pairs])) out.line(line)
}
