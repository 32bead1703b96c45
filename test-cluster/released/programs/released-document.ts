// Builds the OpenAPI document that a release serves, cut down to a few operations. Generating and
// compiling a client for the whole API would take minutes.

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Release, unpackReleased } from '../released-program.ts'

type Schemas = Record<string, { readonly properties?: Record<string, unknown> }>

interface OpenApiDocument {
  readonly paths: Record<string, unknown>
  readonly components: { readonly schemas: Schemas }
}

/** The methods must belong to the task service or the operation service. */
export async function readReleasedDocument(
  release: Release,
  methods: readonly string[],
): Promise<OpenApiDocument> {
  const folder = join(await unpackReleased(release), 'engine/api/rest')
  const load = (file: string): Promise<unknown> => import(pathToFileURL(join(folder, file)).href)
  const { Routes } = (await load('routes.ts')) as typeof import('#engine/api/rest/routes')
  const openApi = (await load('openapi.ts')) as typeof import('#engine/api/rest/openapi')
  const routes = new Routes(['TaskService', 'OperationService']).all.filter(({ method }) =>
    methods.some((name) => method.endsWith(`/${name}`)),
  )
  return JSON.parse(JSON.stringify(openApi.openApiDocument(routes))) as OpenApiDocument
}
