// Passes on the warnings in the server's responses.

/** Something that a successful call left out or reinterpreted, or that is unlikely to be meant. */
export interface Warning {
  /** For programs, such as `SHORT_MONTHS`. */
  readonly code: string
  /** The path of the field that it is about, such as `schedule.spec.cron[0]`. */
  readonly field: string
  readonly message: string
}

/** The warnings in the response of any method. Those of the cluster's status are its content. */
export function warningsOf(response: object): readonly Warning[] {
  const { warnings = [] } = response as { readonly warnings?: readonly (Warning | string)[] }
  return warnings.filter((warning) => typeof warning !== 'string')
}

const rememberedMax = 1_000

/** Emits process warnings, each text once: a program may make the same call a million times. */
export function createWarningEmitter(): (warning: Warning) => void {
  const emitted = new Set<string>()
  return ({ code, field, message }) => {
    const text = `${field}: ${message}`
    // One item of a batch stands for all that have the same warning.
    const kind = text.replace(/^(task|schedule)s\[\d+\]/, '$1')
    if (emitted.has(kind)) return
    if (emitted.size >= rememberedMax) emitted.clear()
    emitted.add(kind)
    process.emitWarning(text, { type: 'SchedulerWarning', code })
  }
}
