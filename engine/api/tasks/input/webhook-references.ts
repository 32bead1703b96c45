// Lists the secrets and credentials that a task's webhooks refer to, so that they can be checked at
// creation. Otherwise a missing one would fail the task only when it is due, perhaps a month later.

import type { WireTask, WireWebhook } from '#engine/kernel/wire-types'

export interface SecretReference {
  readonly kind: 'secret' | 'credential'
  readonly id: string
  /** The path of the referring field within the task, for error messages. */
  readonly field: string
}

const none: readonly SecretReference[] = []

/** Lists the references of the task's target and of its callbacks. */
export function listSecretReferences({ target, callbacks }: WireTask): readonly SecretReference[] {
  const webhook = target?.webhook
  const isPlain = !webhook?.credential && !webhook?.signingSecret
  if (isPlain && !callbacks?.length) return none
  const ofCallbacks = (callbacks ?? []).map((callback, position) =>
    secretsIn(callback.target?.webhook, `callbacks[${position}].target.webhook`),
  )
  return [secretsIn(webhook, 'target.webhook'), ...ofCallbacks].flat()
}

/**
 * Lists the references that an update adds. Only these are checked, so that a secret which was
 * deleted earlier does not block an unrelated update.
 */
export function addedSecrets(
  now: WireTask,
  before: object | null | undefined,
): readonly SecretReference[] {
  const known = listSecretReferences(before ?? {})
  const isKnown = ({ kind, id }: SecretReference): boolean =>
    known.some((one) => one.kind === kind && one.id === id)
  return listSecretReferences(now).filter((secret) => !isKnown(secret))
}

function secretsIn(webhook: WireWebhook | null | undefined, field: string): SecretReference[] {
  const { credential, signingSecret } = webhook ?? {}
  return [
    ...(credential ? [{ kind: 'credential', id: credential, field: `${field}.credential` }] : []),
    ...(signingSecret
      ? [{ kind: 'secret', id: signingSecret, field: `${field}.signing_secret` }]
      : []),
  ] as SecretReference[]
}
