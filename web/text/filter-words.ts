// Says in words which tasks or schedules a bulk action selects. The words are derived from the
// options of its schedctl command, so that no part of a filter can be missing from them.

import type { CommandOptions } from './schedctl.ts'
import { dateTime } from './zone.ts'

/** The words for the options whose own names would be unclear in a sentence. */
const names: Readonly<Record<string, string>> = {
  prefix: 'id begins with',
  selector: 'labels',
  parent: 'children of',
  error: 'error contains',
  cause: 'failure group',
  failures: 'failures in a row at least',
}

export function describeFilter(namespace: string, options: CommandOptions): string {
  const terms = Object.entries(options).flatMap(([option, value]) => {
    if (!value || option === 'all') return []
    const name = names[option] ?? option.replace(/-|(?=[A-Z])/g, ' ').toLowerCase()
    const text = option === 'state' ? String(value).replaceAll(',', ', ') : String(value)
    return `${name} ${/From$|Until$/.test(option) ? dateTime(text) : text}`
  })
  return `In namespace ${namespace}: ${terms.join('; ') || 'all, without any filter'}.`
}
