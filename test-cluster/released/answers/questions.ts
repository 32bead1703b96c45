// Reads everything that a cluster stores through its REST API, so that differences.ts can compare
// the responses of two versions. A question is the path of a GET request.

import { askAll, type Json, type JsonObject, asString } from '../rest.ts'

export type Answers = Readonly<Record<string, JsonObject>>

const clusterPaths = ['namespaces', 'apiKeys', 'subjects', 'auditEvents', 'operations']

const full = 'view=VIEW_FULL&pageSize=1000'
const namespacePaths = [
  'calendars',
  'webhookSecrets',
  'credentials',
  'connections',
  'disabledTargets',
  'hostLimits',
  'jobs',
  'notificationChannels',
  'notificationRules',
  'resources',
  'usage',
  'tasks:count',
  'schedules:count',
]

/** A collection, and the sub-paths to read for each of its items. */
interface ItemQuery {
  readonly list: string
  readonly id: string
  readonly questions: readonly string[]
}

const itemQueries: readonly ItemQuery[] = [
  { list: 'tasks', id: 'taskId', questions: [`attempts?${full}`, 'log'] },
  { list: 'schedules', id: 'scheduleId', questions: [`occurrences?${full}`] },
  { list: 'queues', id: 'queueId', questions: ['keys', `deadLetters?${full}`] },
]

/** Returns all responses, sorted by path. */
export async function askEverything(address: string): Promise<Answers> {
  const all = await fetchAnswers(address, clusterPaths)
  const namespaces = getList(all['namespaces'], 'namespaces').map((one) =>
    asString(one['namespace']),
  )
  const ofNamespaces = await Promise.all(namespaces.map((name) => askNamespace(address, name)))
  const answers: Answers = Object.assign({}, all, ...ofNamespaces)
  return Object.fromEntries(Object.entries(answers).sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Returns the response for each of the paths, which are relative to `/v1/`. */
export async function fetchAnswers(address: string, paths: readonly string[]): Promise<Answers> {
  const answers = await Promise.all(paths.map((path) => askAll(address, `GET /v1/${path}`)))
  return Object.fromEntries(paths.map((path, at) => [path, answers[at] ?? {}]))
}

async function askNamespace(address: string, namespace: string): Promise<Answers> {
  const home = `namespaces/${namespace}`
  const lists = itemQueries.map(({ list }) => `${home}/${list}?${full}`)
  const plain = namespacePaths.map((path) => `${home}/${path}`)
  const answers = await fetchAnswers(address, [...lists, ...plain])
  const paths = itemQueries.flatMap(({ list, id, questions }) =>
    getList(answers[`${home}/${list}?${full}`], list).flatMap((one) =>
      questions.map((each) => `${home}/${list}/${encodeURIComponent(asString(one[id]))}/${each}`),
    ),
  )
  const steps = getList(answers[`${home}/tasks?${full}`], 'tasks')
    .filter((task) => task['steps'] !== undefined)
    .map(({ taskId }) => `${home}/tasks/${asString(taskId)}/steps?view=VIEW_FULL`)
  return { ...answers, ...(await fetchAnswers(address, [...paths, ...steps])) }
}

/** Returns a list field of a response. An omitted field is an empty list. */
export function getList(answer: JsonObject | undefined, name: string): readonly JsonObject[] {
  const list: Json = answer?.[name] ?? []
  return Array.isArray(list) ? (list as readonly JsonObject[]) : []
}
