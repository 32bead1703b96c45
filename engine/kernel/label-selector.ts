// Parses and evaluates label selectors. A selector is a comma-separated list of requirements, all
// of which must hold: `key=value`, `key!=value`, `key in (a,b)`, `key notin (a,b)`, `key` or
// `!key`.

import { apiLimits, namePatterns } from '#proto'
import type { Violations } from './violations.ts'

export type Requirement =
  | { readonly type: 'in' | 'notIn'; readonly key: string; readonly values: readonly string[] }
  | { readonly type: 'exists' | 'absent'; readonly key: string }

export type Selector = readonly Requirement[]

const setPattern = /^(\S+)\s+(in|notin)\s*\(([^()]*)\)$/
const comparisonPattern = /^([^=!\s]+)\s*(!=|==?)\s*(.*)$/

/** Parses a selector. Each invalid part adds a violation, and the result must then not be used. */
export function parseSelector(v: Violations, field: string, text: string): Selector {
  if (text.length > apiLimits.labelSelectorCharsMax) {
    v.add(field, `must have at most ${apiLimits.labelSelectorCharsMax} characters`)
    return []
  }
  const selector: Requirement[] = []
  for (const part of splitRequirements(text)) {
    const requirement = parsePart(part)
    if (requirement !== undefined && namePatterns.labelKey.test(requirement.key)) {
      selector.push(requirement)
      continue
    }
    v.add(
      field,
      `"${part}" is not a requirement: write key=value, key!=value, key in (a,b), ` +
        'key notin (a,b), key or !key, joined by commas',
    )
  }
  return selector
}

/** Splits a selector into requirements at the commas that are outside parentheses. */
function splitRequirements(text: string): string[] {
  const parts: string[] = []
  let part = ''
  let depth = 0
  for (const character of text) {
    if (character === '(') depth += 1
    if (character === ')') depth -= 1
    if (character === ',' && depth === 0) {
      parts.push(part.trim())
      part = ''
    } else part += character
  }
  parts.push(part.trim())
  return text.trim() === '' ? [] : parts
}

function parsePart(part: string): Requirement | undefined {
  const set = setPattern.exec(part)
  const [, key, operator, text = ''] = set ?? comparisonPattern.exec(part) ?? []
  if (key !== undefined) {
    const values = (set === null ? [text] : text.split(',')).map((value) => value.trim())
    return { type: operator === 'notin' || operator === '!=' ? 'notIn' : 'in', key, values }
  }
  if (part.startsWith('!')) return { type: 'absent', key: part.slice(1).trim() }
  return { type: 'exists', key: part }
}

/** Evaluates a selector. As in Kubernetes, `!=` and `notin` also match if the key is missing. */
export function labelsMatch(selector: Selector, labels: Readonly<Record<string, string>>): boolean {
  return selector.every((requirement) => {
    const value = Object.hasOwn(labels, requirement.key) ? labels[requirement.key] : undefined
    switch (requirement.type) {
      case 'in':
        return value !== undefined && requirement.values.includes(value)
      case 'notIn':
        return value === undefined || !requirement.values.includes(value)
      case 'exists':
        return value !== undefined
      case 'absent':
        return value === undefined
    }
  })
}
