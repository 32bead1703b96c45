// The parts that the views of all resources in proto/resources.ts share.

import { type DefinedMessage, type ResourceName, resources } from '#proto/fields'
import type { Details, Json, MessageKind, CellFormatter } from '../output/output.ts'
import { listNewerFieldDetails, text } from './task-kinds.ts'

export function buildViewNames(message: ResourceName): Omit<MessageKind, 'columns'> {
  const { noun, idField } = resources[message]
  return { message, name: noun, plural: `${noun}s`, idField }
}

/**
 * Returns the last lines of a resource's `get` output. They include every field that has `since`
 * or `isDetail` in proto/fields.ts, so a newly added field is shown without a change to its view.
 */
export function listClosingDetails(
  message: DefinedMessage,
  item: Json,
  show: CellFormatter,
): Details {
  return [
    ...listNewerFieldDetails(message, item),
    ['created', show.time(item['createTime'])],
    ['changed', show.time(item['updateTime'])],
    ['etag', text(item['etag'])],
  ]
}
