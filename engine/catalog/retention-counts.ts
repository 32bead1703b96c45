// Looks up how many finished tasks a queue or schedule retains. If it has no limit of its own, its
// namespace's applies. Dead letters are counted apart from the other finished tasks, because a run
// of successes would otherwise push them all out.

import { apiLimits, type MessageOutputs } from '#proto'
import type { ResourceView } from './resource-view.ts'

/** A set of finished tasks that share one limit. */
export interface RetentionScope {
  /** The dead letters of a queue (`dead`), its other finished tasks, or the runs of a schedule. */
  readonly type: 'queue' | 'dead' | 'schedule'
  readonly namespace: string
  /** The id of the queue or schedule. */
  readonly id: string
}

type Policy = Pick<MessageOutputs['RetentionPolicy'], 'maxCount'> | null | undefined

export class RetentionCounts {
  private readonly view: Pick<ResourceView, 'queue' | 'namespace'>

  constructor(view: Pick<ResourceView, 'queue' | 'namespace'>) {
    this.view = view
  }

  /** Returns the scope's limit, or Infinity. For a schedule, `own` is its retention policy. */
  getLimit(scope: RetentionScope, own?: Policy): number {
    const { type, namespace, id } = scope
    const queue = type === 'schedule' ? undefined : this.view.queue(namespace, id)?.message
    if (type === 'dead') {
      const policy = queue?.deadLetterPolicy
      if (Number(policy?.maxCount ?? 0) > 0) return Number(policy?.maxCount)
      if (this.stopsWhenFull(scope)) return apiLimits.deadLetterCountDefault
      // An age of their own replaces the queue's whole retention, including its count.
      if (policy?.retention) return Number.POSITIVE_INFINITY
    }
    const ownMax = Number((type === 'schedule' ? own : queue?.retention)?.maxCount ?? 0)
    if (ownMax > 0) return ownMax
    const ofNamespace = this.view.namespace(namespace)?.message.retention?.maxCount
    return Number(ofNamespace ?? 0) || Number.POSITIVE_INFINITY
  }

  /** Returns whether the queue stops at its dead-letter limit, instead of dropping the oldest. */
  stopsWhenFull({ type, namespace, id }: RetentionScope): boolean {
    const policy = this.view.queue(namespace, id)?.message.deadLetterPolicy
    return type === 'dead' && policy?.onFull === 'DEAD_LETTER_OVERFLOW_STOP_DISPATCH'
  }
}
