// Implements ConfigService, which supports configuration as code. It exports resources
// (config-export.ts), and applies and prunes them declaratively (config-apply.ts).

import type { KeyMessage } from '#engine/catalog/key-record'
import { SchedulerError } from '#engine/kernel/errors'
import { labelsMatch, parseSelector } from '#engine/kernel/label-selector'
import { Violations } from '#engine/kernel/violations'
import { apiLimits, type MessageOutputs, snakeCase } from '#proto'
import type { CallContext, ResourceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import type { ConfigApply } from './config-apply.ts'
import type { GivenResource } from './config-calls.ts'
import { exportResources } from './config-export.ts'
import {
  configKinds,
  type Deletion,
  labelsOf,
  type Message,
  getStringField,
} from './config-kinds.ts'
import type { Plan } from './config-plan.ts'

type ApplyRequest = MessageOutputs['ApplyResourcesRequest']
type Change = MessageOutputs['ResourceChange']

export const configLimits = {
  /** The maximum number of resources in one call. */
  resourcesMax: 1_000,
  /** The default of `max_deletions`. */
  deletionsDefault: 10,
} as const

type Context = ResourceContext & { readonly applier: ConfigApply }

export const configMethods: Methods<'ConfigService', Context> = {
  ExportResources: exportResources,

  async ApplyResources({ applier }, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const requestId = checkRequestId(v, request.requestId)
    const given = parseGivenResources(v, request.resources, namespace)
    if (request.resources.length + request.declaredKinds.length === 0) {
      v.add('resources', 'is required: list the resources to apply')
    }
    const selector = parseSelector(v, 'prune_label_selector', request.pruneLabelSelector)
    if (request.pruneLabelSelector !== '' && selector.length === 0) {
      // A blank selector would match, and so prune, everything.
      v.add('prune_label_selector', 'is blank: write for example team=a, or leave it out')
    }
    if (request.maxDeletions < 0) v.add('max_deletions', 'must not be negative')
    v.check()
    const plans = await applier.planAll(given, namespace, call)
    const prunes = request.pruneLabelSelector !== ''
    const kinds = new Set([...request.declaredKinds, ...given.map(({ kind }) => kind.name)])
    const scope = { namespace, selector, kinds }
    const deletions = prunes ? await findResourcesToPrune(applier, given, scope, call) : []
    const changes = [...plans.map(describePlan), ...deletions.map(describeDeletion)]
    if (request.dryRun) return { changes }
    const max = request.maxDeletions || configLimits.deletionsDefault
    if (deletions.length > max) {
      const problem = `${deletions.length} resources would be deleted, more than max_deletions`
      const remedy = 'nothing was changed; narrow the selector or raise the bound'
      throw new SchedulerError('RESOURCE_BUSY', `${problem} (${max}): ${remedy}`)
    }
    const errors = await applier.applyPlans({ plans, deletions, namespace, requestId }, call)
    return { changes: changes.map((change, i) => ({ ...change, error: errors[i] ?? null })) }
  },
}

/**
 * Finds the resources to prune. They match the selector and have a kind that the request declares,
 * but are not in the request.
 */
async function findResourcesToPrune(
  applier: ConfigApply,
  given: readonly GivenResource[],
  of: {
    readonly namespace: string
    readonly selector: ReturnType<typeof parseSelector>
    readonly kinds: ReadonlySet<string>
  },
  call: CallContext,
): Promise<Deletion[]> {
  const found: Deletion[] = []
  // Resources are deleted before those that they depend on. Namespaces can only be deleted by name,
  // and the other kinds have no labels to select by.
  for (const field of ['rule', 'schedule', 'queue']) {
    const kind = configKinds.find((each) => each.field === field)
    if (kind === undefined || !of.kinds.has(kind.name)) continue
    const stays = new Set(given.filter((each) => each.kind === kind).map(({ id }) => id))
    let pageToken = ''
    do {
      const paging = { namespace: of.namespace, pageSize: apiLimits.pageSizeMax, pageToken }
      const page = await applier.listPage(kind, paging, call)
      pageToken = page.next
      const meant = page.found
        .filter((message) => labelsMatch(of.selector, labelsOf(message)))
        .map((message) => ({
          kind,
          id: getStringField(message, kind.idField),
          etag: getStringField(message, 'etag'),
        }))
      found.push(...meant.filter(({ id, etag }) => !stays.has(id) && etag !== ''))
    } while (pageToken !== '')
  }
  return found
}

export function describePlan({ given, action, fields, warnings }: Plan): Change {
  return {
    kind: given.kind.name,
    resourceId: given.id,
    action: `CHANGE_ACTION_${action}`,
    fields: [...fields],
    error: null,
    warnings: [...warnings],
  }
}

export function describeDeletion({ kind, id }: Deletion): Change {
  const action = 'CHANGE_ACTION_DELETE'
  return { kind: kind.name, resourceId: id, action, fields: [], error: null, warnings: [] }
}

/** Finds the kind and id of each resource in the request. */
export function parseGivenResources(
  v: Violations,
  resources: ApplyRequest['resources'],
  namespace: string,
): GivenResource[] {
  const { resourcesMax } = configLimits
  if (resources.length > resourcesMax) {
    v.add('resources', `has ${resources.length} entries, at most ${resourcesMax} are allowed`)
    return []
  }
  const given: GivenResource[] = []
  const named = new Set<string>()
  for (const [position, resource] of resources.entries()) {
    const at = `resources[${position}]`
    const kind = configKinds.find(({ field }) => (resource[field] ?? null) !== null)
    if (kind === undefined) {
      const known = configKinds.map(({ field }) => field).join(', ')
      v.add(at, `has no resource of a kind that this version can apply: ${known}`)
      continue
    }
    const message = resource[kind.field] as unknown as Message
    const id = getStringField(message, kind.idField)
    const path = `${at}.${kind.field}`
    if (id === '') v.add(`${path}.${snakeCase(kind.idField)}`, 'is required')
    const own = getStringField(message, 'namespace')
    if (kind.field !== 'namespace' && own !== '' && own !== namespace) {
      v.add(`${path}.namespace`, `is ${own}, but the request is for namespace ${namespace}`)
    }
    const name = `${kind.field} ${id}`
    if (named.has(name)) v.add(path, `${name} is given twice`)
    named.add(name)
    const { keys } = resource
    if (keys.length > 0 && kind.field !== 'queue') v.add(`${at}.keys`, 'are for queues only')
    checkKeys(v, at, keys)
    given.push({ kind, id, message, keys, path })
  }
  return given
}

function checkKeys(v: Violations, at: string, keys: readonly KeyMessage[]): void {
  const named = new Set<string>()
  for (const [position, { key }] of keys.entries()) {
    const field = `${at}.keys[${position}].key`
    if (key === '') v.add(field, 'is required')
    else if (named.has(key)) v.add(field, `"${key}" is given twice`)
    named.add(key)
  }
}
