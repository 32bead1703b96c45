// Rejects a bulk request whose filter has an empty field. That usually comes from an unset variable
// in a script, and would change more tasks than intended. The check is in the REST gateway because
// JSON distinguishes an empty string from an absent field and protobuf does not. `"filter": {}`
// still selects everything. Generated clients send every list that is not set as `[]`, so empty
// lists are ignored in a filter that spells out all of its lists.

import { defined } from '#base/assert'
import { internalRoot, type JsonProblem, JsonProblems, type JsonValue, snakeCase } from '#proto'

type Members = Readonly<Record<string, JsonValue>>

export function refuseEmptyFilter(request: string, json: Members): void {
  const { filter = null, queueId = null, queue_id: sameId = null } = json
  const queue = queueId ?? sameId
  const given = Object.entries(isObject(filter) ? filter : {})
  const { namesEveryList, namesEveryField } = compareWithSchema(request, given)
  const ignoresLists = namesEveryList && !(isEmpty(filter) && isEmpty(queue))
  const members = ignoresLists ? given.filter(([, value]) => !isEmptyList(value)) : given
  if (queue !== null) members.push(['queueId', queue])
  if (members.length === 0) return
  if (members.some(([, value]) => !isEmpty(value))) {
    if (namesEveryField && !members.some(([, value]) => isEmptyList(value))) return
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
 * The lists that each filter had in 0.9.0, and how many fields with a default it had in its first
 * release. Do not add newer fields, because the encoder of a released program does not write them.
 */
const releasedFilters: Readonly<Record<string, { lists: string[]; fieldCount: number }>> = {
  TaskFilter: {
    lists: [
      ...['states', 'queues', 'trigger_sources', 'failure_kinds', 'http_statuses'],
      ...['dead_letter_reasons', 'skip_reasons', 'target_kinds'],
    ],
    fieldCount: 16,
  },
  ScheduleFilter: { lists: ['states', 'queues'], fieldCount: 6 },
}

/** Recognizes the filters of encoders, which write all lists or even all fields, set or not. */
function compareWithSchema(request: string, given: readonly [string, JsonValue][]) {
  const type = internalRoot().lookupType(`sched.v1.${request}`).fields['filter']?.resolvedType
  const { lists, fieldCount } = defined(releasedFilters[type?.name ?? ''], 'a known kind of filter')
  const names = new Set(given.map(([name]) => snakeCase(name)))
  return {
    namesEveryList: lists.every((name) => names.has(name)),
    namesEveryField: names.size >= fieldCount,
  }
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
