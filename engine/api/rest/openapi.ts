// Builds the OpenAPI 3.1 document of the REST API from the gateway's routes, the protobuf schema
// and the role table. This file describes paths, parameters and authentication. Messages are
// described by openapi-schemas.ts, and errors by openapi-errors.ts.

import type protobuf from 'protobufjs'
import { version } from '#engine/kernel/version'
import { behaviorOf, internalRoot } from '#proto'
import { describeRequiredRole } from '../access/role-text.ts'
import { errorResponses, errorSchemas, buildErrorRefs } from './openapi-errors.ts'
import { objectTypeOf, type Schema, Schemas } from './openapi-schemas.ts'
import type { Route } from './routes.ts'

export const openApiPath = '/v1/openapi.json'

const introduction = `The REST API of schedd, a clustered task scheduler. Every node serves it on \
its admin port and forwards calls to the right leader.

- A write that is repeated with the same \`requestId\` changes nothing, as long as the id is \
remembered (see "Request ids" in the manual's limits).
- An update changes the fields in \`updateMask\`, or else the settings that it sends. It needs \
no others, even required ones.
- Answers omit fields that are unset, zero, false or empty, except empty result lists. A list ends \
when there is no \`nextPageToken\`.
- Durations are written in seconds, as in \`1.5s\`. Requests may also say \`10m\` or \`1h 30m\`.
- Requests with unknown fields are rejected. Later versions add fields and enum values to answers.
- Descriptions name fields as gRPC does: \`task_id\` is \`taskId\`. Requests accept both spellings.`

const securitySchemes = {
  bearer: {
    type: 'http',
    scheme: 'bearer',
    description: 'An API key, or a token of the configured identity provider.',
  },
  clientCertificate: {
    type: 'mutualTLS',
    description: 'A client certificate whose subject has been granted roles.',
  },
}

export function openApiDocument(routes: readonly Route[]): Schema {
  const schemas = new Schemas()
  const paths: Record<string, Record<string, Schema>> = {}
  for (const route of routes) {
    // Shorten `{task.namespace}` to `{namespace}`, because OpenAPI forbids paths that differ only
    // in the names of their parameters.
    const path = route.path.replace(/\{([\w.]+)\}/g, (_, field: string) => `{${lastName(field)}}`)
    const turn = routes.filter(({ method }) => method === route.method).indexOf(route)
    paths[path] = {
      ...paths[path],
      [route.verb.toLowerCase()]: buildOperation(route, turn, schemas),
    }
  }
  const tags = [...new Set(routes.map(({ method }) => method.replace(/\/.*/, '')))].map((name) => ({
    name,
    description: schemas.commentOf(`.sched.v1.${name}`),
  }))
  const license = { name: 'MIT', identifier: 'MIT' }
  return {
    openapi: '3.1.0',
    info: { title: 'schedd', version, description: introduction, license },
    servers: [{ url: '/', description: 'The node that served this document.' }],
    // The empty entry allows calls without credentials. It is for clusters without access control,
    // and for calls that report an attempt's result with a token in the request.
    security: [{ bearer: [] }, { clientCertificate: [] }, {}],
    tags,
    paths,
    components: {
      schemas: { ...schemas.byName, ...errorSchemas },
      responses: errorResponses(),
      securitySchemes,
    },
  }
}

const camelCase = (path: string): string =>
  path.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())

const lastName = (path: string): string => camelCase(path.replace(/.*\./, ''))

const json = (schema: Schema): Schema => ({ 'application/json': { schema } })

/** Describes one route. `turn` is the route's index among the routes of the same method. */
function buildOperation(route: Route, turn: number, schemas: Schemas): Schema {
  const [service = '', name = ''] = route.method.split('/')
  const request = internalRoot().lookupType(`sched.v1.${route.request}`)
  const response = internalRoot().lookupType(`sched.v1.${route.response}`)
  const comment = schemas.commentOf(`.sched.v1.${service}.${name}`)
  const success = { description: schemas.commentOf(response.fullName) }
  return {
    operationId: turn === 0 ? name : `${name}${turn + 1}`,
    tags: [service],
    summary: name.replace(/\B[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`),
    description: `${comment}\n\nRole: ${describeRequiredRole(route.method)}.`,
    parameters: buildParameters(route, request, schemas),
    ...(route.hasBody && { requestBody: buildRequestBody(route, request, schemas) }),
    responses: {
      200: { ...success, content: json(schemas.registerType(response)) },
      ...buildErrorRefs(route),
    },
  }
}

function buildParameters(route: Route, request: protobuf.Type, schemas: Schemas): Schema[] {
  const fields = parameterFields(request, [])
  const inPath = route.fields.map(camelCase)
  const describeParameter = (path: string, where: Schema): Schema => {
    const field = fields.get(path)
    if (field === undefined) throw new Error(`${route.method} has no field ${path}`)
    return {
      ...where,
      description: schemas.describeField(field),
      schema: schemas.buildValueSchema(field),
    }
  }
  const inQuery = [...fields].filter(([path]) => !route.hasBody && !inPath.includes(path))
  return [
    ...inPath.map((path) =>
      describeParameter(path, { name: lastName(path), in: 'path', required: true }),
    ),
    ...inQuery.map(([path, field]) => {
      const required = !path.includes('.') && behaviorOf(field) === 'REQUIRED'
      return describeParameter(path, { name: path, in: 'query', ...(required && { required }) })
    }),
  ]
}

/**
 * Lists the fields that can be URL parameters, by dotted path. Maps and lists of objects cannot.
 */
function parameterFields(
  type: protobuf.Type,
  outer: readonly protobuf.Type[],
): Map<string, protobuf.Field> {
  const entries = type.fieldsArray.flatMap((field): [string, protobuf.Field][] => {
    const inner = objectTypeOf(field)
    if (inner === undefined) return field.map ? [] : [[field.name, field]]
    if (field.repeated || outer.includes(inner)) return []
    const nested = [...parameterFields(inner, [...outer, type])]
    return nested.map(([path, one]) => [`${field.name}.${path}`, one])
  })
  return new Map(entries)
}

function buildRequestBody(route: Route, request: protobuf.Type, schemas: Schemas): Schema {
  const inPath = route.fields.map(camelCase)
  const fields = request.fieldsArray.filter(({ name }) => !inPath.includes(name))
  // Nothing is required in a PATCH, since an update can clear a field with only a mask.
  const needed = fields.filter(
    (field) => behaviorOf(field) === 'REQUIRED' && route.verb !== 'PATCH',
  )
  const required = needed.map(({ name }) => name)
  // The body is always marked as required. Otherwise generated clients omit the content type, which
  // the gateway demands as protection against CSRF (HTTP-1).
  return { required: true, content: json(schemas.registerBody(request, fields, required)) }
}
