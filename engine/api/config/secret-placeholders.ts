// The placeholders that an export writes for the values of secret headers and query parameters.
//
// A file may be applied to a node that hides less than this one, after a rollback or during an
// upgrade. That node would store a placeholder as the secret, and every delivery would then fail.
// So whatever it would not restore is written in a form that its validation refuses.

import { hideSecretParameters, isSecretName } from '#engine/kernel/secret-names'

const placeholder = '<secret>'
/** No header may hold these quotation marks, which are outside Latin-1. */
const refusedPlaceholder = '‹secret›'
/** No URL of a webhook or calendar may have this scheme. */
const refusedSchemePrefix = 'redacted+'
/** Every release restores headers with these names. */
const alwaysRestored = /authorization|cookie|token|secret|password|api-?key/i

/** Whether the value of a header or parameter means "keep the stored value". */
export function isPlaceholder(name: string, value: string): boolean {
  return (value === placeholder || value === refusedPlaceholder) && isSecretName(name)
}

export function hideHeader(name: string, value: string): string {
  if (!isSecretName(name)) return value
  return alwaysRestored.test(name) ? placeholder : refusedPlaceholder
}

export function hideUrl(url: string): string {
  const hidden = hideSecretParameters(withoutSchemePrefix(url), placeholder)
  return hidden.includes(`=${placeholder}`) ? refusedSchemePrefix + hidden : hidden
}

export function withoutSchemePrefix(url: string): string {
  return url.startsWith(refusedSchemePrefix) ? url.slice(refusedSchemePrefix.length) : url
}
