// Makes a webhook's request from its stored target, with the defaults filled in.

import { httpMethods, type WebhookTarget } from '#engine/shard/codec/spec-parts'
import { apiLimits } from '#proto/limits'
import type { Content, StoredWebhookRequest } from '../attempt.ts'

export function buildStoredRequest(
  target: Readonly<WebhookTarget>,
  { body, contentType, trace }: Omit<Content, 'headers'>,
): StoredWebhookRequest {
  return {
    encodedTarget: target.encoded,
    url: target.url,
    method: httpMethods[target.method] || 'POST',
    headers: target.headers,
    responseBytesMax: resolveResponseLimit(target.responseBytesMax),
    signingSecret: target.signingSecret,
    unsigned: target.unsigned,
    credential: target.credential,
    body,
    contentType,
    trace,
  }
}

function resolveResponseLimit(requested: number): number {
  if (requested === 0) return apiLimits.responseBytesDefault
  return Math.max(0, Math.min(requested, apiLimits.responseBytesMax))
}
