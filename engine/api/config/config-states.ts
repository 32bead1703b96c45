// Exports the runtime state of queues and schedules, and plans the calls that apply it. That state
// consists of pauses, drains and the limits of a queue's fairness keys.
//   RESOURCE-7. A pause, drain or key that the applied file does not mention is left unchanged. An
//       operator may have set it for a reason that the file's author does not know.

import {
  type KeyMessage,
  keyRecordOf,
  type KeyScope,
  pauseInForce,
  recordedKeys,
} from '#engine/catalog/key-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { timestampMs } from '#engine/kernel/wire-time'
import { type JsonValue, type MessageOutputs, toJson } from '#proto'
import { type ConfigKind, type Message, textOf } from './config-kinds.ts'

type PauseInfo = MessageOutputs['PauseInfo']
type FieldChange = MessageOutputs['FieldChange']

export interface Held {
  readonly message: Message
  readonly keys: readonly KeyMessage[]
}

/** One API call towards the desired state. */
export interface StateStep {
  readonly method: string
  readonly request: Message
  readonly change: FieldChange
  /** Whether the call takes the resource's etag. Calls about keys do not. */
  readonly takesEtag: boolean
}

const pausedState = /_STATE_PAUSED$/
const workingState = /_STATE_(?:ACTIVE|RUNNING|DRAINING)$/
const blankPause: PauseInfo = { reason: '', pausedBy: '', pauseTime: null, until: null }

// ------------------------------------------------------------------------------------------ export

/** Returns the state fields that an export adds to a definition. A running resource has none. */
export function heldStateOf(kind: ConfigKind, message: Message): Message {
  if (kind.field !== 'queue' && kind.field !== 'schedule') return {}
  const state = textOf(message, 'state')
  if (state === 'SCHEDULE_STATE_COMPLETED') return { state }
  const drain = infoIn(message, 'drain')
  const held = pausedState.test(state) || drain !== undefined ? { state } : {}
  const pause = pausedState.test(state) ? infoIn(message, 'pause') : undefined
  return {
    ...held,
    ...(pause && { pause: portable(pause) }),
    ...(drain && { drain: portable(drain) }),
  }
}

/** Returns the keys of a queue that have a limit, a weight or a pause of their own. */
export function heldKeysOf(table: ResourceReader, queue: KeyScope, nowMs: number): KeyMessage[] {
  return recordedKeys(table, queue).flatMap((key) => {
    const { message } = keyRecordOf(table, { ...queue, key })
    const pause = pauseInForce(message, nowMs)
    const { limit, weight } = message
    if (limit === null && weight === 0 && pause === null) return []
    const own = { namespace: '', queueId: '', key, pause: pause && portable(pause) }
    return [{ ...message, ...own }]
  })
}

/**
 * Removes who paused the resource and when. These describe the cluster's history and are not part
 * of the definition.
 */
function portable({ reason, until }: PauseInfo): PauseInfo {
  return { reason, pausedBy: '', pauseTime: null, until }
}

// ------------------------------------------------------------------------------------------- apply

/**
 * Returns the pause that the message asks for, or undefined if it has none or the pause has
 * expired.
 */
export function wantedPause(message: Message, nowMs: number): PauseInfo | undefined {
  const state = textOf(message, 'state')
  const pause = infoIn(message, 'pause')
  const isWanted = pausedState.test(state) || (pause !== undefined && !workingState.test(state))
  if (!isWanted || state === 'SCHEDULE_STATE_COMPLETED') return undefined
  return unlessExpired(pause ?? blankPause, nowMs)
}

function unlessExpired(pause: PauseInfo | undefined, nowMs: number): PauseInfo | undefined {
  return (timestampMs(pause?.until) ?? Infinity) <= nowMs ? undefined : pause
}

