// Reads the field names from a release's API schema, so that comparisons with its recorded
// responses can ignore the fields that were added later.

import { readFileSync } from 'node:fs'
import descriptor from 'protobufjs/ext/descriptor.js'
import type { Release } from '../released-program.ts'
import { schemaFile } from '../fixtures/stored.ts'

/** The parts of a protobuf message descriptor that this file uses. */
interface Message {
  readonly name?: string
  readonly field?: readonly { readonly jsonName?: string; readonly typeName?: string }[]
  readonly nestedType?: readonly Message[]
  readonly options?: { readonly mapEntry?: boolean }
}

function releasedFields(release: Release): {
  readonly names: Set<string>
  readonly maps: Set<string>
} {
  const names = new Set<string>()
  const maps = new Set<string>()
  const image = descriptor.FileDescriptorSet.decode(readFileSync(schemaFile(release))).toJSON()
  const { file } = image as { file: readonly { readonly messageType?: readonly Message[] }[] }
  const add = (message: Message): void => {
    const entries = (message.nestedType ?? []).filter(({ options }) => options?.mapEntry === true)
    for (const { jsonName = '', typeName = '' } of message.field ?? []) {
      names.add(jsonName)
      if (entries.some(({ name }) => typeName.endsWith(`.${name}`))) maps.add(jsonName)
    }
    for (const nested of message.nestedType ?? []) add(nested)
  }
  for (const { messageType = [] } of file) for (const message of messageType) add(message)
  return { names, maps }
}

export type IsNewField = (place: string, name: string) => boolean

/**
 * Returns a test for fields added since `release`. Map keys, such as labels, never count as new.
 */
export function fieldsNewSince(release: Release): IsNewField {
  const { names, maps } = releasedFields(release)
  return (place, name) => !names.has(name) && !maps.has(place.slice(place.lastIndexOf('.') + 1))
}
