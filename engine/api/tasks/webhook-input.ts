// What a client says of a webhook, checked.
// Owns: validation of targets.  Does not: decide where one may lead (delivery/address-guard.ts).

import { isUtf8 } from 'node:buffer'
import { isReservedHeader } from '#engine/delivery/webhook/request-headers'
import type { Violations } from '#engine/kernel/violations'
import type { WireTask, WireWebhook } from '#engine/kernel/wire-types'
import { httpMethods, type SpecWebhook } from '#engine/shard/codec/task-spec'
import { apiLimits, namePatterns } from '#proto'
import type { InputContext } from '../request/validate.ts'

const noHeaders: Readonly<Record<string, string>> = {}
const noBytes = new Uint8Array(0)

/** The task's target, which is a webhook if it is no other kind. */
export function checkWebhook(task: WireTask, { violations: v, path }: InputContext): SpecWebhook {
  const webhook = task.target?.webhook
  if (webhook === null || webhook === undefined) {
    v.add(`${path}target`, 'is required: give target.webhook.url, target.queue or target.worker')
    return { url: '', method: 1, headers: noHeaders }
  }
  const field = `${path}target.webhook`
  // An update may name a part of a webhook where there was none.
  checkUrl(webhook.url || '', { violations: v, field: `${field}.url` })
  checkProof(webhook, { violations: v, field })
  const headers = webhook.headers ?? noHeaders
  checkHeaders(headers, { violations: v, field: `${field}.headers` })
  const method = methodOf(webhook.method)
  if (httpMethods[method] === undefined) {
    v.add(`${field}.method`, `${webhook.method} is unknown: use one of ${methodNames}`)
  }
  const { responseBytesMax = 0 } = webhook
  if (webhook.templatePayload === true && !isUtf8(task.payload ?? noBytes)) {
    v.add(`${path}payload`, 'has to be valid UTF-8, since target.webhook.template_payload is set')
  }
  const plain = { url: webhook.url, method, headers }
  const more = moreOf(webhook)
  if (responseBytesMax === 0 && more === undefined) return plain
  return { ...plain, ...more, responseBytesMax }
}

/** What few webhooks say. */
function moreOf(webhook: WireWebhook): Partial<SpecWebhook> | undefined {
  const { signingSecret, credential, unsigned, templatePayload } = webhook
  if (!signingSecret && !credential && unsigned !== true && templatePayload !== true) {
    return undefined
  }
  return {
    signingSecret: signingSecret ?? '',
    credential: credential ?? '',
    unsigned: unsigned === true,
    templatePayload: templatePayload === true,
  }
}

const methodNames = httpMethods.slice(1).join(', ')
const unspecifiedMethods: readonly unknown[] = [undefined, '', 0, 'HTTP_METHOD_UNSPECIFIED']

/** Index in httpMethods, POST if none was named; beyond the list: unknown. */
function methodOf(method: string | number | undefined): number {
  if (unspecifiedMethods.includes(method)) return 1
  if (typeof method === 'number') return method
  return httpMethods.indexOf(method?.replace('HTTP_METHOD_', '') as 'POST')
}

// Most tasks of a client go to few URLs: parsing each only once halves the cost of a check.
const knownUrls = new Set<string>()
const knownUrlsMax = 10_000

function checkUrl(url: string, context: { violations: Violations; field: string }): void {
  const { violations: v, field } = context
  if (knownUrls.has(url)) return
  if (url === '') {
    v.add(field, 'is required')
    return
  }
  if (url.length > apiLimits.urlCharsMax) {
    v.add(field, `has ${url.length} characters, at most ${apiLimits.urlCharsMax} are allowed`)
    return
  }
  const parsed = URL.parse(url)
  if (parsed === null) {
    v.add(field, 'is not an absolute URL; write for example "https://example.com/hook"')
    return
  }
  if (parsed.protocol !== 'http:' && parsed.protocol !== 'https:') {
    v.add(field, `must begin with http:// or https://, not ${parsed.protocol}//`)
    return
  }
  if (parsed.username !== '' || parsed.password !== '') {
    v.add(field, 'must not contain a user name or password; send an Authorization header')
    return
  }
  if (knownUrls.size >= knownUrlsMax) knownUrls.clear()
  knownUrls.add(url)
}

export function checkHeaders(
  headers: Readonly<Record<string, string>>,
  { violations: v, field }: { violations: Violations; field: string },
): void {
  const names = Object.keys(headers)
  if (names.length > apiLimits.headerCountMax) {
    v.add(field, `has ${names.length} entries, at most ${apiLimits.headerCountMax} are allowed`)
  }
  for (const name of names) {
    if (!namePatterns.headerName.test(name)) {
      v.add(`${field}[${JSON.stringify(name)}]`, 'is not the name of an HTTP header')
    }
    // Left out without a word, it would be missed at the receiver.
    if (isReservedHeader(name.toLowerCase())) {
      v.add(`${field}[${JSON.stringify(name)}]`, adviceFor(name.toLowerCase()))
    }
    const value = headers[name] ?? ''
    // Printable characters and tabs: a line break would begin another header.
    if (value.length > apiLimits.headerValueCharsMax || !/^[\t\x20-\x7e\x80-\xff]*$/.test(value)) {
      v.add(
        `${field}[${JSON.stringify(name)}]`,
        `must be at most ${apiLimits.headerValueCharsMax} printable characters without line breaks`,
      )
    }
  }
}

function adviceFor(reserved: string): string {
  return reserved === 'content-type'
    ? "is not given here: say it as the task's content_type"
    : 'is set by schedd itself; leave it out, or take another name'
}

/** Whether there is such a secret is looked up where tasks are made (task-defaults.ts). */
function checkProof(
  webhook: WireWebhook,
  { violations: v, field }: { violations: Violations; field: string },
): void {
  const names = { signing_secret: webhook.signingSecret, credential: webhook.credential }
  for (const [name, id] of Object.entries(names)) {
    if (!id || namePatterns.resourceId.test(id)) continue
    v.add(`${field}.${name}`, 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
  if (webhook.unsigned === true && webhook.signingSecret) {
    v.add(`${field}.unsigned`, 'contradicts signing_secret: leave one of them out')
  }
  const { responseBytesMax: bytes = 0 } = webhook
  if (bytes < -1 || bytes > apiLimits.responseBytesMax) {
    const max = apiLimits.responseBytesMax
    v.add(`${field}.response_bytes_max`, `must be 1 to ${max}, 0 for the default, -1 for none`)
  }
}
