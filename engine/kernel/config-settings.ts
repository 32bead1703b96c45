// Flattens the configuration schema into a list of settings, for the generated reference page and
// for the command that checks a configuration.

import { z } from 'zod'
import { configSchema } from './config-schema.ts'

export type SettingSchema = z.core.JSONSchema.JSONSchema

export interface Setting {
  /** A path such as `tls.keyFile`, or `cluster.nodes[].zone` for a field of a list's entries. */
  readonly path: string
  readonly schema: SettingSchema
  /** True if the setting must be given whenever its section is. */
  readonly isRequired: boolean
  /** True if the value must never be printed. */
  readonly isSecret: boolean
  /**
   * The first version that accepts the setting. It defaults to that of its section, and is
   * undefined if every version that one can roll back to accepts it.
   */
  readonly since: string | undefined
}

/** Lists all settings. Sections are listed too, each before its settings. */
export function allSettings(schema: z.ZodType = configSchema): Setting[] {
  const root = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
  return flattenSettings(root, '', undefined)
}

function flattenSettings(
  { properties = {}, required = [] }: SettingSchema,
  prefix: string,
  sectionSince: string | undefined,
): Setting[] {
  return Object.entries(properties).flatMap(([name, schema]) => {
    if (typeof schema === 'boolean') return []
    const path = `${prefix}${name}`
    const since = typeof schema['since'] === 'string' ? schema['since'] : sectionSince
    const { items } = schema
    const isList = typeof items === 'object' && !Array.isArray(items)
    const inner = isList
      ? flattenSettings(items, `${path}[].`, since)
      : flattenSettings(schema, `${path}.`, since)
    const isSecret = schema['isSecret'] === true
    return [{ path, schema, isRequired: required.includes(name), isSecret, since }, ...inner]
  })
}
