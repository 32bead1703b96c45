// Turns a job's JSON Schema into an outline of its input, for a person to fill in.

interface Schema {
  readonly type?: string | readonly string[]
  readonly format?: string
  readonly enum?: readonly unknown[]
  readonly const?: unknown
  readonly default?: unknown
  readonly properties?: Readonly<Record<string, Schema | boolean>>
  readonly required?: readonly string[]
}

const depthMax = 5

/**
 * Returns text such as `{ "email": <string> }`, or '' if the schema is missing or malformed. The
 * gaps are not valid JSON, so that nobody runs a job with made-up values by accident.
 */
export function outlineInput(schemaText = ''): string {
  try {
    return outline(JSON.parse(schemaText) as Schema, '')
  } catch {
    // Any application can declare any JSON as its schema.
    return ''
  }
}

function outline(schema: Schema, indent: string): string {
  const { type = 'value', format, properties, required = [] } = schema
  if (schema.const !== undefined) return JSON.stringify(schema.const)
  if (schema.default !== undefined) return JSON.stringify(schema.default)
  if (properties === undefined || indent.length >= 2 * depthMax) {
    const choices = schema.enum?.map((one) => JSON.stringify(one)) ?? [format ?? type].flat()
    return `<${choices.join(' or ')}>`
  }
  const inner = `${indent}  `
  const lines = required.map((name) => {
    const field = properties[name]
    const value = outline(typeof field === 'object' ? field : {}, inner)
    return `${inner}${JSON.stringify(name)}: ${value}`
  })
  return lines.length === 0 ? '{}' : `{\n${lines.join(',\n')}\n${indent}}`
}
