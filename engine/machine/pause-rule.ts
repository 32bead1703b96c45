// Decides what happens when a queue, a key, a schedule or the cluster is paused a second time.
// A handler that answers a 429 with a short pause must not end an operator's pause for an incident.
// Whoever repeats the reason of a pause knows of it, and may shorten it.

export interface PauseTerms {
  readonly reason: string
  /** The end of the pause, or 0 if it has none. */
  readonly untilMs: number
}

/** Whether the current pause stays as it is, instead of being replaced by the requested one. */
export function keepsPause(current: PauseTerms | undefined, requested: PauseTerms): boolean {
  if (current === undefined) return false
  if (requested.reason !== '' && requested.reason === current.reason) return false
  return (current.untilMs || Infinity) > (requested.untilMs || Infinity)
}
