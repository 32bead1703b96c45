// Generates the tables of docs/reference/configuration.md from the schema, below the page's marker.
// Run `node scripts/pages/list-settings.ts`; a test checks the page.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { allSettings, type Setting, type SettingSchema } from '#engine/kernel/config-settings'

export const page = join(import.meta.dirname, '../../docs/reference/configuration.md')
const marker = '<!-- Generated from here on: node scripts/pages/list-settings.ts -->'

export function settingsPage(): string {
  const [head = ''] = readFileSync(page, 'utf8').split(marker)
  return `${head}${marker}\n${allSettings().flatMap(formatSetting).join('\n')}\n`
}

function formatSetting({ path, schema, isRequired }: Setting): string[] {
  const { description = '' } = schema
  const table = ['| setting | values | default | meaning |', '|---|---|---|---|']
  const isTop = !path.includes('.')
  if (isTop && schema.type === 'object') return ['', `## ${path}`, '', description, '', ...table]
  const hasDefault = schema.default !== undefined && schema.properties === undefined
  const value = typeof schema.default === 'string' ? schema.default : JSON.stringify(schema.default)
  const fallback = hasDefault ? `\`${value}\`` : isRequired ? 'required' : ''
  const cells = [`\`${path}\``, describeAllowedValues(schema), fallback, description]
  const row = `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return isTop ? ['', `## ${path}`, '', ...table, row] : [row]
}

function describeAllowedValues(schema: SettingSchema): string {
  const choices = schema.enum ?? (schema.const === undefined ? undefined : [schema.const])
  if (choices !== undefined) return choices.map((each) => `\`${String(each)}\``).join(', ')
  if (schema.anyOf !== undefined)
    return [...new Set(schema.anyOf.map(describeAllowedValues))].join(', ')
  switch (schema.type) {
    case 'integer':
    case 'number': {
      const { minimum, maximum } = schema
      const isBounded = maximum !== undefined && maximum < Number.MAX_SAFE_INTEGER
      return isBounded && minimum !== undefined ? `${minimum} to ${maximum}` : 'number'
    }
    case 'array':
      return schema.maxItems === undefined ? 'list' : `list, at most ${schema.maxItems}`
    case 'object':
      return schema.properties === undefined ? 'map' : 'section'
    case 'boolean':
      return '`true`, `false`'
    default:
      return schema.format === 'uri' ? 'URL' : 'text'
  }
}

if (import.meta.main) writeFileSync(page, settingsPage())
