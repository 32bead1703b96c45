// Describes in Markdown which role an API method needs, for the manual and the OpenAPI document.

import { propertiesOf } from '../request/method-table.ts'

/** Calls whose role is checked by their handler or depends on the request. */
const specialRoles: Readonly<Record<string, string>> = {
  'TaskService/StreamCalls': 'the one that each call needs',
  'WorkerService/PollTasks': '`worker`',
  'OperationService/CancelOperation': 'the one that starts such an operation',
  'AccessService/GetCaller': 'any',
}

/** `path` is `Service/Method`. */
export function describeRequiredRole(path: string): string {
  const special = specialRoles[path]
  if (special !== undefined) return special
  if (path.startsWith('AccessService/')) return '`admin` wherever the grants apply'
  const { role, of, emptyIsAll } = propertiesOf(path).rule
  if (role === undefined) return 'any'
  const needed = `\`${role.replace('ROLE_', '').toLowerCase()}\``
  if (of === 'cluster') return `${needed}, cluster-wide`
  return emptyIsAll === true ? `${needed}, cluster-wide without a namespace` : needed
}
