// Generates docs/reference/methods.md from the .proto files and the role table.

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import protobuf from 'protobufjs'
import { describeRequiredRole } from '#engine/api/access/role-text'
import { code, type GeneratedPage, readSource, writePage } from './generated-page.ts'
import { buildMethodExample, type MethodExample } from './method-examples.ts'

export interface ApiMethod {
  readonly service: string
  readonly name: string
  /** The method's REST routes, such as `GET /v1/caller`. Streaming methods have none. */
  readonly routes: readonly string[]
  readonly comment: string
  readonly example: MethodExample | undefined
}

interface ApiService {
  readonly name: string
  readonly file: string
  readonly comment: string
  readonly methods: readonly ApiMethod[]
}

export const methodsPage: GeneratedPage = {
  path: 'reference/methods.md',
  generator: 'list-methods.ts',
  render() {
    const services = apiServices()
    const index = services.map(({ name }) => `- ${linkTo(name)}`)
    return [head, index.join('\n'), ...services.map(formatService)].join('\n\n')
  },
}

const head = `
# API methods

This page lists every call of \`sched.v1\`, with its REST path, its required
[role](../operate/security.md#roles) and, unless the path suffices, an example.
[API conventions](api.md) apply to all of them, and the linked \`.proto\` files
describe every field. An example is a URL with a query, or a JSON body, which curl sends like this:

<!-- needs: access -->
\`\`\`sh
curl --fail-with-body -X POST http://127.0.0.1:7402/v1/namespaces/default/queues \\
  -H "authorization: Bearer $SCHEDCTL_API_KEY" -H 'content-type: application/json' \\
  -d '{"queue":{"queueId":"mail"}}'
\`\`\`

A role is needed in the request's namespace, unless it is marked cluster-wide. The namespace \`-\`
means all, and needs the role cluster-wide.
All services have the [errors of TaskService](#taskservice), and a call with an outdated \`etag\`
fails with ABORTED.`

/** A comment in a .proto file must stand alone. This page says these things once, at its top. */
const repeatedSentences = [
  /\sFails\swith\sABORTED\sif\sthe\setag\sdoes\snot\smatch\./,
  /\sThe\serrors\sare\sthe\ssame\sas\sin\sTaskService\./,
]

const omitRepetition = (comment: string): string =>
  repeatedSentences.reduce((text, sentence) => text.replace(sentence, ''), comment).trim()

/** The services that most users need come first; the others follow by name. */
const firstServices = ['TaskService', 'ScheduleService', 'QueueService', 'WorkerService']

export function apiServices(): ApiService[] {
  const rank = ({ name }: ApiService): string => `${firstServices.indexOf(name) + 1 || 9}${name}`
  return readdirSync(join(import.meta.dirname, '../../proto/sched/v1'))
    .flatMap(parseServices)
    .sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
}

function parseServices(file: string): ApiService[] {
  const source = readSource(`proto/sched/v1/${file}`)
  const { root } = protobuf.parse(source, { alternateCommentMode: true, keepCase: true })
  return (root.lookup('sched.v1') as protobuf.Namespace).nestedArray
    .filter((each) => each instanceof protobuf.Service)
    .map(({ name: service, comment, methodsArray }) => {
      const methods = methodsArray.map((method) => {
        const { name } = method
        const routes = listRoutes(method)
        const example = routes[0] === undefined ? undefined : buildMethodExample(name, routes[0])
        return { service, name, routes, example, comment: method.comment ?? '' }
      })
      return { name: service, file, comment: comment ?? '', methods }
    })
}

type Binding = Readonly<Record<string, unknown>>

function listRoutes(method: protobuf.Method): string[] {
  const options = (method.parsedOptions ?? []) as readonly Record<string, Binding>[]
  const first = options.map((option) => option['(google.api.http)']).find(Boolean)
  if (first === undefined) return []
  const bindings = [first, first['additional_bindings'] ?? []].flat() as Binding[]
  return bindings.flatMap((binding) =>
    ['get', 'post', 'put', 'patch', 'delete']
      .filter((verb) => verb in binding)
      .map((verb) => `${verb.toUpperCase()} ${String(binding[verb])}`),
  )
}

const linkTo = (heading: string): string => `[${heading}](#${heading.toLowerCase()})`

function formatService({ name, file, comment, methods }: ApiService): string {
  const source = `Fields: [${code(file)}](../../proto/sched/v1/${file}).`
  return [`## ${name}`, omitRepetition(comment), source, ...methods.map(formatMethod)].join('\n\n')
}

function formatMethod(method: ApiMethod): string {
  const { service, name, routes, comment, example } = method
  const where = routes.length === 0 ? 'A gRPC stream' : routes.map(code).join(' or ')
  const parts = [
    `### ${name}`,
    `${where}. Role: ${describeRequiredRole(`${service}/${name}`)}.`,
    omitRepetition(comment),
  ].filter((part) => part !== '')
  // An example without a body or a query would only repeat the route.
  if (example?.path.includes('?')) {
    const lines = [`${example.verb} ${example.path}`, example.body ?? []].flat()
    parts.push(['```http', ...lines, '```'].join('\n'))
  } else if (example?.body !== undefined && example.body !== '{}') {
    parts.push(['```json', example.body, '```'].join('\n'))
  }
  return parts.join('\n\n')
}

if (import.meta.main) writePage(methodsPage)
