// Passes on the warnings in the server's responses.

/**
 * A warning about a successful call, whose input was partly ignored, was reinterpreted, or is
 * probably a mistake.
 */
export interface Warning {
  /** A machine-readable code, such as `SHORT_MONTHS`. */
  readonly code: string
  /** The path of the field that it is about, such as `schedule.spec.cron[0]`. */
  readonly field: string
  readonly message: string
}

/**
 * Extracts the warnings from any method's response. It skips the plain strings in the cluster
 * status, which describe the cluster and not the call.
 */
export function extractWarnings(response: object): readonly Warning[] {
  const { warnings = [] } = response as { readonly warnings?: readonly (Warning | string)[] }
  return warnings.filter((warning) => typeof warning !== 'string')
}

const rememberedMax = 1_000

/**
 * Creates a function that emits each distinct warning once as a process warning, because a program
 * may make the same call a million times.
 */
export function createWarningEmitter(): (warning: Warning) => void {
  const emitted = new Set<string>()
  return ({ code, field, message }) => {
    const text = `${field}: ${message}`
    // Ignore the index, so that the same warning for many items of a batch is emitted only once.
    const kind = text.replace(/^(task|schedule)s\[\d+\]/, '$1')
    if (emitted.has(kind)) return
    if (emitted.size >= rememberedMax) emitted.clear()
    emitted.add(kind)
    process.emitWarning(text, { type: 'SchedulerWarning', code })
  }
}
