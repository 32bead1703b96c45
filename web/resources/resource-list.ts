// The card that lists the resources of one kind, with the buttons to create, edit and delete them.

import { type ComponentChildren, h } from 'preact'
import { apiEvents, get, post, type Query } from '../api/api.ts'
import { Action, card, type Column, empty, loaded, table } from '../controls/controls.ts'
import { type Field, FormButton, type Values } from '../controls/form.ts'
import { durationMs, formatSpan } from '../text/format.ts'
import { type Live, useEvent, useLive } from '../api/live.ts'
import type { PageProps } from '../api/session.ts'
import { EditButton } from './edit.ts'
import {
  collectionPath,
  buildResourceCommand,
  buildCreateHandlers,
  deleteOne,
  makeEditable,
  idOf,
} from './kind.ts'
import { type Kind, pathOf, type Resource } from './kind.ts'

/** Limits the pages of one list. No kind has more than 10,000 resources, but pages may be short. */
const requestsMax = 100

/** Fetches all pages of a list. `field` names the response field that holds the items. */
export async function listAll<R>(at: string, field: string, query: Query = {}): Promise<R[]> {
  const all: R[] = []
  let pageToken = ''
  for (let i = 0; i < requestsMax; i += 1) {
    const page = (await get(at, { ...query, pageSize: '1000', pageToken })) as Record<
      string,
      unknown
    >
    all.push(...((page[field] ?? []) as R[]))
    pageToken = (page['nextPageToken'] ?? '') as string
    if (pageToken === '') return all
  }
  throw new Error(`The list has more than ${requestsMax} pages. Use schedctl for it.`)
}

/** Polls like `useLive`, and also reloads immediately after the user changes something. */
export function useFresh<T>(key: string, everyMs: number, load: () => Promise<T>): Live<T> {
  const live = useLive(key, everyMs, load)
  useEvent(apiEvents, 'changed', live.reload)
  return live
}

export function useList<R>(at: string, field: string): Live<readonly R[]> {
  return useFresh(`all ${at}`, 5_000, () => listAll<R>(at, field))
}

export function useResources<R extends Resource>(kind: Kind<R>, namespace: string) {
  return useList<R>(collectionPath(kind, namespace), kind.listField)
}

export const nameField = (idField: string): Field => ({
  name: 'id',
  label: 'Name',
  api: idField,
  isRequired: true,
})

export function newButton<R extends Resource>(
  kind: Kind<R>,
  { route, session }: PageProps,
  { initial = {}, isMain = false }: { readonly initial?: Values; readonly isMain?: boolean } = {},
): ComponentChildren {
  if (!session.mayCall(kind.changedBy, route.namespace)) return null
  const label = `New ${kind.noun}`
  // Immutable settings are read-only when editing, but can be set at creation.
  const settings = kind.settings.map((setting) => ({ ...setting, isFixed: false }))
  const fields = [nameField(kind.idField), ...settings]
  const form = { title: label, button: 'Create', fields, initial }
  return h(FormButton, {
    label,
    isMain,
    form: { ...form, ...buildCreateHandlers(kind, route.namespace) },
  })
}

export function deleteButton<R extends Resource>(
  kind: Kind<R>,
  resource: R,
  consequence: string | (() => Promise<string>),
): ComponentChildren {
  return h(Action, {
    label: 'Delete',
    name: `Delete ${kind.noun} ${idOf(kind, resource)}`,
    isDangerous: true,
    isQuiet: true,
    question: consequence,
    command: buildResourceCommand(kind, resource, 'delete'),
    act: (requestId) => deleteOne(kind, resource, requestId),
  })
}

/**
 * Renders the Test button of a connection or channel. The API reports a failed test in a successful
 * response.
 */
export function testButton<R extends Resource>(kind: Kind<R>, resource: R, success: string) {
  const id = idOf(kind, resource)
  const act = async (): Promise<string> => {
    const answer = await post<'TestConnectionResponse'>(`${pathOf(kind, resource)}:test`)
    if (answer.error !== undefined) throw new Error(`${id} fails: ${answer.error.message}`)
    return `${id} ${success} (${formatSpan(durationMs(answer.duration))}).`
  }
  const command = buildResourceCommand(kind, resource, 'test')
  return h(Action, { label: 'Test', name: `Test ${kind.noun} ${id}`, isQuiet: true, act, command })
}

export interface Listing<R extends Resource> {
  readonly kind: Kind<R>
  readonly title: string
  /** A sentence that explains what these resources are for. It is shown while the list is empty. */
  readonly purpose: string
  /** The columns that follow the name column. */
  readonly columns: readonly Column<R>[]
  /** The initial values of the creation form. */
  readonly initial?: Values
  /** Returns the confirmation prompt that describes the effects of deleting the resource. */
  readonly consequence: (resource: R) => string | (() => Promise<string>)
  readonly moreActions?: (resource: R) => ComponentChildren
}

export function ResourceCard<R extends Resource & { readonly description?: string }>(
  props: PageProps & { readonly listing: Listing<R> },
): ComponentChildren {
  const { route, session, listing } = props
  const { kind, title, purpose, initial = {} } = listing
  const live = useResources(kind, route.namespace)
  const buttons = (row: R): ComponentChildren => [
    listing.moreActions?.(row),
    h(EditButton<R>, { of: makeEditable(kind, row), isQuiet: true }),
    deleteButton(kind, row, listing.consequence(row)),
  ]
  const mayChange = session.mayCall(kind.changedBy, route.namespace)
  const columns: Column<R>[] = [
    {
      title: 'Name',
      isLong: true,
      cell: (row) => withDescription(idOf(kind, row), row.description),
    },
    ...listing.columns,
    ...(mayChange ? [{ title: '', isActions: true, cell: buttons }] : []),
  ]
  const none = empty(`No ${kind.noun}s`, purpose)
  return card(
    { title, actions: newButton(kind, props, { initial }) },
    loaded(live, (rows) => table(rows, { keyOf: (row) => idOf(kind, row), none }, columns)),
  )
}

/** Renders a name with its description below it. */
export function withDescription(
  name: ComponentChildren,
  description?: ComponentChildren,
): ComponentChildren {
  return h(
    'div',
    { class: 'described' },
    name,
    description && h('p', { class: 'note' }, description),
  )
}
