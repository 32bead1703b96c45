// Exports the runtime state of queues and schedules, and plans the calls that apply it. That state
// consists of pauses, drains and the limits of a queue's fairness keys.
//   RESOURCE-7. A pause, drain or key that the applied file does not mention is left unchanged. An
//       operator may have set it for a reason that the file's author does not know.

import {
  type KeyMessage,
  readKeyRecord,
  type KeyScope,
  pauseInForce,
  listRecordedKeys,
} from '#engine/catalog/key-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { timestampMs } from '#engine/kernel/wire-time'
import { type JsonValue, type MessageOutputs, toJson } from '#proto'
import { type ConfigKind, type Message, getStringField } from './config-kinds.ts'

type PauseInfo = MessageOutputs['PauseInfo']
type FieldChange = MessageOutputs['FieldChange']

export interface ResourceWithKeys {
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
export function extractRuntimeState(kind: ConfigKind, message: Message): Message {
  if (kind.field !== 'queue' && kind.field !== 'schedule') return {}
  const state = getStringField(message, 'state')
  if (state === 'SCHEDULE_STATE_COMPLETED') return { state }
  const drain = getPauseInfo(message, 'drain')
  const held = pausedState.test(state) || drain !== undefined ? { state } : {}
  const pause = pausedState.test(state) ? getPauseInfo(message, 'pause') : undefined
  return {
    ...held,
    ...(pause && { pause: toExportedPause(pause) }),
    ...(drain && { drain: toExportedPause(drain) }),
  }
}

/** Returns the keys of a queue that have a limit, a weight or a pause of their own. */
export function listConfiguredKeys(
  table: ResourceReader,
  queue: KeyScope,
  nowMs: number,
): KeyMessage[] {
  return listRecordedKeys(table, queue).flatMap((key) => {
    const { message } = readKeyRecord(table, { ...queue, key })
    const pause = pauseInForce(message, nowMs)
    const { limit, weight } = message
    if (limit === null && weight === 0 && pause === null) return []
    const own = { namespace: '', queueId: '', key, pause: pause && toExportedPause(pause) }
    return [{ ...message, ...own }]
  })
}

/**
 * Removes who paused the resource and when. These describe the cluster's history and are not part
 * of the definition.
 */
function toExportedPause({ reason, until }: PauseInfo): PauseInfo {
  return { reason, pausedBy: '', pauseTime: null, until }
}

// ------------------------------------------------------------------------------------------- apply

/**
 * Returns the pause that the message asks for, or undefined if it has none or the pause has
 * expired.
 */
export function findDesiredPause(message: Message, nowMs: number): PauseInfo | undefined {
  const state = getStringField(message, 'state')
  const pause = getPauseInfo(message, 'pause')
  const isWanted = pausedState.test(state) || (pause !== undefined && !workingState.test(state))
  if (!isWanted || state === 'SCHEDULE_STATE_COMPLETED') return undefined
  return unlessExpired(pause ?? blankPause, nowMs)
}

function unlessExpired(pause: PauseInfo | undefined, nowMs: number): PauseInfo | undefined {
  return (timestampMs(pause?.until) ?? Infinity) <= nowMs ? undefined : pause
}

/** Returns the calls that turn the current state into the given one. */
export function planStateSteps(
  kind: ConfigKind,
  given: ResourceWithKeys,
  now: ResourceWithKeys,
  nowMs: number,
): StateStep[] {
  if (kind.field !== 'queue' && kind.field !== 'schedule') return []
  // A completed schedule cannot be paused.
  if (getStringField(now.message, 'state') === 'SCHEDULE_STATE_COMPLETED') return []
  const steps = planPauseSteps(kind.message, given.message, now.message, nowMs)
  if (kind.field === 'queue') steps.push(...planDrainSteps(given.message, now.message))
  return [...steps, ...given.keys.flatMap((key) => planKeySteps(key, now.keys, nowMs))]
}

function planPauseSteps(name: string, given: Message, now: Message, nowMs: number): StateStep[] {
  const isPaused = pausedState.test(getStringField(now, 'state'))
  const present = isPaused ? getPauseInfo(now, 'pause') : undefined
  const wanted = findDesiredPause(given, nowMs)
  const change = describePauseChange('pause', present, wanted)
  if (wanted !== undefined) {
    if (isPaused && change.oldValue === change.newValue) return []
    const { reason, until } = wanted
    return [{ method: `Pause${name}`, request: { reason, until }, change, takesEtag: true }]
  }
  if (!isPaused || !workingState.test(getStringField(given, 'state'))) return []
  return [{ method: `Resume${name}`, request: {}, change, takesEtag: true }]
}

function planDrainSteps(given: Message, now: Message): StateStep[] {
  const state = getStringField(given, 'state')
  const present = getPauseInfo(now, 'drain')
  const isDrained = state === 'QUEUE_STATE_DRAINING'
  const wanted = getPauseInfo(given, 'drain') ?? (isDrained ? (present ?? blankPause) : undefined)
  const change = describePauseChange('drain', present, wanted)
  if (wanted !== undefined) {
    if (present !== undefined && change.oldValue === change.newValue) return []
    const request = { reason: wanted.reason }
    return [{ method: 'DrainQueue', request, change, takesEtag: true }]
  }
  if (present === undefined || state !== 'QUEUE_STATE_RUNNING') return []
  return [{ method: 'UndrainQueue', request: {}, change, takesEtag: true }]
}

/** A listed key is replaced as a whole: omitted settings are removed. */
function planKeySteps(
  given: KeyMessage,
  present: readonly KeyMessage[],
  nowMs: number,
): StateStep[] {
  const { key, limit, weight, pause } = given
  const now = present.find((each) => each.key === key)
  const steps: StateStep[] = []
  const jsonOf = (of: Partial<KeyMessage> | undefined): string =>
    stringifyUnlessEmpty(toJson('Key', { limit: of?.limit ?? null, weight: of?.weight ?? 0 }))
  const [oldValue, newValue] = [jsonOf(now), jsonOf(given)]
  const path = `keys[${JSON.stringify(key)}]`
  if (oldValue !== newValue) {
    const change = { path, oldValue, newValue }
    steps.push({ method: 'SetKeyLimit', request: { key, limit, weight }, change, takesEtag: false })
  }
  const wanted = unlessExpired(pause ?? undefined, nowMs)
  const change = describePauseChange(`${path}.pause`, now?.pause ?? undefined, wanted)
  if (change.oldValue === change.newValue) return steps
  const method = wanted === undefined ? 'ResumeKey' : 'PauseKey'
  const request =
    wanted === undefined
      ? { key }
      : { key, reason: wanted.reason, until: wanted.until, replace: true }
  return [...steps, { method, request, change, takesEtag: false }]
}

function getPauseInfo(message: Message, field: 'pause' | 'drain'): PauseInfo | undefined {
  return (message[field] as PauseInfo | null | undefined) ?? undefined
}

function describePauseChange(path: string, before?: PauseInfo, after?: PauseInfo): FieldChange {
  return { path, oldValue: formatPauseInfo(before), newValue: formatPauseInfo(after) }
}

function formatPauseInfo(info: PauseInfo | undefined): string {
  return info === undefined ? '' : JSON.stringify(toJson('PauseInfo', toExportedPause(info)))
}

function stringifyUnlessEmpty(value: JsonValue): string {
  const text = JSON.stringify(value)
  return text === '{}' ? '' : text
}
