// Validation of webhook targets. Which addresses may be called is decided at delivery
// (delivery/address-guard.ts).

import { isUtf8 } from 'node:buffer'
import { isReservedHeader, isReservedInWebhook } from '#engine/delivery/webhook/request-headers'
import { type CacheSize, computeCacheCapacity } from '#engine/kernel/caches'
import { isSecretName } from '#engine/kernel/secret-names'
import type { Violations } from '#engine/kernel/violations'
import type { WireTask, WireWebhook } from '#engine/kernel/wire-types'
import { httpMethods, type SpecWebhook } from '#engine/shard/codec/task-spec'
import { apiLimits, namePatterns } from '#proto'
import { type InputContext, tooMany } from '#engine/api/request/validate'

const noHeaders: Readonly<Record<string, string>> = {}
const noBytes = new Uint8Array(0)

/** Validates the webhook of a task that has no other kind of target, and reports a missing one. */
export function checkWebhook(task: WireTask, { violations: v, path }: InputContext): SpecWebhook {
  const webhook = task.target?.webhook
  if (webhook === null || webhook === undefined) {
    v.add(`${path}target`, 'is required: give target.webhook.url, target.queue or target.worker')
    return { url: '', method: 1, headers: noHeaders }
  }
  const field = `${path}target.webhook`
  // The URL can be missing if an update sets one webhook field on a task that had no webhook.
  const fault = findUrlError(webhook.url || '')
  if (fault !== undefined) v.add(`${field}.url`, fault)
  checkOptions(v, field, webhook)
  const headers = webhook.headers ?? noHeaders
  checkHeaders(v, `${field}.headers`, headers, isReservedInWebhook)
  const method = parseHttpMethod(webhook.method)
  if (httpMethods[method] === undefined) {
    v.add(`${field}.method`, `${webhook.method} is unknown: use one of ${methodNames}`)
  }
  const { responseBytesMax = 0 } = webhook
  if (webhook.templatePayload === true && !isUtf8(task.payload ?? noBytes)) {
    v.add(`${path}payload`, 'has to be valid UTF-8, since target.webhook.template_payload is set')
  }
  const plain = { url: webhook.url ?? '', method, headers }
  const more = pickRareOptions(webhook)
  if (responseBytesMax === 0 && more === undefined) return plain
  return { ...plain, ...more, responseBytesMax }
}

/** Returns the rarely used webhook options, or undefined if none of them is set. */
function pickRareOptions(webhook: WireWebhook): Partial<SpecWebhook> | undefined {
  const { signingSecret = '', credential = '', unsigned = false, templatePayload = false } = webhook
  if (!signingSecret && !credential && !unsigned && !templatePayload) return undefined
  return { signingSecret, credential, unsigned, templatePayload }
}

const methodNames = httpMethods.slice(1).join(', ')
const unspecifiedMethods: readonly unknown[] = [undefined, '', 0, 'HTTP_METHOD_UNSPECIFIED']

/**
 * Returns the method's index in `httpMethods`. The default is POST, and an unknown method gives an
 * index outside the list.
 */
function parseHttpMethod(method: string | number | undefined): number {
  if (unspecifiedMethods.includes(method)) return 1
  if (typeof method === 'number') return method
  return httpMethods.indexOf(method?.replace('HTTP_METHOD_', '') as 'POST')
}

// Caches valid URLs. Most tasks go to only a few URLs, and parsing each just once halves the cost
// of validation.
const knownUrls = new Set<string>()
const urlCacheSize: CacheSize = { usualCount: 10_000, entryBytes: 1_000, miss: 'cheap' }

/** What viewers, workers, callbacks and exports get instead of a secret. */
const placeholders: readonly string[] = ['(hidden)', '<secret>']

function findUrlError(url: string): string | undefined {
  if (knownUrls.has(url)) return undefined
  if (url === '') return 'is required'
  if (url.length > apiLimits.urlCharsMax) {
    return `has ${url.length} characters, at most ${apiLimits.urlCharsMax} are allowed`
  }
  const parsed = URL.parse(url)
  if (parsed === null) return 'is not an absolute URL; write for example "https://example.com/hook"'
  if (parsed.protocol !== 'http:' && parsed.protocol !== 'https:') {
    return `must begin with http:// or https://, not ${parsed.protocol}//`
  }
  if (parsed.username !== '' || parsed.password !== '') {
    return 'must not contain a user name or password; send an Authorization header'
  }
  // A callback's receiver may create the failed task again, from the copy in its event.
  for (const [name, value] of parsed.searchParams) {
    if (!placeholders.includes(value) || !isSecretName(name)) continue
    return `has the placeholder ${value} for "${name}": write the value, which editors see in "task get"`
  }
  if (knownUrls.size >= computeCacheCapacity(urlCacheSize)) knownUrls.clear()
  knownUrls.add(url)
  return undefined
}

export function checkHeaders(
  v: Violations,
  field: string,
  headers: SpecWebhook['headers'],
  isReserved: (name: string) => boolean = isReservedHeader,
): void {
  const names = Object.keys(headers)
  const { headerCountMax } = apiLimits
  if (names.length > headerCountMax) v.add(field, tooMany(names, headerCountMax))
  for (const name of names) {
    if (!namePatterns.headerName.test(name)) {
      v.add(`${field}[${JSON.stringify(name)}]`, 'is not the name of an HTTP header')
    }
    // Reject a reserved header, since silently dropping it would surprise the receiver.
    if (isReserved(name.toLowerCase())) {
      v.add(`${field}[${JSON.stringify(name)}]`, explainReservedHeader(name.toLowerCase()))
    }
    const value = headers[name] ?? ''
    // Allow only printable characters and tabs, since a line break would inject another header.
    if (value.length > apiLimits.headerValueCharsMax || !/^[\t\x20-\x7e\x80-\xff]*$/.test(value)) {
      v.add(
        `${field}[${JSON.stringify(name)}]`,
        `must be at most ${apiLimits.headerValueCharsMax} printable characters without line breaks`,
      )
    }
  }
}

function explainReservedHeader(reserved: string): string {
  return reserved === 'content-type'
    ? "is not given here: say it as the task's content_type"
    : 'is set by schedd itself; leave it out, or take another name'
}

/** Validates the options' format. task-defaults.ts checks that the secret and credential exist. */
function checkOptions(v: Violations, field: string, webhook: WireWebhook): void {
  const checkId = (name: string, id: string | undefined): void => {
    if (!id || namePatterns.resourceId.test(id)) return
    v.add(`${field}.${name}`, 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
  checkId('signing_secret', webhook.signingSecret)
  checkId('credential', webhook.credential)
  if (webhook.unsigned === true && webhook.signingSecret) {
    v.add(`${field}.unsigned`, 'contradicts signing_secret: leave one of them out')
  }
  const { responseBytesMax: bytes = 0 } = webhook
  if (bytes < -1 || bytes > apiLimits.responseBytesMax) {
    const max = apiLimits.responseBytesMax
    v.add(`${field}.response_bytes_max`, `must be 1 to ${max}, 0 for the default, -1 for none`)
  }
}
