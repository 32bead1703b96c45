// Rejects a bulk request whose filter has an empty field. That usually comes from an unset variable
// in a script, and would change more tasks than intended. The check is in the REST gateway because
// JSON distinguishes an empty string from an absent field and protobuf does not. `"filter": {}`
// still selects everything. Generated clients send every list that is not set as `[]`, so an empty
// list is ignored if another field of the filter has a value.

import { internalRoot, type JsonProblem, JsonProblems, type JsonValue } from '#proto'

type Members = Readonly<Record<string, JsonValue>>

const bulkRequestName = /^(?:Bulk\w+|(?:Purge|Redrive)DeadLetters)Request$/

export function refuseEmptyFilter(request: string, json: Members): void {
  if (!bulkRequestName.test(request)) return
  const { filter = null, queueId = null, queue_id: sameId = null } = json
  const queue = queueId ?? sameId
  const given = Object.entries(isObject(filter) ? filter : {})
  const members = isEmpty(filter) ? given : given.filter(([, value]) => !isEmptyList(value))
  if (queue !== null) members.push(['queueId', queue])
  if (members.length === 0) return
  if (members.some(([, value]) => !isEmpty(value))) {
    if (isObject(filter) && namesEveryField(request, filter)) return
    const problems = members.flatMap(([name, value]) =>
      findBlankFields(name === 'queueId' ? name : `filter.${name}`, value),
    )
    if (problems.length > 0) throw new JsonProblems(problems)
    return
  }
  const names = members.map(([name]) => name).join(', ')
  const description =
    `says nothing: ${names} ${members.length === 1 ? 'is' : 'are'} empty; ` +
    'give a value, or write "filter": {} alone to mean all'
  throw new JsonProblems([{ field: 'filter', description }])
}

/**
 * How many fields with a default each filter had when it was first released. Today's schema may
 * have more, which the encoder of a released program does not write.
 */
const firstFieldCounts: Readonly<Record<string, number>> = {
  TaskFilter: 16,
  ScheduleFilter: 6,
  QueueFilter: 3,
}

/**
 * Returns whether the filter spells out all of its fields. Some protobuf-to-JSON encoders always do
 * that, so their empty fields must be accepted.
 */
function namesEveryField(request: string, filter: Members): boolean {
  const type = internalRoot().lookupType(`sched.v1.${request}`).fields['filter']?.resolvedType
  return Object.keys(filter).length >= (firstFieldCounts[type?.name ?? ''] ?? 0)
}

const isEmptyList = (value: JsonValue): boolean => Array.isArray(value) && value.length === 0

/**
 * Finds the empty fields in a value, including nested ones such as the ends of a range. 0 and false
 * are taken to be deliberate values.
 */
function findBlankFields(field: string, value: JsonValue): JsonProblem[] {
  if (typeof value === 'number' || typeof value === 'boolean') return []
  if (isEmpty(value)) return [{ field, description: 'is empty: give a value, or leave it out' }]
  if (!isObject(value)) return []
  return Object.entries(value).flatMap(([name, part]) => findBlankFields(`${field}.${name}`, part))
}

const isObject = (value: JsonValue): value is Members =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function isEmpty(value: JsonValue): boolean {
  if (typeof value === 'string') return value.trim() === ''
  if (typeof value === 'object' && value !== null) return Object.values(value).every(isEmpty)
  return value === null || value === 0 || value === false
}
