// Completes an update with the stored values that it would otherwise wipe out. An update mask
// cannot name one callback of a list, and it cannot say "keep the content type if it still fits".
// So for these options the command reads the task or the schedule first.

import type { Callback, MessageOutputs, Task } from '#proto'

type StoredCallback = MessageOutputs['Callback']

/**
 * Returns the stored callbacks with the given ones in place of those for the same events. A
 * callback that is given a new URL keeps its headers, its credential and its other settings.
 */
export function mergeCallbacks(
  stored: readonly StoredCallback[],
  given: readonly Callback[],
): Callback[] {
  const replaced = given.map((callback): Callback => {
    const old = stored.find(({ events }) => events.some((one) => callback.events?.includes(one)))
    const [before, now] = [old?.target?.webhook, callback.target?.webhook]
    const target = before && now ? { webhook: { ...before, ...now } } : (callback.target ?? null)
    return { ...old, ...callback, target }
  })
  const givenEvents = given.flatMap(({ events = [] }) => events)
  return [...withoutEvents(stored, givenEvents), ...replaced]
}

/** Removes events from callbacks, and drops the callbacks that have none left. */
export function withoutEvents<One extends Callback>(
  callbacks: readonly One[],
  removed: NonNullable<Callback['events']>,
): One[] {
  return callbacks.flatMap((callback) => {
    const events = callback.events?.filter((event) => !removed.includes(event)) ?? []
    return events.length === 0 ? [] : [{ ...callback, events }]
  })
}

/** The types that `--data` detects. Any other stored type was chosen by a user. */
const detectedTypes = ['', 'application/json', 'text/plain; charset=utf-8']

/**
 * Chooses the content type for a new payload that was given without one. A type that a user chose,
 * such as `application/xml`, stays, unless it promises JSON and the new payload is not JSON.
 */
export function chooseContentType(stored: string, { contentType = '' }: Task): string {
  const isBroken = /[/+]json\s*(;|$)/i.test(stored) && contentType !== 'application/json'
  return detectedTypes.includes(stored) || isBroken ? contentType : stored
}

/** Whether the options give a payload and leave its content type open. */
export const lacksContentType = (options: object): boolean =>
  Reflect.get(options, 'data') !== undefined && Reflect.get(options, 'contentType') === undefined
