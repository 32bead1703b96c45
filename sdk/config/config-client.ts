// `client.config`: declarative export, diff and apply of resources. The server computes the diff.

import type { MessageOutputs } from '../../proto/index.ts'
import { toWireCalendar } from '../resources/calendar-client.ts'
import type { Calls } from '../calls/calls.ts'
import type { NamespaceOptions } from '../calls/client-types.ts'
import { connectionToWire } from '../generated/to-wire.ts'
import type {
  CalendarInput,
  ConnectionInput,
  NamespaceSettings,
  QueueInput,
  RuleInput,
  ScheduleInput,
} from '../generated/types.ts'
import { joinKeySlices } from './key-slices.ts'
import { toWireNamespace } from '../resources/namespace-client.ts'
import { toWireRule } from '../resources/notification-client.ts'
import { toWireQueue } from '../resources/queue-client.ts'
import { applyResources } from './resource-apply.ts'
import type { Resource } from './resource-parts.ts'
import { wireScheduleOf } from '../resources/schedule-codec.ts'
import { shortName, wireEnums } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, nested, onlyNames } from '../base/option-names.ts'
import { namespaceFields } from '../calls/call-fields.ts'
import { connectionFields } from '../generated/names.ts'

export type ResourceKind = 'QUEUE' | 'SCHEDULE' | 'CALENDAR' | 'CONNECTION' | 'NAMESPACE' | 'RULE'

/** The desired state. */
export interface Declared {
  readonly namespaces?: readonly (NamespaceSettings & { readonly namespace: string })[]
  readonly queues?: readonly QueueInput[]
  readonly calendars?: readonly CalendarInput[]
  readonly connections?: readonly ConnectionInput[]
  readonly schedules?: readonly ScheduleInput[]
  readonly rules?: readonly RuleInput[]
  /** Resources as `export` returns them. */
  readonly resources?: readonly Resource[]
}

export interface ApplyOptions extends NamespaceOptions {
  /**
   * A label selector that turns on pruning. A resource that matches it is deleted if it is not
   * declared, provided that its kind is declared. An empty list also counts as declaring a kind. By
   * default nothing is deleted.
   */
  readonly prune?: string
  /**
   * The maximum number of resources to prune. If more would be deleted, nothing is changed at all.
   * Defaults to 10.
   */
  readonly maxDeletions?: number
}

export interface ResourceChange {
  /** Only an application's declaration changes a `JOB`. */
  readonly kind: ResourceKind | 'JOB'
  readonly id: string
  readonly action: 'NONE' | 'CREATE' | 'UPDATE' | 'DELETE'
  /** The changed fields, with their old and new values as JSON. */
  readonly fields: readonly { readonly path: string; readonly from: string; readonly to: string }[]
  /** The reason why the change failed, or undefined if it succeeded. */
  readonly error: string | undefined
  /** Problems that did not fail the change, such as a missing credential. */
  readonly warnings: readonly string[]
}

export class ConfigClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** All matching resources of the namespace, without their server-set fields. */
  async *export(
    options: NamespaceOptions & {
      readonly kinds?: readonly ResourceKind[]
      readonly labelSelector?: string
    } = {},
  ): AsyncGenerator<MessageOutputs['Resource'], void, undefined> {
    checkOptions(options, { ...onlyNames('kinds', 'labelSelector'), ...namespaceFields })
    const { labelSelector = '', namespace = this.calls.namespace } = options
    const request = { namespace, labelSelector, kinds: wireEnums('RESOURCE_KIND_', options.kinds) }
    yield* joinKeySlices(
      this.calls.list('ExportResources', request, options, (page) => page.resources),
    )
  }

  /** A dry run of `apply`. */
  diff(declared: Declared, options: ApplyOptions = {}): Promise<ResourceChange[]> {
    return this.send(declared, options, true)
  }

  /** Creates or updates the resources that differ from the declaration. */
  apply(declared: Declared, options: ApplyOptions = {}): Promise<ResourceChange[]> {
    return this.send(declared, options, false)
  }

  private async send(
    declared: Declared,
    options: ApplyOptions,
    dryRun: boolean,
  ): Promise<ResourceChange[]> {
    checkOptions(declared, {
      ...onlyNames('namespaces', 'queues', 'calendars', 'schedules', 'rules', 'resources'),
      connections: nested(connectionFields),
    })
    checkOptions(options, { ...onlyNames('prune', 'maxDeletions'), ...namespaceFields })
    const {
      namespace = this.calls.namespace,
      prune = '',
      maxDeletions = 0,
      requestId,
      ...rest
    } = options
    const resources = toWireResources(declared, namespace)
    const declaredKinds = listEmptyKinds(declared)
    const request = { namespace, resources, declaredKinds, dryRun, prune, maxDeletions }
    const changes = await applyResources(
      (method, message, named) => this.calls.call(method, message, { ...rest, ...named }),
      requestId === undefined ? request : { ...request, requestId },
    )
    return changes.map(toResourceChange)
  }
}

export function toResourceChange(change: MessageOutputs['ResourceChange']): ResourceChange {
  return {
    kind: shortName('RESOURCE_KIND_', change.kind),
    id: change.resourceId,
    action: shortName('CHANGE_ACTION_', change.action),
    fields: change.fields.map(({ path, oldValue: from, newValue: to }) => ({ path, from, to })),
    error: change.error?.message,
    warnings: change.warnings,
  }
}

/**
 * Returns the kinds that are declared with an empty list. Unlike an omitted list, an empty list
 * states that no resources of the kind should exist.
 */
function listEmptyKinds(declared: Declared): `RESOURCE_KIND_${ResourceKind}`[] {
  const kinds = [
    ['NAMESPACE', declared.namespaces],
    ['QUEUE', declared.queues],
    ['CALENDAR', declared.calendars],
    ['CONNECTION', declared.connections],
    ['SCHEDULE', declared.schedules],
    ['RULE', declared.rules],
  ] as const
  return kinds.flatMap(([kind, list]) =>
    list?.length === 0 ? (`RESOURCE_KIND_${kind}` as const) : [],
  )
}

/** Converts the declared resources to API messages, with dependencies first. */
function toWireResources(declared: Declared, home: string): Resource[] {
  const { namespaces = [], queues = [], calendars = [], schedules = [], resources = [] } = declared
  const { connections = [], rules = [] } = declared
  return [
    ...namespaces.map((input) => ({ namespace: toWireNamespace(input) })),
    ...queues.map(({ queueId, namespace = home, ...settings }) => ({
      queue: { ...toWireQueue(settings).queue, queueId, namespace },
    })),
    ...calendars.map((input) => ({ calendar: toWireCalendar(input, home) })),
    ...connections.map((one) => ({ connection: { ...connectionToWire(one), namespace: home } })),
    ...schedules.map((input) => {
      const schedule = wireScheduleOf(input)
      return { schedule: { ...schedule, namespace: schedule.namespace || home } }
    }),
    ...rules.map((input) => ({ rule: { ...toWireRule(input), namespace: home } })),
    ...resources,
  ]
}
