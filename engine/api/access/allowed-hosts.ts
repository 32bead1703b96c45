// Enforces a namespace's allowlist of webhook hosts. The list is checked when an attempt starts, so
// it applies however the task was created. IP addresses are checked separately, by
// delivery/address-guard.ts.
//   ACCESS-5. No webhook is sent to a host that its namespace does not allow.

import type { Clock } from '#base/clock'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import type { Attempt, AttemptReport, Executor, ExpectedWebhook } from '#engine/delivery/attempt'
import { matchesHostPattern } from '#engine/delivery/webhook/authentication'

const noBytes = new Uint8Array(0)

/** Wraps an executor so that it never receives a webhook for a disallowed host. */
export function restrictToAllowedHosts(
  executor: Executor,
  of: {
    /**
     * Returns the resource store. It is not called until the first attempt, because the metadata
     * group starts after the executor.
     */
    readonly resources: () => { readonly table: ResourceReader }
    readonly clock: Clock
  },
): Executor {
  const { clock } = of
  let view: ResourceView | undefined
  return {
    get inFlight() {
      return executor.inFlight
    },
    get room() {
      return executor.room
    },
    start(attempt, done) {
      view ??= new ResourceView(of.resources())
      const refusal = findBlockReason(attempt, view)
      if (refusal === undefined) return executor.start(attempt, done)
      clock.soon(() => done(buildBlockedReport(refusal, clock.wallMs())))
      return { cut: () => {} }
    },
    connectAhead(webhooks) {
      const current = (view ??= new ResourceView(of.resources()))
      executor.connectAhead?.(webhooks.filter((one) => findBlockReason(one, current) === undefined))
    },
    closeUnused: (webhooks) => executor.closeUnused?.(webhooks),
    handshakes: executor.handshakes,
    configure: (limits) => executor.configure?.(limits),
    stop: (graceMs) => executor.stop(graceMs),
  }
}

function findBlockReason(
  { namespace, webhook }: Attempt | ExpectedWebhook,
  view: ResourceView,
): string | undefined {
  if (webhook === undefined) return undefined
  // Most namespaces allow every host. For them, skip parsing the URL, which is the expensive part
  // of this check.
  if (view.namespace(namespace)?.message.allowedHosts.length === 0) return undefined
  const refusal = explainDisallowedHost(view, namespace, URL.parse(webhook.url)?.hostname ?? '')
  return refusal && `never sent: ${refusal}`
}

/** Returns the reason why the namespace may not call the host, or undefined if it may. */
export function explainDisallowedHost(
  view: ResourceView,
  namespace: string,
  host: string,
): string | undefined {
  const allowed = view.namespace(namespace)?.message.allowedHosts ?? []
  if (allowed.length === 0 || allowed.some((one) => matchesHostPattern(host, one))) return undefined
  const rule = `webhooks of namespace ${namespace} go to ${allowed.join(', ')} only`
  return `${host} is not allowed: ${rule} (schedctl ns update --allow-host)`
}

/**
 * Builds the report for a blocked attempt. The failure is retryable, so that an operator can add a
 * forgotten host while the task waits for its retry.
 */
function buildBlockedReport(error: string, atMs: number): AttemptReport {
  return {
    outcome: 'FAILED_RETRYABLE',
    status: 0,
    error,
    response: noBytes,
    retryAfterMs: 0,
    startedAtMs: atMs,
    endedAtMs: atMs,
    details: { kind: 'BLOCKED', errorType: '', contentType: '', truncated: false },
  }
}
