// A `Kind` describes a type of resource, such as queues or calendars, that has the API's standard
// create, update and delete methods. This file builds the API calls and the equivalent schedctl
// commands from that description.

import type { ResourceNames } from '#proto/fields'
import { changeAfterDryRun, get, patch, remove } from '../api/api.ts'
import type { Values } from '../controls/form.ts'
import { type CommandOptions, schedctl } from '../text/schedctl.ts'
import type { Method } from '../api/session.ts'
import {
  findChangedSettings,
  buildMessage,
  buildSettingOptions,
  type Setting,
  toFormValues,
} from './setting.ts'

export interface Resource {
  readonly namespace?: string
  readonly etag?: string
}

export interface Kind<R extends Resource> extends ResourceNames {
  readonly idField: keyof R & string
  readonly changedBy: Method
  readonly settings: readonly Setting[]
  /** True if the kind's update has no `validateOnly`. */
  readonly lacksDryRun?: boolean
  /** Returns the values of the settings that exist only in the form and are not sent to the API. */
  readonly virtualValues?: (resource: R) => Values
  /** Throws a `FieldError` for a value that the API would store, but that could not work. */
  readonly check?: (changes: R, namespace: string) => Promise<void>
  /** Builds the schedctl options, for a kind whose options do not map one to one to its fields. */
  readonly options?: typeof buildSettingOptions
}

/** Everything that an edit form needs to save a resource and to handle concurrent changes to it. */
export interface Editable<R> {
  /** The name to use in messages, such as `queue mail`. */
  readonly name: string
  readonly intro?: string
  readonly settings: readonly Setting[]
  readonly resource: R
  readonly valuesOf: (resource: R) => Values
  readonly reread: () => Promise<R>
  /** Rejects with ABORTED if `base` is no longer the current state. */
  readonly save: (change: Change<R>, requestId: string) => Promise<unknown>
  readonly command: (change: Change<R>) => string
}

export interface Change<R> {
  readonly base: R
  readonly values: Values
  readonly changed: readonly Setting[]
}

type Named = Pick<Kind<Resource>, 'collection' | 'isOfCluster'>

export function collectionPath({ collection, isOfCluster }: Named, namespace: string): string {
  const scope = isOfCluster === true ? '' : `/namespaces/${encodeURIComponent(namespace)}`
  return `/v1${scope}/${collection}`
}

export const idOf = <R extends Resource>(kind: Kind<R>, resource: R): string =>
  String(resource[kind.idField] ?? '')

export function pathOf<R extends Resource>(kind: Kind<R>, resource: R): string {
  const id = encodeURIComponent(idOf(kind, resource))
  return `${collectionPath(kind, resource.namespace ?? '')}/${id}`
}

/** Builds a command on a resource, such as `schedctl queue pause mail --namespace shop`. */
export function buildResourceCommand<R extends Resource>(
  kind: Kind<R>,
  resource: R,
  verb: string,
  options: CommandOptions = {},
): string {
  const namespace = kind.isOfCluster === true ? undefined : resource.namespace
  return schedctl(`${kind.command} ${verb}`, [idOf(kind, resource)], { ...options, namespace })
}

/**
 * Returns the `send` and `command` functions of a form that creates a resource. The form's field
 * `id` holds the new resource's id.
 */
export function buildCreateHandlers<R extends Resource>(kind: Kind<R>, namespace: string) {
  const given = (values: Values): Setting[] => findChangedSettings(kind.settings, {}, values)
  const named = (id: string) => ({ namespace, [kind.idField]: id }) as unknown as R
  return {
    async send(values: Values, requestId: string): Promise<string> {
      const id = (values['id'] ?? '').trim()
      const resource = { ...buildMessage(given(values), values), ...named(id) }
      await kind.check?.(resource, namespace)
      await changeAfterDryRun('POST', collectionPath(kind, namespace), {
        [kind.field]: resource,
        requestId,
      })
      return `Created ${kind.noun} ${id}.`
    },
    command(values: Values): string {
      const options = (kind.options ?? buildSettingOptions)(given(values), values)
      return buildResourceCommand(
        kind,
        named((values['id'] ?? '').trim() || 'NAME'),
        'create',
        options,
      )
    },
  }
}

/** Returns the changed settings, and those whose values the server would erase along with them. */
function listSentSettings<R>(all: readonly Setting[], { changed, values }: Change<R>): Setting[] {
  const paths = changed.flatMap((one) => one.paths ?? [])
  return all.filter(
    (one) => changed.includes(one) || (paths.includes(one.name) && values[one.name]),
  )
}

export function makeEditable<R extends Resource>(kind: Kind<R>, resource: R): Editable<R> {
  const at = pathOf(kind, resource)
  return {
    name: `${kind.noun} ${idOf(kind, resource)}`,
    settings: kind.settings,
    resource,
    valuesOf: (one) => ({ ...toFormValues(kind.settings, one), ...kind.virtualValues?.(one) }),
    reread: async () => ((await get(at)) as Record<string, unknown>)[kind.field] as R,
    async save(change, requestId) {
      const { base, values } = change
      const changed = listSentSettings(kind.settings, change)
      // The mask names only the changed fields, so fields that this form does not know are
      // preserved.
      const updateMask = changed.map(({ name }) => name).join(',')
      const changes = { ...buildMessage(changed, values), etag: base.etag }
      const request = { [kind.field]: changes, updateMask, requestId }
      await kind.check?.(changes as R, resource.namespace ?? '')
      await (kind.lacksDryRun ? patch(at, request) : changeAfterDryRun('PATCH', at, request))
    },
    command(change) {
      const { base, values } = change
      const options = (kind.options ?? buildSettingOptions)(
        listSentSettings(kind.settings, change),
        values,
        toFormValues(kind.settings, base),
      )
      return buildResourceCommand(kind, resource, 'update', options)
    },
  }
}

export async function deleteOne<R extends Resource>(
  kind: Kind<R>,
  resource: R,
  requestId: string,
): Promise<string> {
  await remove(pathOf(kind, resource), { requestId })
  return `Deleted ${kind.noun} ${idOf(kind, resource)}.`
}
