// What holds queues and schedules back beside their definitions: pauses, drains, limits of keys.
// Owns: what an export says of it, and which calls bring it about.  Does not: make them
// (config-apply.ts).
//   RESOURCE-7. What a file does not say of a pause, a drain or a key stays as it is: somebody may
//       have paused it for a reason that the file does not know.

import {
  type KeyMessage,
  keyRecordOf,
  pauseInForce,
  recordedKeys,
} from '#engine/catalog/key-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { timestampMs } from '#engine/kernel/wire-time'
import { type JsonValue, type MessageOutputs, toJson } from '#proto'
import { type ConfigKind, type Message, textOf } from './config-kinds.ts'

type PauseInfo = MessageOutputs['PauseInfo']
type FieldChange = MessageOutputs['FieldChange']

/** A resource with what holds it back. */
export interface Held {
  readonly message: Message
  readonly keys: readonly KeyMessage[]
}

/** One call that brings a resource nearer to what was given. */
export interface StateStep {
  readonly method: string
  readonly request: Message
  readonly change: FieldChange
  /** Calls about keys have none. */
  readonly takesEtag: boolean
}

const pausedState = /_STATE_PAUSED$/
const workingState = /_STATE_(?:ACTIVE|RUNNING|DRAINING)$/

// ------------------------------------------------------------------------------------------ export

/** Fields that an export adds to a definition; none for what is at work. */
export function heldStateOf(kind: ConfigKind, message: Message): Message {
  if (kind.field !== 'queue' && kind.field !== 'schedule') return {}
  const state = textOf(message, 'state')
  if (state === 'SCHEDULE_STATE_COMPLETED') return { state }
  const drain = infoIn(message, 'drain')
  const held = pausedState.test(state) || drain !== undefined ? { state } : {}
  const pause = pausedState.test(state) ? infoIn(message, 'pause') : undefined
  return { ...held, ...(pause && { pause: said(pause) }), ...(drain && { drain: said(drain) }) }
}

/** Keys of a queue that have a limit, a weight or a pause of their own. */
export function heldKeysOf(
  table: ResourceReader,
  place: { readonly namespace: string; readonly queueId: string },
  nowMs: number,
): KeyMessage[] {
  return recordedKeys(table, place).flatMap((key) => {
    const { message } = keyRecordOf(table, { ...place, key })
    const pause = pauseInForce(message, nowMs)
    const { limit, weight } = message
    if (limit === null && weight === 0 && pause === null) return []
    const own = { namespace: '', queueId: '', key, pause: pause && said(pause) }
    return [{ ...message, ...own } as KeyMessage]
  })
}

/** Without who did it and when: that is of the cluster, not of the definition. */
function said({ reason, until }: PauseInfo): PauseInfo {
  return { reason, pausedBy: '', pauseTime: null, until }
}

// ------------------------------------------------------------------------------------------- apply

/** The pause that is wanted; undefined: none, or one whose end has passed. */
export function wantedPause(message: Message, nowMs: number): PauseInfo | undefined {
  const state = textOf(message, 'state')
  const pause = infoIn(message, 'pause')
  const isWanted = pausedState.test(state) || (pause !== undefined && !workingState.test(state))
  if (!isWanted || state === 'SCHEDULE_STATE_COMPLETED') return undefined
  const wanted = pause ?? { reason: '', pausedBy: '', pauseTime: null, until: null }
  const untilMs = timestampMs(wanted.until)
  return untilMs !== undefined && untilMs <= nowMs ? undefined : wanted
}

/** What is left to do for a resource to be held back as it was given, and not otherwise. */
export function stepsTo(kind: ConfigKind, given: Held, now: Held, nowMs: number): StateStep[] {
  if (kind.field !== 'queue' && kind.field !== 'schedule') return []
  // What is over has no pause any more.
  if (textOf(now.message, 'state') === 'SCHEDULE_STATE_COMPLETED') return []
  const steps = [...pauseSteps(kind, given.message, now.message, nowMs)]
  if (kind.field === 'queue') steps.push(...drainSteps(given.message, now.message))
  return [...steps, ...given.keys.flatMap((key) => keySteps(key, now.keys, nowMs))]
}

function pauseSteps(
  { message: name }: ConfigKind,
  given: Message,
  now: Message,
  nowMs: number,
): StateStep[] {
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
  const none = { reason: '', pausedBy: '', pauseTime: null, until: null }
  const wanted = infoIn(given, 'drain') ?? (isDrained ? (present ?? none) : undefined)
  const change = changeOf('drain', present, wanted)
  if (wanted !== undefined) {
    if (present !== undefined && change.oldValue === change.newValue) return []
    const request = { reason: wanted.reason }
    return [{ method: 'DrainQueue', request, change, takesEtag: true }]
  }
  if (present === undefined || state !== 'QUEUE_STATE_RUNNING') return []
  return [{ method: 'UndrainQueue', request: {}, change, takesEtag: true }]
}

/** A key that is named is as it is given: what is left out of it is taken away. */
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
  const untilMs = timestampMs(pause?.until)
  const wanted = untilMs !== undefined && untilMs <= nowMs ? undefined : (pause ?? undefined)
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

function changeOf(
  path: string,
  before: PauseInfo | undefined,
  after: PauseInfo | undefined,
): FieldChange {
  return { path, oldValue: infoText(before), newValue: infoText(after) }
}

/** Empty: there is none. */
function infoText(info: PauseInfo | undefined): string {
  return info === undefined ? '' : JSON.stringify(toJson('PauseInfo', said(info)))
}

function textOfJson(value: JsonValue): string {
  const text = JSON.stringify(value)
  return text === '{}' ? '' : text
}
