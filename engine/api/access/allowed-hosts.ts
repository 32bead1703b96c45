// Webhooks of a namespace go to the hosts that it allows.
// Owns: the check, when an attempt starts: on whatever node, and whatever made its task.  Does not:
// send, or judge addresses (delivery/address-guard.ts).
//   ACCESS-5. No webhook is sent to a host that its namespace does not allow.

import type { Clock } from '#base/clock'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { ResourceView } from '#engine/catalog/resource-view'
import type { Attempt, AttemptReport, Executor } from '#engine/delivery/attempt'
import { isWithin } from '#engine/delivery/webhook/authentication'

const noBytes = new Uint8Array(0)

/** The same executor, which is not given what must not be sent. */
export function withinAllowedHosts(
  executor: Executor,
  of: {
    /** Asked for with the first attempt: the directory comes later than this. */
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
    stop: (graceMs) => executor.stop(graceMs),
  }
}

function refusalOf({ namespace, webhook }: Attempt, view: ResourceView): string | undefined {
  if (webhook === undefined) return undefined
  const refusal = disallowedHost(view, namespace, URL.parse(webhook.url)?.hostname ?? '')
  return refusal && `never sent: ${refusal}`
}

/** Why nothing of the namespace goes to the host; undefined: it may. */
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

/** Tried again: whoever forgot a host can add it while the task waits. */
function blocked(error: string, atMs: number): AttemptReport {
  return {
    ...{ outcome: 'FAILED_RETRYABLE', status: 0, error, response: noBytes, retryAfterMs: 0 },
    ...{ startedAtMs: atMs, endedAtMs: atMs },
    details: { kind: 'BLOCKED', errorType: '', contentType: '', truncated: false },
  }
}
