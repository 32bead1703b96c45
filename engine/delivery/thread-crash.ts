// Describes the crash of a delivery thread for the node's log and for the attempts that it ends.

/** Writes a warning to the node's log. */
export type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

/** `cause` is what the thread threw, or undefined if it exited without an error. */
export function describeCrash(cause: unknown): { readonly error: string; readonly stack: string } {
  if (cause instanceof Error) return { error: cause.message, stack: cause.stack ?? '' }
  return { error: typeof cause === 'string' ? cause : 'it gave no reason', stack: '' }
}
