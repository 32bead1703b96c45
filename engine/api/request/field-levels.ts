// Refuses a request that sets a field of a task, a schedule or a queue which is newer than the
// cluster's feature level (`since` in proto/fields.ts): an older node would drop it (TOPOLOGY-13).

import protobuf from 'protobufjs'
import {
  assertLevel,
  clusterLevelOf,
  commandLevel,
  type KnownLevels,
} from '#engine/cluster/metadata/feature-levels'
import { SchedulerError } from '#engine/kernel/errors'
import { internalRoot, snakeCase } from '#proto'
import { listFields } from '#proto/fields'
import { isSet } from './field-mask.ts'
import type { Handler, Handlers } from './methods.ts'

type Message = Readonly<Record<string, unknown>>

/** Feature levels by path, such as `Schedule.taskTemplate.priority`. */
export type FieldLevels = ReadonlyMap<string, number>

const definedMessages = ['Task', 'Schedule', 'Queue'] as const

const levelsOfRows: FieldLevels = new Map(
  definedMessages
    .flatMap((message) => listFields(message).map((field) => ({ message, ...field })))
    .flatMap(({ message, path, since }) => (since ? [[`${message}.${path}`, since]] : [])),
)

interface Cluster {
  /** Whether this build's level is in force. Cheap, unlike `levels`. */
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
  if (since.size === 0) return handlers
  const entries = Object.entries(handlers).map(([path, handler]): [string, Handler] => {
    const checked: Handler = async (request, call) => {
      const type = internalRoot().lookupType(`sched.v1.${path.split('/')[1]}Request`)
      for (const { declared, given } of setFields(type, request, { declared: '', given: '' })) {
        const level = since.get(declared)
        if (level !== undefined) assertLevel(cluster.levels(), level, given)
      }
      return await handler(request, call)
    }
    const confirmed: Handler = (request, call) =>
      checked(request, call).catch((error: unknown) => confirm(cluster, error, call.timeoutMs))
    return [path, (request, call) => (cluster.isUpgraded() ? handler : confirmed)(request, call)]
  })
  return Object.fromEntries(entries)
}

const levelErrors: ReadonlySet<string> = new Set(['UPGRADE_NOT_FINALIZED', 'NODE_TOO_OLD'])

/** A node that has just started assumes the oldest level, which must not make a client give up. */
async function confirm(cluster: Cluster, error: unknown, timeoutMs: number): Promise<never> {
  if (!(error instanceof SchedulerError) || !levelErrors.has(error.code)) throw error
  const assumed = clusterLevelOf(cluster.levels())
  await cluster.refresh(timeoutMs)
  const { state, finalized, heard } = cluster.levels()
  const levelOf = (node: number): number => Math.min(heard(node) ?? finalized, finalized)
  const possible = Math.min(...state.nodes.map(({ id }) => levelOf(id)))
  // In the middle of an upgrade, too, the level in force may be above the one that was assumed.
  if (possible < commandLevel && possible <= assumed) throw error
  const cause = 'this node has not learned the versions of all others yet'
  throw new SchedulerError('NO_LEADER', `${cause}: try again, and start any that has never run`)
}

interface Paths {
  /** As in `FieldLevels`. */
  readonly declared: string
  /** As an error names it: `tasks[3].priority`. */
  readonly given: string
}

/** The fields that are set, at every depth. */
function* setFields(type: protobuf.Type, message: Message, at: Paths): Generator<Paths> {
  const parent = definedMessages.find((name) => name === type.name) ?? at.declared
  for (const { name, partOf, repeated, resolvedType } of type.fieldsArray) {
    const value = message[name]
    // An `optional` field is set also at zero.
    if (partOf === null ? !isSet(value) : value === undefined || value === null) continue
    const declared = `${parent}.${name}`
    const given = at.given + snakeCase(name)
    yield { declared, given }
    if (!(resolvedType instanceof protobuf.Type)) continue
    for (const [position, item] of ([value].flat() as Message[]).entries()) {
      const below = `${given}${repeated ? `[${position}]` : ''}.`
      yield* setFields(resolvedType, item, { declared, given: below })
    }
  }
}
