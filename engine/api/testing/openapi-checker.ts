// Validates requests and responses against an OpenAPI document, using Ajv. It is stricter than the
// document: an undocumented property is an error, and so is a write-only property in a response.

import { Ajv2020 } from 'ajv/dist/2020.js'
import formats from 'ajv-formats'

interface Reference {
  readonly $ref?: string
}

interface Content extends Reference {
  readonly content?: { readonly 'application/json': { readonly schema: Reference } }
}

export interface Parameter {
  readonly name: string
  readonly in: string
  readonly required?: boolean
  readonly schema: Reference & { readonly type?: string; readonly items?: Reference }
}

export interface Operation {
  readonly operationId: string
  readonly description: string
  readonly parameters: readonly Parameter[]
  readonly requestBody?: Content
  readonly responses: Readonly<Record<string, Content>>
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: {
    readonly schemas: Readonly<Record<string, Readonly<Record<string, unknown>>>>
    readonly responses: Readonly<Record<string, Content>>
  }
}

export type RoutedOperation = Operation & { readonly verb: string; readonly path: string }

export class OpenApiChecker {
  readonly operations: readonly RoutedOperation[]
  private readonly document: OpenApi
  private readonly ajv = new Ajv2020({ inlineRefs: false, code: { optimize: false } })

  constructor(text: string) {
    this.document = JSON.parse(text) as OpenApi
    this.operations = Object.entries(this.document.paths).flatMap(([path, item]) =>
      Object.entries(item).map(([verb, one]) => ({ ...one, verb: verb.toUpperCase(), path })),
    )
    formats.default(this.ajv).addFormat('uint64', true)
    for (const side of ['request', 'answer']) {
      for (const [name, schema] of Object.entries(this.document.components.schemas)) {
        this.ajv.addSchema(toStrictSchema(schema, side), `${side}-${name}`)
      }
    }
  }

  operation(id: string): RoutedOperation {
    const found = this.operations.find(({ operationId }) => operationId === id)
    if (found === undefined) throw new Error(`the document has no operation ${id}`)
    return found
  }

  /** Returns the schema violations of a request body. */
  requestProblems(id: string, json: unknown): string[] {
    return this.problems('request', this.operation(id).requestBody, json)
  }

  /**
   * Returns the schema violations of a response. The document has to list the status by its number,
   * and not just cover it with `default`.
   */
  answerProblems(id: string, status: number, json: unknown): string[] {
    const listed = this.operation(id).responses[status]
    if (listed === undefined) return [`the status ${status} is not listed`]
    const shared = listed.$ref && this.document.components.responses[parseRefName(listed)]
    return this.problems('answer', shared || listed, json)
  }

  private problems(side: string, described: Content | undefined, json: unknown): string[] {
    const name = parseRefName(described?.content?.['application/json'].schema ?? {})
    if (this.ajv.validate(`${side}-${name}`, json)) return []
    return (this.ajv.errors ?? []).map(({ instancePath, message, params }) => {
      return `${name}${instancePath} ${message} ${JSON.stringify(params)}`
    })
  }
}

export const parseRefName = ({ $ref = '' }: Reference): string => $ref.replace(/.*\//, '')

function toStrictSchema(schema: Readonly<Record<string, unknown>>, side: string): object {
  const text = JSON.stringify(schema, (key, value: { readonly writeOnly?: boolean }) => {
    if (key === '$ref') return `${side}-${parseRefName({ $ref: value as string })}`
    return side === 'answer' && value.writeOnly === true ? false : value
  })
  const closed = schema['type'] === 'object' ? { additionalProperties: false } : {}
  return { ...(JSON.parse(text) as object), ...closed }
}
