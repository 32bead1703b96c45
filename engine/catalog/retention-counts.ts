// Retention by count: a queue's or schedule's limit of finished tasks, or else its namespace's.

import { apiLimits, type MessageOutputs } from '#proto'
import type { ResourceView } from './resource-view.ts'

/** A set of finished tasks that share one limit. */
export interface RetentionScope {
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

  /** Infinity: there is no limit. `own`: the schedule's own policy. */
  maxOf({ type, namespace, id }: RetentionScope, own?: Policy): number {
    const queue = type === 'schedule' ? undefined : this.view.queue(namespace, id)?.message
    if (type === 'dead') {
      return Number(queue?.deadLetterPolicy?.maxCount ?? 0) || apiLimits.deadLetterCountDefault
    }
    const ownMax = Number((type === 'queue' ? queue?.retention : own)?.maxCount ?? 0)
    if (ownMax > 0) return ownMax
    const ofNamespace = this.view.namespace(namespace)?.message.retention?.maxCount
    return Number(ofNamespace ?? 0) || Number.POSITIVE_INFINITY
  }

  /** Whether full dead letters stop the queue; otherwise the oldest are removed. */
  stopsWhenFull({ type, namespace, id }: RetentionScope): boolean {
    const policy = this.view.queue(namespace, id)?.message.deadLetterPolicy
    return type === 'dead' && policy?.onFull === 'DEAD_LETTER_OVERFLOW_STOP_DISPATCH'
  }
}
