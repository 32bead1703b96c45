// The host allowlist of a namespace. It is checked when an attempt starts, so it holds however the
// task was created. Addresses are checked by delivery/address-guard.ts.
//   ACCESS-5. No webhook is sent to a host that its namespace does not allow.

import type { Clock } from '#base/clock'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import type { Attempt, AttemptReport, Executor } from '#engine/delivery/attempt'
import { isWithin } from '#engine/delivery/webhook/authentication'

const noBytes = new Uint8Array(0)

/** Wraps an executor so that it never receives a webhook for a disallowed host. */
export function withinAllowedHosts(
  executor: Executor,
  of: {
    /** Called at the first attempt: the metadata group starts after the executor. */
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
      const refusal = refusalOf(attempt, view)
      if (refusal === undefined) return executor.start(attempt, done)
      clock.soon(() => done(blocked(refusal, clock.wallMs())))
      return { cut: () => {} }
    },
    configure: (limits) => executor.configure?.(limits),
    stop: (graceMs) => executor.stop(graceMs),
  }
}

function refusalOf({ namespace, webhook }: Attempt, view: ResourceView): string | undefined {
  if (webhook === undefined) return undefined
  // Most namespaces allow every host, and parsing the URL is the cost of this check.
  if (view.namespace(namespace)?.message.allowedHosts.length === 0) return undefined
  const refusal = disallowedHost(view, namespace, URL.parse(webhook.url)?.hostname ?? '')
  return refusal && `never sent: ${refusal}`
}

/** Why the namespace may not call the host; undefined if it may. */
export function disallowedHost(
  view: ResourceView,
  namespace: string,
  host: string,
): string | undefined {
  const allowed = view.namespace(namespace)?.message.allowedHosts ?? []
  if (allowed.length === 0 || allowed.some((one) => isWithin(host, one))) return undefined
  const rule = `webhooks of namespace ${namespace} go to ${allowed.join(', ')} only`
  return `${host} is not allowed: ${rule} (schedctl ns update --allow-host)`
}

/** Retryable, so that an operator can add a forgotten host while the task waits. */
function blocked(error: string, atMs: number): AttemptReport {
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
