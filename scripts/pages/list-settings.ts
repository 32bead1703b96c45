// Generates the tables of settings in docs/reference/configuration.md and docs/operate/upgrade.md,
// below each page's marker. Run `node scripts/pages/list-settings.ts`; a test checks the pages.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { allSettings, type Setting, type SettingSchema } from '#engine/kernel/config-settings'
import { byVersion } from '#engine/kernel/version'
import { code, table as formatTable } from './generated-page.ts'

export const page = join(import.meta.dirname, '../../docs/reference/configuration.md')
export const upgradePage: string = join(import.meta.dirname, '../../docs/operate/upgrade.md')
const marker = '<!-- Generated from here on: node scripts/pages/list-settings.ts -->'

export function settingsPage(): string {
  const [head = ''] = readFileSync(page, 'utf8').split(marker)
  return `${head}${marker}\n${allSettings().flatMap(formatSetting).join('\n')}\n`
}

export function renderUpgradePage(): string {
  const [head = ''] = readFileSync(upgradePage, 'utf8').split(marker)
  return `${head}${marker}\n\n${formatNewSettings(allSettings())}\n`
}

/** Lists, for each version that one can roll back to, the settings that its successor added. */
export function formatNewSettings(settings: readonly Setting[]): string {
  const versions = new Set(settings.flatMap(({ since }) => since ?? []))
  if (versions.size === 0) return 'This version adds no settings.'
  const rows = [...versions]
    .sort((a, b) => byVersion(b, a))
    .map((version) => {
      const added = settings.filter(({ since }) => since === version)
      return [findVersionBefore(version), listOutermost(added).map(code).join(', ')]
    })
  return formatTable(['version', 'settings'], rows)
}

function findVersionBefore(version: string): string {
  const [major, minor = 0, patch] = version.split('.').map(Number)
  assert.ok(minor > 0 && patch === 0, `${version}: settings are added in minor versions`)
  return `${major}.${minor - 1}.0`
}

/** Returns the paths of the settings, without those that lie in a section among them. */
function listOutermost(settings: readonly Setting[]): string[] {
  const paths = settings.map(({ path }) => path)
  return paths.filter((path) => !paths.includes(path.replace(/(\[])?\.?\w+$/, '')))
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

if (import.meta.main) {
  writeFileSync(page, settingsPage())
  writeFileSync(upgradePage, renderUpgradePage())
}
