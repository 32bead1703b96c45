// Refuses a bulk request whose filter fields are all empty: that is usually an unset variable, not
// the wish to change everything. Protobuf cannot tell an empty string from an absent one, but JSON
// can, so the check is here. `"filter": {}` still means all.

import { JsonProblems, type JsonValue } from '#proto'

type Members = Readonly<Record<string, JsonValue>>

const ofMany = /^(?:Bulk\w+|(?:Purge|Redrive)DeadLetters)Request$/

export function refuseEmptyFilter(request: string, json: Members): void {
  if (!ofMany.test(request)) return
  const { filter = null, queueId = null, queue_id: sameId = null } = json
  const queue = queueId ?? sameId
  const members = Object.entries(isObject(filter) ? filter : {})
  if (queue !== null) members.push(['queueId', queue])
  if (members.length === 0 || members.some(([, value]) => !isEmpty(value))) return
  const names = members.map(([name]) => name).join(', ')
  const description =
    `says nothing: ${names} ${members.length === 1 ? 'is' : 'are'} empty; ` +
    'give a value, or write "filter": {} alone to mean all'
  throw new JsonProblems([{ field: 'filter', description }])
}

const isObject = (value: JsonValue): value is Members =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function isEmpty(value: JsonValue): boolean {
  if (typeof value === 'string') return value.trim() === ''
  if (typeof value === 'object' && value !== null) return Object.values(value).every(isEmpty)
  return value === null || value === 0 || value === false
}
