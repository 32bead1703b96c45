// How many finished tasks a queue or a schedule may keep: what they say, else their namespace.
// Owns: which bound holds.  Does not: count (shard/query/retained-tasks.ts), remove
// (api/queues/trimmer.ts).

import { apiLimits, type MessageOutputs } from '#proto'
import type { ResourceView } from './resource-view.ts'

/** Finished tasks that are kept together. */
export interface KeptPlace {
  /** `dead`: the dead letters of a queue. */
  readonly type: 'queue' | 'dead' | 'schedule'
  readonly namespace: string
  /** Of the queue or schedule. */
  readonly id: string
}

type Policy = Pick<MessageOutputs['RetentionPolicy'], 'maxCount'> | null | undefined

export class RetentionCounts {
  private readonly view: Pick<ResourceView, 'queue' | 'namespace'>

  constructor(view: Pick<ResourceView, 'queue' | 'namespace'>) {
    this.view = view
  }

  /** Infinity: there is none. `own`: what a schedule says itself. */
  maxOf({ type, namespace, id }: KeptPlace, own?: Policy): number {
    const queue = type === 'schedule' ? undefined : this.view.queue(namespace, id)?.message
    if (type === 'dead') {
      return Number(queue?.deadLetterPolicy?.maxCount ?? 0) || apiLimits.deadLetterCountDefault
    }
    const said = Number((type === 'queue' ? queue?.retention : own)?.maxCount ?? 0)
    if (said > 0) return said
    const ofNamespace = this.view.namespace(namespace)?.message.retention?.maxCount
    return Number(ofNamespace ?? 0) || Number.POSITIVE_INFINITY
  }

  /** Whether full dead letters stop the queue; otherwise the oldest of them go. */
  stopsWhenFull({ type, namespace, id }: KeptPlace): boolean {
    const policy = this.view.queue(namespace, id)?.message.deadLetterPolicy
    return type === 'dead' && policy?.onFull === 'DEAD_LETTER_OVERFLOW_STOP_DISPATCH'
  }
}
