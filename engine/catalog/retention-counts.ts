// Looks up how many finished tasks a queue or schedule retains. If it has no limit of its own, its
// namespace's applies.

import { apiLimits, type MessageOutputs } from '#proto'
import type { ResourceView } from './resource-view.ts'

/** A set of finished tasks that share one limit. */
export interface RetentionScope {
  /** The finished tasks of a queue, only its dead letters (`dead`), or the runs of a schedule. */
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
  getLimit({ type, namespace, id }: RetentionScope, own?: Policy): number {
    const queue = type === 'schedule' ? undefined : this.view.queue(namespace, id)?.message
    if (type === 'dead') {
      return Number(queue?.deadLetterPolicy?.maxCount ?? 0) || apiLimits.deadLetterCountDefault
    }
    const ownMax = Number((type === 'queue' ? queue?.retention : own)?.maxCount ?? 0)
    if (ownMax > 0) return ownMax
    const ofNamespace = this.view.namespace(namespace)?.message.retention?.maxCount
    return Number(ofNamespace ?? 0) || Number.POSITIVE_INFINITY
  }

  /**
   * Returns whether a queue's limit on finished tasks leaves out its dead letters. It does if they
   * have a limit of their own, because a run of successes would otherwise push them all out.
   */
  sparesDeadLetters({ namespace, id }: RetentionScope): boolean {
    const policy = this.view.queue(namespace, id)?.message.deadLetterPolicy
    return Boolean(policy?.retention) || Number(policy?.maxCount ?? 0) > 0
  }

  /** Returns whether the queue stops at its dead-letter limit, instead of dropping the oldest. */
  stopsWhenFull({ type, namespace, id }: RetentionScope): boolean {
    const policy = this.view.queue(namespace, id)?.message.deadLetterPolicy
    return type === 'dead' && policy?.onFull === 'DEAD_LETTER_OVERFLOW_STOP_DISPATCH'
  }
}
