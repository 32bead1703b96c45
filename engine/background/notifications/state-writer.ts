// Writes the alert state of notification rules to the metadata group. It serializes the conditional
// writes of the evaluator and the dispatcher, so that they cannot conflict with each other. Any
// remaining conflict means that another leader has written.

import {
  type Alert,
  readState,
  type RuleState,
  buildRuleStateChanges,
} from '#engine/catalog/notification-records'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { namespaceOf, siblingKey } from '#machine'
import { type LeaderJobContext, tryChange } from '#engine/api/service/leader-job'
import { pruneAlert } from './alert-steps.ts'

/** The maximum number of rule states in one log entry of the metadata group. */
const batchMax = 50
/** The timeout of a write. After a timeout, the next evaluation computes the state again. */
const writeTimeoutMs = 5_000

export interface StateWriterOptions extends LeaderJobContext {
  readonly store: ResourceStore
}

export class StateWriter {
  private readonly options: StateWriterOptions
  private turn: Promise<unknown> = Promise.resolve()

  constructor(options: StateWriterOptions) {
    this.options = options
  }

  /**
   * Replaces the state of each rule in `keys` with the result of `next`, which is called once per
   * key. Rejects if a change was not committed.
   */
  update(keys: readonly string[], next: (state: RuleState, key: string) => RuleState) {
    const done = this.turn.then(() => this.write(keys, next))
    this.turn = done.catch(() => {})
    return done
  }

  private async write(
    keys: readonly string[],
    next: (state: RuleState, key: string) => RuleState,
  ): Promise<void> {
    const { table } = this.options.store
    const changes = keys.flatMap((key) => {
      const { alerts, isPartial } = next(readState(table, key), key)
      const exists = (id: string): boolean =>
        table.get('channel', siblingKey(key, id)) !== undefined
      const kept: Alert[] = alerts.flatMap((alert) => pruneAlert(alert, exists) ?? [])
      const isGone = this.options.view.namespace(namespaceOf(key)) === undefined
      return buildRuleStateChanges(table, key, { alerts: isGone ? [] : kept, isPartial })
    })
    let refusal = ''
    while (changes.length > 0) {
      if (!this.options.leads()) throw new Error('this node no longer leads the metadata group')
      const outcome = await tryChange(this.options, changes.slice(0, batchMax), writeTimeoutMs)
      // If one state is refused, drop only that state and retry the rest of the batch.
      const [first] = outcome.ok ? changes.splice(0, batchMax) : changes.splice(outcome.position, 1)
      if (!outcome.ok) refusal = `${first?.key}: ${outcome.limit ?? outcome.code}`
    }
    if (refusal !== '') throw new Error(`the state of a rule was refused (${refusal})`)
  }
}
