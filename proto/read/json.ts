// Parses the JSON of a request. Free-form JSON such as `payloadJson` keeps all digits of its
// integers. Anywhere else, an integer that JavaScript would silently round is refused.

import { parseLargeIntegers } from './exact-json.ts'
import { readAs, type Reading, unreadable } from './reading.ts'

export function readJson(text: string): Reading<unknown> {
  const root: Holder = {}
  let rounded: string | undefined
  try {
    let hasLargeInteger = false
    root['value'] = parseLargeIntegers(text, (digits) => {
      hasLargeInteger = true
      return JSON.rawJSON(digits)
    })
    if (hasLargeInteger) rounded = restoreNumbers(root)
  } catch (error) {
    const why = `is not JSON: ${(error as Error).message}`
    return unreadable(why, 'put names and strings in "double quotes", and remove trailing commas')
  }
  if (rounded === undefined) return readAs(root['value'])
  const wrong = `has the number ${rounded}, with more digits than a number in JSON keeps`
  return unreadable(wrong, `write "${rounded}", in quotes`)
}

type Holder = Record<string, unknown>

const freeFormField = /Json$|_json$/

/**
 * Turns the large integers outside free-form JSON back into numbers. It stops at the first one that
 * no number holds, and returns its digits.
 */
function restoreNumbers(holder: Holder): string | undefined {
  for (const [key, part] of Object.entries(holder)) {
    if (typeof part !== 'object' || part === null || freeFormField.test(key)) continue
    if (JSON.isRawJSON(part)) {
      const number = Number(part.rawJSON)
      if (!Number.isFinite(number) || BigInt(number) !== BigInt(part.rawJSON)) return part.rawJSON
      holder[key] = number
    } else {
      const rounded = restoreNumbers(part as Holder)
      if (rounded !== undefined) return rounded
    }
  }
  return undefined
}
