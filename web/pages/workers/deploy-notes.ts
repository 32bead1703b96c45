// Says what the deploys of a namespace's applications are waiting for. The server lists a deploy as
// a problem only once it has waited for long. Until then, the workers' revisions show the reason.

import type { Problem } from '#web/problems/verdict'
import { capitalized, plural } from '#web/text/wording'
import type { WorkerProcess } from './processes.ts'

export interface DeployNote {
  readonly application: string
  readonly isProblem: boolean
  readonly text: string
}

export function describeDeploys(
  processes: readonly WorkerProcess[],
  problems: readonly Problem[],
): DeployNote[] {
  const stalled = problems
    .filter(({ subjectKind }) => subjectKind === 'application')
    .map(({ subject: application = '', title = '', detail, remedy, acknowledgement }) => {
      const text = [`${capitalized(title)}.`, detail, remedy].filter(Boolean).join(' ')
      return { application, isProblem: acknowledgement === undefined, text }
    })
  const others = processes.filter(
    ({ application }) => application && !stalled.some((one) => one.application === application),
  )
  const byApplication = Map.groupBy(others, ({ application }) => application)
  const rolling = [...byApplication].flatMap(([application, own]) => {
    const revisions = [...Map.groupBy(own, ({ revision }) => revision).values()]
    if (revisions.length < 2) return []
    const text =
      `Application ${application} runs ${revisions.length} revisions: ` +
      `${revisions.map(describeRevision).join(', ')}. Changes to its jobs, queues and schedules ` +
      'wait until the workers of only one revision are left.'
    return [{ application, isProblem: false, text }]
  })
  return [...stalled, ...rolling]
}

/** Returns a text such as `f0e565d4950dbbb7 (v1.142) in 3 processes`. */
function describeRevision(processes: readonly WorkerProcess[]): string {
  const versions = [...new Set(processes.map(({ version }) => version))].filter(Boolean)
  const known = versions.length === 0 ? '' : ` (${versions.join(', ')})`
  return `${processes[0]?.revision}${known} in ${plural(processes.length, 'process', 'processes')}`
}
