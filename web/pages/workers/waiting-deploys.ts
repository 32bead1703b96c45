// The notices about waiting deploys, at the top of the pages of jobs and workers.

import { type ComponentChildren, h } from 'preact'
import { useContext } from 'preact/hooks'
import { path } from '#web/api/api'
import { applicationLabel, routeToWorkers } from '#web/browser/application-label'
import { callout } from '#web/controls/controls'
import { useLive } from '#web/api/live'
import { Problems } from '#web/problems/problems'
import { listAll } from '#web/resources/resource-list'
import { linkTo, type Route } from '#web/browser/route'
import { describeDeploys } from './deploy-notes.ts'
import { groupIntoProcesses, type Worker } from './processes.ts'

export function WaitingDeploys(props: {
  readonly route: Route
  /** Leaves out the deploys of all other applications. */
  readonly application?: string | undefined
}): ComponentChildren {
  const { route, application: only } = props
  const at = path`/v1/namespaces/${route.namespace}/workers`
  const { value: processes = [] } = useLive(`deploys ${at}`, 10_000, async () =>
    groupIntoProcesses(await listAll<Worker>(at, 'workers', { labelSelector: applicationLabel })),
  )
  const { problems = [] } = useContext(Problems).value ?? {}
  return describeDeploys(processes, problems)
    .filter(({ application }) => only === undefined || application === only)
    .map(({ application, isProblem, text }) => {
      const href = linkTo(route, routeToWorkers(application))
      const link = route.page !== 'workers' && h('a', { class: 'button', href }, 'See its workers')
      return callout(isProblem ? 'warn' : '', text, link)
    })
}
