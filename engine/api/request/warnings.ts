// A warning reports that a successful call ignored or reinterpreted part of its request, or that
// the request is probably a mistake. To add one, give the method's response a field `repeated
// Warning warnings`, fill it, and list the warning's code in docs/reference/api.md. The SDK,
// schedctl, the dashboard and ApplyResources pass on the warnings of any method.

import type { MessageOutputs } from '#proto'

export type Warning = MessageOutputs['Warning']

/** The warnings in the response of any method. */
export function warningsOf(response: object): readonly Warning[] {
  return (response as { readonly warnings?: readonly Warning[] }).warnings ?? []
}

/** Warns that other options make this one useless. `why` is appended to "has no effect". */
export function unusedOptionWarning(field: string, why: string): Warning {
  return { code: 'OPTION_UNUSED', field, message: `has no effect ${why}` }
}

const distinctMax = 20

/** Keeps the first warning with each message, since the tasks of a batch tend to be alike. */
export function dedupeWarnings(warnings: readonly Warning[]): Warning[] {
  const alike = [...Map.groupBy(warnings, ({ message }) => message).values()]
  return alike.slice(0, distinctMax).flatMap((some) => some.slice(0, 1))
}

/** Formats a warning without the resource's prefix, so that `schedule.spec` becomes `spec`. */
export function formatWarning({ field, message }: Warning): string {
  return `${field.slice(field.indexOf('.') + 1)}: ${message}`
}
