// Reads gen/schema.json. The build replaces this module in the client's package by one that holds
// the text itself, so that an application can bundle the client without its data files.

import { readFileSync } from 'node:fs'

export function readSchemaText(): string {
  return readFileSync(new URL('./gen/schema.json', import.meta.url), 'utf8')
}
