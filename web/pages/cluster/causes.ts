// Shows the problems of the cluster's own parts, on its page and in the banner.

import { type ComponentChildren, h } from 'preact'
import { callout } from '#web/controls/controls'
import type { Message } from '#web/messages'
import { capitalized } from '#web/text/wording'

/** Returns one callout for each problem, the most serious first. */
export function renderCauses(
  { problems = [] }: Message<'ListProblemsResponse'> = {},
  action?: ComponentChildren,
): ComponentChildren[] {
  return problems
    .filter(({ kind }) => kind === 'PROBLEM_KIND_CLUSTER_DEGRADED')
    .map(({ severity, title = '', detail }) => {
      const text = [h('strong', null, `${capitalized(title)}. `), detail]
      return callout(severity === 'ALERT_SEVERITY_CRITICAL' ? 'bad' : 'warn', text, action)
    })
}
