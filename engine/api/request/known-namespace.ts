// A namespace that is misspelt holds nothing: whoever lists it is told, not shown an empty list.
// Owns: which calls look.  Does not: check what creates or changes (their services do).

import { SchedulerError } from '#engine/kernel/errors'
import { refresh, type ResourceContext } from './resource-calls.ts'
import type { Handler } from './status.ts'

/** Answers that would be an empty success. */
const looks = /\/(?:List|Count|Export)\w+$/
/** `''` is the default one, `-` all. */
const always: readonly unknown[] = [undefined, '', '-']

export function withKnownNamespaces(
  handlers: Readonly<Record<string, Handler>>,
  context: ResourceContext,
): Record<string, Handler> {
  const entries = Object.entries(handlers).map(([path, handler]): [string, Handler] => {
    if (!looks.test(path)) return [path, handler]
    return [
      path,
      async (request, call) => {
        const { namespace } = request as { readonly namespace?: unknown }
        const isKnown = (): boolean =>
          always.includes(namespace) || context.view.namespace(String(namespace)) !== undefined
        // It may have been created a moment ago, at another node.
        if (!isKnown()) await refresh(context, call)
        if (isKnown()) return handler(request, call)
        const message = `there is no namespace ${JSON.stringify(namespace)}`
        const metadata = { kind: 'namespace', id: String(namespace) }
        throw new SchedulerError('RESOURCE_NOT_FOUND', message, { metadata })
      },
    ]
  })
  return Object.fromEntries(entries)
}
