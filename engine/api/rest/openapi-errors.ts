// Describes the REST API's error responses (see rest-error.ts) for the OpenAPI document.

import { status } from '@grpc/grpc-js'
import { errorTable } from '#engine/kernel/errors'
import { apiLimits } from '#proto'
import { type Schema, schemaNamed } from './openapi-schemas.ts'
import { httpStatusOf } from './rest-error.ts'
import type { Route } from './routes.ts'

interface Failure {
  /** An HTTP status, or `default`. */
  readonly code: string
  readonly name: string
  readonly meaning: string
  /** Selects the routes that can return this error. By default, all routes can. */
  readonly isFor?: (route: Route) => boolean
}

const hasBody = (route: Route): boolean => route.hasBody

const failures: readonly Failure[] = [
  {
    code: '400',
    name: 'BadRequest',
    meaning: 'A field is wrong, or the state of the resource does not allow the call.',
  },
  { code: '401', name: 'Unauthenticated', meaning: 'The credentials are missing or not valid.' },
  { code: '403', name: 'Forbidden', meaning: 'The caller lacks the role.' },
  { code: '404', name: 'NotFound', meaning: 'Something that the request names does not exist.' },
  {
    code: '409',
    name: 'Conflict',
    meaning: 'The resource exists already or has changed. Read it again, then decide.',
    isFor: ({ verb }) => verb !== 'GET',
  },
  {
    code: '413',
    name: 'TooLarge',
    meaning: `The body has more than ${apiLimits.requestBytesMax} bytes.`,
    isFor: hasBody,
  },
  {
    code: '415',
    name: 'NotJson',
    meaning: 'The content type is not `application/json`.',
    isFor: hasBody,
  },
  { code: '429', name: 'Overloaded', meaning: 'A limit was reached. Wait, then try again.' },
  { code: '503', name: 'Unavailable', meaning: 'No leader can answer now. Wait, then try again.' },
  {
    code: '504',
    name: 'Timeout',
    meaning: 'A write may have taken effect. Try again only with the same `requestId`.',
  },
  { code: 'default', name: 'OtherError', meaning: 'Any other error.' },
]

/** Maps each HTTP error status of the route to a reference into {@link errorResponses}. */
export function buildErrorRefs(route: Route): Record<string, Schema> {
  const own = failures.filter(({ isFor }) => isFor?.(route) ?? true)
  return Object.fromEntries(
    own.map(({ code, name }) => [code, { $ref: `#/components/responses/${name}` }]),
  )
}

export function errorResponses(): Record<string, Schema> {
  const content = { 'application/json': { schema: schemaNamed('ErrorResponse') } }
  const wait = { description: 'The minimum wait, in seconds.', schema: { type: 'integer' } }
  const responses = failures.map(({ code, name, meaning }) => {
    const reasons = Object.entries(errorTable)
      .filter(([, { grpc }]) => String(httpStatusOf(grpc)) === code)
      .map(([reason]) => `\`${reason}\``)
    const description =
      reasons.length === 0 ? meaning : `${meaning} Reasons: ${reasons.join(', ')}.`
    const headers = code === '429' || code === '503' ? { headers: { 'Retry-After': wait } } : {}
    return [name, { description, ...headers, content }] as const
  })
  return Object.fromEntries(responses)
}

const text = (description: string): Schema => ({ type: 'string', description })

export const errorSchemas: Readonly<Record<string, Schema>> = {
  ErrorResponse: {
    type: 'object',
    description: 'The body of every answer that is not 200.',
    required: ['error'],
    properties: { error: { ...schemaNamed('ErrorStatus'), description: 'What went wrong.' } },
  },
  ErrorStatus: {
    type: 'object',
    description: 'Why a call failed.',
    required: ['code', 'message', 'status', 'details'],
    properties: {
      code: { type: 'integer', format: 'int32', description: 'The HTTP status.' },
      message: text('The cause and the fix, in English.'),
      status: {
        ...text('The name of the gRPC status code.'),
        enum: Object.values(status).filter((name) => typeof name === 'string' && name !== 'OK'),
      },
      details: { type: 'array', items: schemaNamed('ErrorDetail'), description: 'For programs.' },
    },
  },
  // The three detail types share one schema, because code generators handle unions badly.
  ErrorDetail: {
    type: 'object',
    description: 'An ErrorInfo, a BadRequest or a RetryInfo of google.rpc.',
    required: ['@type'],
    properties: {
      '@type': text('Which of them, as in `type.googleapis.com/google.rpc.ErrorInfo`.'),
      reason: text('ErrorInfo: the stable name of the error, such as `OVERLOADED`.'),
      domain: text('ErrorInfo: `schedd`.'),
      metadata: {
        type: 'object',
        additionalProperties: { type: 'string' },
        description: 'ErrorInfo: data of the error. `try_again` is `yes`, `no` or `sameRequestId`.',
      },
      fieldViolations: {
        type: 'array',
        items: schemaNamed('FieldViolation'),
        description: 'BadRequest: the wrong fields.',
      },
      retryDelay: text('RetryInfo: the minimum wait, such as `0.2s`.'),
    },
  },
  FieldViolation: {
    type: 'object',
    description: 'A wrong field of a request.',
    properties: {
      field: text('Its path.'),
      description: text('What is wrong, and the fix.'),
      reason: text('`QUEUE_NOT_FOUND` if the field names a queue that does not exist.'),
    },
  },
}
