// What webhooks prove themselves with: a task that names a secret or a credential which is not
// there would fail when it is due, which may be in a month.
// Owns: which names a task has.  Does not: open secrets (engine/catalog/secrets).

import type { WireTask, WireWebhook } from '#engine/kernel/wire-types'

export interface Proof {
  readonly kind: 'secret' | 'credential'
  readonly id: string
  /** Below the task, as a client writes it. */
  readonly field: string
}

const none: readonly Proof[] = []

/** Of its target and of its callbacks. */
export function proofsOf({ target, callbacks }: WireTask): readonly Proof[] {
  const webhook = target?.webhook
  const isPlain = !webhook?.credential && !webhook?.signingSecret
  if (isPlain && !callbacks?.length) return none
  const told = (callbacks ?? []).map((callback, position) =>
    proofsIn(callback.target?.webhook, `callbacks[${position}].target.webhook`),
  )
  return [proofsIn(webhook, 'target.webhook'), ...told].flat()
}

/** Of an update: what it leaves as it is was looked at before, and may be gone since. */
export function newProofs(now: WireTask, before: object | null | undefined): readonly Proof[] {
  const known = proofsOf((before ?? {}) as WireTask)
  const isKnown = ({ kind, id }: Proof): boolean =>
    known.some((one) => one.kind === kind && one.id === id)
  return proofsOf(now).filter((proof) => !isKnown(proof))
}

function proofsIn(webhook: WireWebhook | null | undefined, field: string): Proof[] {
  const { credential, signingSecret } = webhook ?? {}
  return [
    ...(credential ? [{ kind: 'credential', id: credential, field: `${field}.credential` }] : []),
    ...(signingSecret
      ? [{ kind: 'secret', id: signingSecret, field: `${field}.signing_secret` }]
      : []),
  ] as Proof[]
}
