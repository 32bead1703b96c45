// Formats a queue's state, statistics and limits for the queue list and the queue's own page.

import { type ComponentChildren, h } from 'preact'
import { pill } from '../controls.ts'
import { count, durationMs, span, word } from '../format.ts'
import { InPlace } from '../resources/edit.ts'
import { editing } from '../resources/kind.ts'
import { codecs, type Setting, valuesOf } from '../resources/setting.ts'
import type { Session } from '../session.ts'
import { type Queue, queueKind } from './queue-kind.ts'

export function stateOf({ state }: Queue): ComponentChildren {
  const name = word(state, 'QUEUE_STATE')
  return pill(name, name === 'running' ? 'good' : 'warn')
}

export const rate = (value = 0): string => value.toLocaleString('en', { maximumFractionDigits: 1 })

export const delayOf = (value: string | undefined): string =>
  value === undefined ? '–' : span(durationMs(value))

/** Renders one of a queue's limits, followed by `unit`. An admin can edit it in place. */
export function limitOf(queue: Queue, setting: Setting, session: Session, unit = '') {
  const value = valuesOf([setting], queue)[setting.name] ?? ''
  const shown = setting.codec === codecs.duration ? value : count(value)
  const text = value === '' ? (setting.hint ?? '') : shown + unit
  if (!session.mayCall(queueKind.changedBy, queue.namespace)) return text
  return h(InPlace<Queue>, { of: editing(queueKind, queue), setting, text })
}
