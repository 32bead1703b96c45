// REST routing: maps a verb and path to an API method, by the `google.api.http` options.

import type { ServiceDefinition } from '@grpc/grpc-js'
import { type HttpBinding, type MessageName, serviceDefinition, type ServiceName } from '#proto'

export interface Route {
  /** The API method, as `Service/Method`. */
  readonly method: string
  readonly verb: string
  /** The path template, such as `/v1/namespaces/{task.namespace}/tasks`. */
  readonly path: string
  /** The request fields that appear in the path template, in order. */
  readonly fields: readonly string[]
  readonly request: MessageName
  readonly response: MessageName
  /**
   * True if the request's fields come from the body, and false if they come from the query string.
   */
  readonly hasBody: boolean
  /** Whether the path ends with a custom method, such as `:cancel`. */
  readonly isCustom: boolean
}

export interface RouteMatch {
  readonly route: Route
  /** The values of the path parameters, keyed by request field. */
  readonly values: ReadonlyMap<string, string>
}

interface Binding {
  readonly pattern: RegExp
  /** The fixed text at the end of the path, which is cheaper to compare than the pattern. */
  readonly suffix: string
  readonly route: Route
}

const verbs = ['get', 'put', 'post', 'delete', 'patch'] as const

export class Routes {
  /** All routes, in the order in which the services and their methods are declared. */
  readonly all: readonly Route[]
  private readonly bindings: readonly Binding[]

  constructor(services: readonly ServiceName[]) {
    const bindings = services.flatMap(readHttpBindings)
    this.all = bindings.map(({ route }) => route)
    const hasVerb = ({ route }: Binding): boolean => route.isCustom
    this.bindings = [...bindings.filter(hasVerb), ...bindings.filter((one) => !hasVerb(one))]
  }

  /** Finds the route for an HTTP verb and a percent-encoded path, if there is one. */
  find(verb: string, path: string): RouteMatch | undefined {
    for (const { pattern, suffix, route } of this.bindings) {
      const match = route.verb === verb && path.endsWith(suffix) ? pattern.exec(path) : null
      if (match === null) continue
      const values = route.fields.map((field, at): [string, string] => [
        field,
        decodeURIComponent(match[at + 1] as string),
      ])
      return { route, values: new Map(values) }
    }
    return undefined
  }

  /** Lists a path's verbs. A custom method at its end is taken as one, and not as part of an id. */
  verbsAt(path: string): string[] {
    const known = this.bindings.filter(({ pattern }) => pattern.test(path))
    const custom = known.filter(({ route }) => route.isCustom)
    return [...new Set((custom.length > 0 ? custom : known).map(({ route }) => route.verb))]
  }
}

function readHttpBindings(service: ServiceName): Binding[] {
  const methods = Object.entries(serviceDefinition(service) as unknown as ServiceDefinition)
  return methods.flatMap(([name, method]) => {
    if (method.requestStream || method.responseStream) return []
    const { options } = method as { readonly options?: Readonly<Record<string, unknown>> }
    const first = options?.['(google.api.http)'] as HttpBinding | undefined
    if (first === undefined) return []
    return [first, ...[first.additional_bindings ?? []].flat()].map((http) => {
      const verb = verbs.find((each) => http[each] !== undefined) ?? 'get'
      const path = http[verb] ?? ''
      const route: Route = {
        method: `${service}/${name}`,
        verb: verb.toUpperCase(),
        path,
        fields: [...path.matchAll(/\{([\w.]+)\}/g)].map(([, field]) => field as string),
        request: `${name}Request` as MessageName,
        response: `${name}Response` as MessageName,
        hasBody: http.body !== undefined,
        isCustom: /:\w+$/.test(path),
      }
      return {
        pattern: compilePathTemplate(path),
        suffix: path.slice(path.lastIndexOf('}') + 1),
        route,
      }
    })
  })
}

/**
 * Compiles a path template, in which a placeholder such as `{task_id}` matches one segment. An id
 * may contain `:`. Routes with a custom method are tried first, so `order:17` is an id and
 * `order:17:cancel` cancels that task.
 */
function compilePathTemplate(path: string): RegExp {
  const source = path.replace(/\{[\w.]+\}/g, '([^/]+)')
  return new RegExp(`^${source}$`)
}
