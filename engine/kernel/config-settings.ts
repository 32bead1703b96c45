// The configuration schema as a flat list of settings, for the reference page and the check.

import { z } from 'zod'
import { configSchema } from './config-schema.ts'

export type SettingSchema = z.core.JSONSchema.JSONSchema

export interface Setting {
  /** Such as `tls.keyFile`; `cluster.nodes[].zone` for a field of a list's entries. */
  readonly path: string
  readonly schema: SettingSchema
  /** It must be given if its section is. */
  readonly isRequired: boolean
  /** Its value is never printed. */
  readonly isSecret: boolean
}

/** Sections too, each before its settings. */
export function allSettings(): Setting[] {
  return settingsIn(z.toJSONSchema(configSchema, { io: 'input', unrepresentable: 'any' }), '')
}

function settingsIn({ properties = {}, required = [] }: SettingSchema, prefix: string): Setting[] {
  return Object.entries(properties).flatMap(([name, schema]) => {
    if (typeof schema === 'boolean') return []
    const path = `${prefix}${name}`
    const { items } = schema
    const isList = typeof items === 'object' && !Array.isArray(items)
    const inner = isList ? settingsIn(items, `${path}[].`) : settingsIn(schema, `${path}.`)
    const isSecret = schema['isSecret'] === true
    return [{ path, schema, isRequired: required.includes(name), isSecret }, ...inner]
  })
}
