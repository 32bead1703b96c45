// Rewords the API's error messages for dashboard users, by replacing method names, field names and
// character classes with plain words.

import { capitalized } from '../text/wording.ts'

export function plainMessage(message: string): string {
  const role = / may not call \w+\/\w+: it needs (.*)/.exec(message)?.[1]
  if (role !== undefined) return `This needs ${role}.`
  return message
    .replace(/^(\w+)_id(?=: )/, (_, noun: string) => `${capitalized(noun)} id`)
    .replace(/(\d) (?:characters )?of \[(A-Z)?a-z0-9([^\]]*)\]/, describeCharacterClass)
}

function describeCharacterClass(
  _: string,
  digit: string,
  upper: string | undefined,
  others: string,
): string {
  const letters = upper === undefined ? 'lower-case letters' : 'letters'
  return `${digit} characters: ${letters}, digits or ${others.split('').join(' ')}`
}
