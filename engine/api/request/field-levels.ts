// Rejects requests that use a field too early in a rolling upgrade. The cluster's feature level
// says which features all nodes support, and each field declares the level that it needs (`since`
// in proto/fields.ts). An older node would silently drop a newer field (TOPOLOGY-13).

import protobuf from 'protobufjs'
import {
  assertLevel,
  computeClusterLevel,
  commandLevel,
  type KnownLevels,
} from '#engine/cluster/metadata/feature-levels'
import { SchedulerError } from '#engine/kernel/errors'
import { internalRoot, isFieldSet, snakeCase } from '#proto'
import { listFields, rootMessages } from '#proto/fields'
import type { Handler, Handlers } from './methods.ts'

type Message = Readonly<Record<string, unknown>>

/** Maps a field's path, such as `Schedule.taskTemplate.priority`, to the level that it needs. */
export type FieldLevels = ReadonlyMap<string, number>

const levelsOfRows: FieldLevels = new Map<string, number>(
  rootMessages
    .flatMap((message) => listFields(message).map((field) => ({ message, ...field })))
    .flatMap(({ message, path, since }) => (since ? [[`${message}.${path}`, since]] : [])),
)

interface Cluster {
  /** Returns whether the cluster has reached this build's level. It is cheaper than `levels`. */
  readonly isUpgraded: () => boolean
  readonly levels: () => KnownLevels
  /** Brings this node's metadata up to date. */
  readonly refresh: (timeoutMs: number) => Promise<void>
}

export function withFieldLevels(
  handlers: Handlers,
  cluster: Cluster,
  since: FieldLevels = levelsOfRows,
): Handlers {
  const entries = Object.entries(handlers).map(([path, handler]): [string, Handler] => {
    const checked: Handler = async (request, call) => {
      const type = internalRoot().lookupType(`sched.v1.${path.split('/')[1]}Request`)
      for (const { declared, given } of walkSetFields(type, request, { declared: '', given: '' })) {
        const level = since.get(declared)
        if (level !== undefined) assertFieldLevel(cluster.levels(), level, { declared, given })
      }
      return await handler(request, call)
    }
    const confirmed: Handler = (request, call) =>
      checked(request, call).catch((error: unknown) =>
        recheckLevelError(cluster, error, call.timeoutMs),
      )
    return [path, (request, call) => (cluster.isUpgraded() ? handler : confirmed)(request, call)]
  })
  return Object.fromEntries(entries)
}

/** What a caller can write instead of a field until the cluster has reached its level. */
const alternatives: Readonly<Record<string, string>> = {
  endDate: 'give end_time with a time of day, such as 2029-03-10T23:59:59+01:00',
  excludeDates: "exclude each of that day's times, or use a calendar",
}

function assertFieldLevel(known: KnownLevels, level: number, { declared, given }: Paths): void {
  try {
    assertLevel(known, level, given)
  } catch (error) {
    const alternative = alternatives[declared.split('.').at(-1) ?? '']
    if (alternative === undefined || !(error instanceof SchedulerError)) throw error
    const { code, message, metadata } = error
    throw new SchedulerError(code, `${message}; until then, ${alternative}`, { metadata })
  }
}

const levelErrors: ReadonlySet<string> = new Set(['UPGRADE_NOT_FINALIZED', 'NODE_TOO_OLD'])

/**
 * Rethrows a feature-level error only if it still holds with fresh metadata, and otherwise throws a
 * retryable error. A node whose metadata is behind assumes an older level, and that must
 * not make a client give up.
 */
async function recheckLevelError(
  cluster: Cluster,
  error: unknown,
  timeoutMs: number,
): Promise<never> {
  if (!(error instanceof SchedulerError) || !levelErrors.has(error.code)) throw error
  const assumed = computeClusterLevel(cluster.levels())
  await cluster.refresh(timeoutMs)
  const levels = cluster.levels()
  const level = computeClusterLevel(levels)
  const isBootstrapped = levels.state.nodes.length > 0
  // In the middle of an upgrade, too, the level in force may be above the one that was assumed.
  if (isBootstrapped && level < commandLevel && level <= assumed) throw error
  throw new SchedulerError(
    'NO_LEADER',
    "this node did not know the cluster's version yet; try again",
  )
}

interface Paths {
  /** The path in the form that `FieldLevels` uses. */
  readonly declared: string
  /** The path in the form that error messages use, such as `tasks[3].priority`. */
  readonly given: string
}

/** Yields the paths of all fields that are set in the message, including nested fields. */
function* walkSetFields(type: protobuf.Type, message: Message, at: Paths): Generator<Paths> {
  const parent = rootMessages.find((name) => name === type.name) ?? at.declared
  for (const field of type.fieldsArray) {
    if (!isFieldSet(field, message)) continue
    const { name, repeated, resolvedType } = field
    const declared = `${parent}.${name}`
    const given = at.given + snakeCase(name)
    yield { declared, given }
    if (!(resolvedType instanceof protobuf.Type)) continue
    for (const [position, item] of ([message[name]].flat() as Message[]).entries()) {
      const below = `${given}${repeated ? `[${position}]` : ''}.`
      yield* walkSetFields(resolvedType, item, { declared, given: below })
    }
  }
}