/** Returns the calls that turn the current state into the given one. */
export function stepsTo(kind: ConfigKind, given: Held, now: Held, nowMs: number): StateStep[] {
  if (kind.field !== 'queue' && kind.field !== 'schedule') return []
  // A completed schedule cannot be paused.
  if (textOf(now.message, 'state') === 'SCHEDULE_STATE_COMPLETED') return []
  const steps = pauseSteps(kind.message, given.message, now.message, nowMs)
  if (kind.field === 'queue') steps.push(...drainSteps(given.message, now.message))
  return [...steps, ...given.keys.flatMap((key) => keySteps(key, now.keys, nowMs))]
}

function pauseSteps(name: string, given: Message, now: Message, nowMs: number): StateStep[] {
  const isPaused = pausedState.test(textOf(now, 'state'))
  const present = isPaused ? infoIn(now, 'pause') : undefined
  const wanted = wantedPause(given, nowMs)
  const change = changeOf('pause', present, wanted)
  if (wanted !== undefined) {
    if (isPaused && change.oldValue === change.newValue) return []
    const { reason, until } = wanted
    return [{ method: `Pause${name}`, request: { reason, until }, change, takesEtag: true }]
  }
  if (!isPaused || !workingState.test(textOf(given, 'state'))) return []
  return [{ method: `Resume${name}`, request: {}, change, takesEtag: true }]
}

function drainSteps(given: Message, now: Message): StateStep[] {
  const state = textOf(given, 'state')
  const present = infoIn(now, 'drain')
  const isDrained = state === 'QUEUE_STATE_DRAINING'
  const wanted = infoIn(given, 'drain') ?? (isDrained ? (present ?? blankPause) : undefined)
  const change = changeOf('drain', present, wanted)
  if (wanted !== undefined) {
    if (present !== undefined && change.oldValue === change.newValue) return []
    const request = { reason: wanted.reason }
    return [{ method: 'DrainQueue', request, change, takesEtag: true }]
  }
  if (present === undefined || state !== 'QUEUE_STATE_RUNNING') return []
  return [{ method: 'UndrainQueue', request: {}, change, takesEtag: true }]
}

/** A listed key is replaced as a whole: omitted settings are removed. */
function keySteps(given: KeyMessage, present: readonly KeyMessage[], nowMs: number): StateStep[] {
  const { key, limit, weight, pause } = given
  const now = present.find((each) => each.key === key)
  const steps: StateStep[] = []
  const jsonOf = (of: Partial<KeyMessage> | undefined): string =>
    textOfJson(toJson('Key', { limit: of?.limit ?? null, weight: of?.weight ?? 0 }))
  const [oldValue, newValue] = [jsonOf(now), jsonOf(given)]
  const path = `keys[${JSON.stringify(key)}]`
  if (oldValue !== newValue) {
    const change = { path, oldValue, newValue }
    steps.push({ method: 'SetKeyLimit', request: { key, limit, weight }, change, takesEtag: false })
  }
  const wanted = unlessExpired(pause ?? undefined, nowMs)
  const change = changeOf(`${path}.pause`, now?.pause ?? undefined, wanted)
  if (change.oldValue === change.newValue) return steps
  const method = wanted === undefined ? 'ResumeKey' : 'PauseKey'
  const request =
    wanted === undefined ? { key } : { key, reason: wanted.reason, until: wanted.until }
  return [...steps, { method, request, change, takesEtag: false }]
}

function infoIn(message: Message, field: 'pause' | 'drain'): PauseInfo | undefined {
  return (message[field] as PauseInfo | null | undefined) ?? undefined
}

function changeOf(path: string, before?: PauseInfo, after?: PauseInfo): FieldChange {
  return { path, oldValue: infoText(before), newValue: infoText(after) }
}

function infoText(info: PauseInfo | undefined): string {
  return info === undefined ? '' : JSON.stringify(toJson('PauseInfo', portable(info)))
}

function textOfJson(value: JsonValue): string {
  const text = JSON.stringify(value)
  return text === '{}' ? '' : text
}
