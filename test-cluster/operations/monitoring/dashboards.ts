// The queries of the shipped Grafana dashboards, as Grafana would send them.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { shipped } from './monitor.ts'

interface Dashboard {
  readonly templating: { readonly list: readonly Variable[] }
  readonly panels: readonly {
    readonly title: string
    readonly targets?: readonly { readonly expr: string; readonly legendFormat?: string }[]
  }[]
}

interface Variable {
  readonly name: string
  readonly type: string
  readonly query: string
  readonly allValue?: string
}

export interface DashboardQuery {
  readonly title: string
  readonly expr: string
  /** The labels that the legend or the variable displays. */
  readonly labels: readonly string[]
}

/** Returns all queries, with `job` selected as the cluster and "All" for every other variable. */
export function dashboardQueries(job: string): DashboardQuery[] {
  const folder = join(shipped, 'dashboards')
  return readdirSync(folder).flatMap((file) => {
    const { templating, panels } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as Dashboard
    const values = new Map(templating.list.map(({ name, allValue }) => [name, allValue ?? job]))
    values.set('__rate_interval', '5m')
    const substituteVariables = (text: string): string =>
      text.replaceAll(/\$(\w+)/g, (whole, name: string) => values.get(name) ?? whole)
    const variables = templating.list
      .filter(({ type }) => type === 'query')
      .map(({ name, query }) => {
        const [, selector = '', label = ''] = /^label_values\((.*), (\w+)\)$/.exec(query) ?? []
        return { title: `${file}: $${name}`, expr: substituteVariables(selector), labels: [label] }
      })
    const drawn = panels.flatMap(({ title, targets = [] }) =>
      targets.map(({ expr, legendFormat = '' }) => {
        const labels = [...legendFormat.matchAll(/\{\{(\w+)\}\}/g)].map(([, label = '']) => label)
        return { title: `${file}: ${title}`, expr: substituteVariables(expr), labels }
      }),
    )
    return [...variables, ...drawn]
  })
}
