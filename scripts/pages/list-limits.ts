// Generates docs/reference/limits.md by filling the code's current limits into limits-text.ts.

import { apiLimits } from '#proto/limits'
import { code, type GeneratedPage, readSource, table, writePage } from './generated-page.ts'
import { limitsText, unlistedLimits } from './limits-text.ts'

export const limitsPage: GeneratedPage = {
  path: 'reference/limits.md',
  generator: 'list-limits.ts',
  render: () => `${fillInLimits(limitsText)}\n${otherLimits()}`,
}

const values: Readonly<Record<string, number>> = apiLimits

/**
 * Replaces the placeholders in a text. `{name}` is one of `apiLimits`, and `{file#name}` is a
 * constant in that file of engine/ or cli/.
 */
export function fillInLimits(text: string): string {
  return text.replaceAll(/\{(?:([\w/-]+)#)?(\w+)\}/g, (all, file?: string, name = '') => {
    const folder = file?.startsWith('cli/') ? '' : 'engine/'
    const value = file === undefined ? values[name] : readConstant(`${folder}${file}.ts`, name)
    if (value === undefined)
      throw new Error(`scripts/pages/limits-text.ts: there is no limit ${all}`)
    return formatLimit(name, value)
  })
}

/** The value of a constant or property that is a literal, or a product or shift of literals. */
function readConstant(path: string, name: string): number | undefined {
  const declared = String.raw`^(?:(?:export )?const ${name}(?:: number)? =| +${name}:)`
  const text = new RegExp(String.raw`${declared} ([\d_ *<]+),?$`, 'm').exec(readSource(path))?.[1]
  if (text === undefined || text.includes('**')) return undefined
  const [product = '', shift = '0'] = text.replaceAll('_', '').split('<<')
  return product.split('*').reduce((all, factor) => all * Number(factor), 2 ** Number(shift))
}

/** Lists the API limits that the text does not mention, so that a new one is never undocumented. */
function otherLimits(): string {
  const rows = Object.entries(values)
    .filter(([name]) => !limitsText.includes(`{${name}}`) && !unlistedLimits.includes(name))
    .map(([name, value]) => [code(name), formatLimit(name, value)])
  return rows.length === 0 ? '' : `## Other limits\n\n${table(['limit', 'value'], rows)}`
}

type Units = readonly (readonly [size: number, name: string])[]

const timeUnits: Units = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1_000, 's'],
  [1, 'ms'],
]
const sizeUnits: Units = [
  [2 ** 30, 'GiB'],
  [2 ** 20, 'MiB'],
  [2 ** 10, 'KiB'],
  [1, 'bytes'],
]

/** Formats a limit with a unit, which is derived from "Ms" or "Bytes" in its name. */
function formatLimit(name: string, value: number): string {
  const units = /Ms(?:[A-Z]|$)/.test(name) ? timeUnits : /Bytes/.test(name) ? sizeUnits : []
  const [size = 1, unit = ''] = units.find(([each]) => value % each === 0) ?? []
  return `${(value / size).toLocaleString('en-US')} ${unit}`.trim()
}

if (import.meta.main) writePage(limitsPage)
