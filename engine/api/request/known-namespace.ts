// Listing an unknown namespace is an error: an empty list would hide a misspelt name.
// Methods that create or change something check the namespace themselves.

import { SchedulerError } from '#engine/kernel/errors'
import type { ResourceContext } from './context.ts'
import { propertiesOf } from './method-table.ts'
import type { Handler, Handlers } from './methods.ts'
import { refresh } from './resource-calls.ts'

export function withKnownNamespaces(handlers: Handlers, context: ResourceContext): Handlers {
  // '' is the default namespace, and `-` means all of them.
  const isKnown = (name: string): boolean =>
    name === '' || name === '-' || context.view.namespace(name) !== undefined
  const entries = Object.entries(handlers).map(([path, handler]): [string, Handler] => {
    const checked: Handler = async (request, call) => {
      const { namespace = '' } = request as { readonly namespace?: string }
      // Refresh the metadata, since the namespace may just have been created through another node.
      if (!isKnown(namespace)) await refresh(context, call)
      if (isKnown(namespace)) return handler(request, call)
      const message = `there is no namespace ${JSON.stringify(namespace)}`
      const metadata = { kind: 'namespace', id: namespace }
      throw new SchedulerError('RESOURCE_NOT_FOUND', message, { metadata })
    }
    return [path, propertiesOf(path).effect === 'list' ? checked : handler]
  })
  return Object.fromEntries(entries)
}
