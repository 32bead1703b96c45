// The API's error messages without the terms that only a programmer's call has. Pure.

import { capitalized } from './wording.ts'

export function plainMessage(message: string): string {
  const role = / may not call \w+\/\w+: it needs (.*)/.exec(message)?.[1]
  if (role !== undefined) return `This needs ${role}.`
  return message
    .replace(/^(\w+)_id(?=: )/, (_, noun: string) => `${capitalized(noun)} id`)
    .replace(/(\d) (?:characters )?of \[(A-Z)?a-z0-9([^\]]*)\]/, characterWords)
}

function characterWords(
  _: string,
  digit: string,
  upper: string | undefined,
  others: string,
): string {
  const letters = upper === undefined ? 'lower-case letters' : 'letters'
  return `${digit} characters: ${letters}, digits or ${others.split('').join(' ')}`
}
