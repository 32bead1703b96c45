// The *form* of a job's input is a hash of its JSON Schema. A client that has the job's code adds
// it to the content type of each task, where servers and outboxes of every release pass it on, and
// where it is replaced together with the payload. The API shows the content type without it.

import { hash } from 'node:crypto'

const prefix = 'application/json; schedd-form='

/** A later step of a chain has this content type, which released workers compare exactly. */
export const chainedContentType = 'application/vnd.schedd.chained'
/** Such a step therefore names its form under this key of its metadata. */
export const stepFormKey = 'schedd/form'

/** The clients compute the same. It returns '' for a job without a schema. */
export function computeInputForm(schema: string): string {
  return schema === '' ? '' : hash('sha256', schema).slice(0, 12)
}

/** Returns '' if the content type names no form. */
export function readInputForm(contentType: string): string {
  return contentType.startsWith(prefix) ? contentType.slice(prefix.length) : ''
}

export function withInputForm(contentType: string, form: string): string {
  return contentType === 'application/json' && form !== '' ? prefix + form : contentType
}

export function withoutInputForm(contentType: string): string {
  return contentType.startsWith(prefix) ? 'application/json' : contentType
}
