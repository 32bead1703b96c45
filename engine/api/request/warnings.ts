// Warnings: what a successful call left out or reinterpreted, or what is unlikely to be meant.
// To warn, give the method's response a field `repeated Warning warnings`, and fill it. The SDK,
// schedctl, the dashboard and ApplyResources pass it on without knowing the method. List the code
// in docs/reference/api.md.

import type { MessageOutputs } from '#proto'

export type Warning = MessageOutputs['Warning']

/** The warnings in the response of any method. */
export function warningsOf(response: object): readonly Warning[] {
  return (response as { readonly warnings?: readonly Warning[] }).warnings ?? []
}

/** An option that has no effect beside the others. `why` continues "has no effect". */
export function unused(field: string, why: string): Warning {
  return { code: 'OPTION_UNUSED', field, message: `has no effect ${why}` }
}

const distinctMax = 20

/** For a batch: the first with each message, since its tasks tend to be alike. */
export function distinct(warnings: readonly Warning[]): Warning[] {
  const alike = [...Map.groupBy(warnings, ({ message }) => message).values()]
  return alike.slice(0, distinctMax).flatMap((some) => some.slice(0, 1))
}

/** For a place that names the resource already: `schedule.spec` becomes `spec`. */
export function warningText({ field, message }: Warning): string {
  return `${field.slice(field.indexOf('.') + 1)}: ${message}`
}
