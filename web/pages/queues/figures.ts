// Formats a queue's state, statistics and limits for the queue list and the queue's own page.

import { type ComponentChildren, h } from 'preact'
import { pill } from '#web/controls/controls'
import { durationMs, formatRate, formatSpan, formatEnum } from '#web/text/format'
import { InPlace } from '#web/resources/edit'
import { makeEditable } from '#web/resources/kind'
import { codecs, type Setting, toFormValues } from '#web/resources/setting'
import type { Session } from '#web/api/session'
import { type Queue, queueKind } from './queue-kind.ts'

export function renderQueueState({ state }: Queue): ComponentChildren {
  const name = formatEnum(state, 'QUEUE_STATE')
  return pill(name, name === 'running' ? 'good' : 'warn')
}

export const rate = (value = 0): string =>
  value > 0 && value < 0.1 ? '<0.1' : value.toLocaleString('en', { maximumFractionDigits: 1 })

export const formatDelay = (value: string | undefined): string =>
  value === undefined ? '–' : formatSpan(durationMs(value))

/** Renders one of a queue's limits, followed by `unit`. An admin can edit it in place. */
export function renderLimit(queue: Queue, setting: Setting, session: Session, unit = '') {
  const value = toFormValues([setting], queue)[setting.name] ?? ''
  const shown = setting.codec === codecs.duration ? value : formatRate(value)
  const text = value === '' ? (setting.hint ?? '') : shown + unit
  if (!session.mayCall(queueKind.changedBy, queue.namespace)) return text
  return h(InPlace<Queue>, { of: makeEditable(queueKind, queue), setting, text })
}
