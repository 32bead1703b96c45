// The trace of one task: its trace id, its parent, whether it is sampled, and the ids of its spans.
//   TRACE-1. A task's trace id, parent, sampling decision and span ids are all derived from its
//       record. The node that sends an attempt and the leader that records its end therefore agree
//       on its span without storing or sending anything.

import { hash } from 'node:crypto'
import { type SpanContext, TraceFlags } from '@opentelemetry/api'
import type { TracingSettings } from '#engine/kernel/tracing-config'
import { decodeSpec, type Spec } from '#engine/shard/codec/task-spec'
import type { TaskRecord } from '#machine'
import { parseHeaders } from './trace-headers.ts'

export interface TraceRules extends Pick<TracingSettings, 'sampleRatio' | 'followsParent'> {
  readonly clusterName: string
}

export class TaskTrace {
  readonly spec: Spec
  /**
   * The caller's span. For a callback task, it is the creation span of the task that triggered the
   * callback.
   */
  readonly parent: SpanContext | undefined
  readonly isSampled: boolean
  private readonly traceId: string
  private readonly seed: string

  constructor(task: TaskRecord, rules: TraceRules) {
    this.spec = decodeSpec(task.definition.spec)
    this.parent = parentOf(task, this.spec, rules)
    // The task's number and creation time distinguish tasks that reuse an id.
    const { key, number, createdAtMs } = task
    const { traceId = '', spanId = '' } = this.parent ?? {}
    this.seed = `${rules.clusterName} ${key} ${number} ${createdAtMs} ${traceId} ${spanId}`
    this.traceId = this.parent?.traceId ?? hash('sha256', this.seed).slice(0, 32)
    this.isSampled =
      this.parent !== undefined && rules.followsParent
        ? (this.parent.traceFlags & TraceFlags.SAMPLED) !== 0
        : toSamplingValue(this.traceId) < rules.sampleRatio
  }

  /** The parent of all other spans of the task. */
  get creation(): SpanContext {
    return this.deriveSpanContext('creation')
  }

  /**
   * Returns the span context of a wait. It is identified by the task's version at the end of the
   * wait.
   */
  wait(version: number): SpanContext {
    return this.deriveSpanContext(`wait ${version}`)
  }

  /**
   * Returns the span context of an attempt. It is identified by the fencing token, because a
   * snoozed attempt's number is used again.
   */
  attempt(token: number): SpanContext {
    return this.deriveSpanContext(`attempt ${token}`)
  }

  private deriveSpanContext(name: string): SpanContext {
    const context = {
      traceId: this.traceId,
      spanId: hash('sha256', `${this.seed} ${name}`).slice(0, 16),
      traceFlags: this.isSampled ? TraceFlags.SAMPLED : TraceFlags.NONE,
    }
    const traceState = this.parent?.traceState
    return traceState === undefined ? context : { ...context, traceState }
  }
}

function parentOf(task: TaskRecord, spec: Spec, rules: TraceRules): SpanContext | undefined {
  const cause = task.extra?.cause
  if (cause !== undefined) return new TaskTrace(cause.task, rules).creation
  return spec.traceContext ? parseHeaders(spec.traceContext) : undefined
}

/**
 * Maps a trace id to a number in [0, 1) for sampling. It uses the end of the id, which is the
 * random part.
 */
function toSamplingValue(traceId: string): number {
  return Number.parseInt(traceId.slice(-13), 16) / 2 ** 52
}
