// Binds a method table to a context, for tests of a single service.

import type { CallContext } from '../request/context.ts'
import type { Handler } from '../request/methods.ts'

type Verb = 'create' | 'get' | 'list' | 'update' | 'delete' | 'test' | 'rotate'
type StateVerb = 'pause' | 'resume' | 'drain' | 'undrain' | 'disable' | 'enable'
export type BoundMethods = Record<
  Verb | StateVerb,
  (request: object, call: CallContext) => Promise<object>
>

/** A cluster without shards has no tasks and no schedules. */
export const noShards = { router: undefined as never, shardCount: (): number => 0 }

/** Names each method by its verb: `CreateQueue` is `create`. The first method of a verb wins. */
export function bindMethods<Context>(
  methods: Partial<
    Record<string, (context: Context, ...rest: Parameters<Handler>) => Promise<object>>
  >,
  context: NoInfer<Context>,
): BoundMethods {
  const bound: Record<string, unknown> = {}
  for (const [name, method] of Object.entries(methods)) {
    bound[name.replace(/(?<=.)[A-Z].*/, '').toLowerCase()] ??= method?.bind(undefined, context)
  }
  return bound as BoundMethods
}
