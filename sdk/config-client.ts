// Resources as a whole through the client: `client.config`.
// Owns: what a program declares, as resources; what an apply would change or has changed.
// Does not: compare (the server does), read files (schedctl does).

import type { MessageOutputs } from '../proto/index.ts'
import { type CalendarInput, wireCalendarOf } from './calendar-client.ts'
import type { Calls } from './calls.ts'
import type { NamespaceOptions } from './client-types.ts'
import { type ConnectionInput, wireConnectionOf } from './connection-client.ts'
import { type NamespaceSettings, wireNamespaceOf } from './namespace-client.ts'
import { wireQueueOf } from './queue-codec.ts'
import type { QueueInput } from './queue-types.ts'
import { applyResources } from './resource-apply.ts'
import type { Resource } from './resource-parts.ts'
import { wireScheduleOf } from './schedule-codec.ts'
import type { ScheduleInput } from './schedule-types.ts'
import { shortName } from './wire-values.ts'

export type ResourceKind = 'QUEUE' | 'SCHEDULE' | 'CALENDAR' | 'CONNECTION' | 'NAMESPACE'

export type { Resource }

/** What there shall be. */
export interface Declared {
  readonly namespaces?: readonly (NamespaceSettings & { readonly namespace: string })[]
  readonly queues?: readonly QueueInput[]
  readonly calendars?: readonly CalendarInput[]
  readonly connections?: readonly ConnectionInput[]
  readonly schedules?: readonly ScheduleInput[]
  /** As `export` gave them. */
  readonly resources?: readonly Resource[]
}

export interface ApplyOptions extends NamespaceOptions {
  /**
   * What has these labels, such as `owner=checkout`, and is not declared is deleted: of the kinds
   * that are declared.
   */
  readonly prune?: string
  /** More deletions than this: nothing is changed. Default 10. */
  readonly maxDeletions?: number
}

export interface ResourceChange {
  readonly kind: ResourceKind
  readonly id: string
  readonly action: 'NONE' | 'CREATE' | 'UPDATE' | 'DELETE'
  /** Values as JSON. */
  readonly fields: readonly { readonly path: string; readonly from: string; readonly to: string }[]
  /** Why it was not done. */
  readonly error: string | undefined
  /** What its owner should know though nothing failed, such as a credential that is missing. */
  readonly warnings: readonly string[]
}

export class ConfigClient {
  private readonly calls: Calls
  private readonly namespace: string

  constructor(calls: Calls, namespace: string) {
    this.calls = calls
    this.namespace = namespace
  }

  /** All resources of the namespace that fit, without what only the server sets. */
  async *export(
    options: NamespaceOptions & {
      readonly kinds?: readonly ResourceKind[]
      readonly labelSelector?: string
    } = {},
  ): AsyncGenerator<MessageOutputs['Resource'], void, undefined> {
    const { kinds = [], labelSelector = '', namespace = this.namespace } = options
    const asked = {
      namespace,
      labelSelector,
      kinds: kinds.map((k) => `RESOURCE_KIND_${k}` as const),
    }
    let pageToken = ''
    do {
      const page = await this.calls.call('ExportResources', { ...asked, pageToken }, options)
      yield* page.resources
      pageToken = page.nextPageToken
    } while (pageToken !== '')
  }

  /** What `apply` would change; nothing is. */
  diff(declared: Declared, options: ApplyOptions = {}): Promise<ResourceChange[]> {
    return this.send(declared, options, true)
  }

  /** Makes and changes what differs from what is declared, and leaves the rest alone. */
  apply(declared: Declared, options: ApplyOptions = {}): Promise<ResourceChange[]> {
    return this.send(declared, options, false)
  }

  private async send(
    declared: Declared,
    options: ApplyOptions,
    dryRun: boolean,
  ): Promise<ResourceChange[]> {
    const { namespace = this.namespace, prune = '', maxDeletions = 0, requestId, ...rest } = options
    const resources = resourcesOf(declared, namespace)
    const request = { namespace, resources, dryRun, prune, maxDeletions }
    const changes = await applyResources(
      (method, asked, named) => this.calls.call(method, asked, { ...rest, ...named }),
      requestId === undefined ? request : { ...request, requestId },
    )
    return changes.map((change) => ({
      kind: shortName('RESOURCE_KIND_', change.kind) as ResourceKind,
      id: change.resourceId,
      action: shortName('CHANGE_ACTION_', change.action) as ResourceChange['action'],
      fields: change.fields.map(({ path, oldValue: from, newValue: to }) => ({ path, from, to })),
      error: change.error?.message,
      warnings: change.warnings,
    }))
  }
}

/** In the order in which they need each other. */
function resourcesOf(declared: Declared, home: string): Resource[] {
  const { namespaces = [], queues = [], calendars = [], schedules = [], resources = [] } = declared
  const { connections = [] } = declared
  return [
    ...namespaces.map(({ namespace, ...settings }) => ({
      namespace: { ...wireNamespaceOf(settings).namespace, namespace },
    })),
    ...queues.map(({ queueId, namespace = home, ...settings }) => ({
      queue: { ...wireQueueOf(settings).queue, queueId, namespace },
    })),
    ...calendars.map(({ calendarId, namespace = home, ...settings }) => ({
      calendar: { ...wireCalendarOf(settings).calendar, calendarId, namespace },
    })),
    ...connections.map((input) => {
      const { connectionId } = input
      return { connection: wireConnectionOf(input, { connectionId, namespace: home }) }
    }),
    ...schedules.map((input) => {
      const schedule = wireScheduleOf(input)
      return { schedule: { ...schedule, namespace: schedule.namespace || home } }
    }),
    ...resources,
  ]
}
