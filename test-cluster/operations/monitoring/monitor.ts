// A real Prometheus with the shipped configuration and alert rules. Only intervals, subquery steps
// and each rule's `for` are shortened: thresholds and windows are those that users get.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { parse } from 'yaml'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { startPrometheus } from '#test-cluster/rig/servers/prometheus'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import type { ServerProcess } from '#test-cluster/rig/servers/server-process'

export const shipped: string = join(import.meta.dirname, '../../../deploy/monitoring')

type Labels = Readonly<Record<string, string>>

export interface Rule {
  readonly alert: string
  readonly expr: string
  readonly for?: string
  readonly labels: Labels
  readonly annotations: Labels
}

interface Alert {
  readonly labels: Labels
  readonly annotations: Labels
  readonly state: 'pending' | 'firing'
}

export interface Series {
  readonly metric: Labels
  readonly value: readonly [atSeconds: number, value: string]
}

export interface Job {
  readonly name: string
  readonly targets: readonly string[]
  readonly authorityFile?: string
}

const readYaml = (name: string): unknown => parse(readFileSync(join(shipped, name), 'utf8'))
const { groups } = readYaml('alerts.yaml') as { groups: { name: string; rules: Rule[] }[] }
export const rules: readonly Rule[] = groups.flatMap((group) => group.rules)

const wait = { timeoutMs: 90_000, everyMs: 500 }

function buildConfig(jobs: readonly Job[]): object {
  const config = readYaml('prometheus.yaml') as { scrape_configs: object[] }
  const scrapes = jobs.map(({ name, targets, authorityFile }) => ({
    ...config.scrape_configs[0],
    job_name: name,
    static_configs: [{ targets }],
    ...(authorityFile && { scheme: 'https', tls_config: { ca_file: authorityFile } }),
  }))
  const global = { scrape_interval: '1s', evaluation_interval: '1s' }
  return { ...config, global, scrape_configs: scrapes }
}

function shortenRuleDelays(rule: Rule): Rule {
  const expr = rule.expr.replaceAll(':1m]', ':1s]')
  return rule.for === undefined ? { ...rule, expr } : { ...rule, expr, for: '500ms' }
}

export class Monitor {
  /** The alerts that were seen firing. */
  readonly fired = new Set<string>()
  readonly #server: ServerProcess

  private constructor(server: ServerProcess) {
    this.#server = server
  }

  /**
   * Starts Prometheus with no targets. Skips the test and returns undefined if it is unavailable.
   */
  static async start(t: TestContext): Promise<Monitor | undefined> {
    const quick = groups.map((group) => ({ ...group, rules: group.rules.map(shortenRuleDelays) }))
    const files = { 'prometheus.yaml': buildConfig([]), 'alerts.yaml': { groups: quick } }
    const server = await serverFor(t, () => startPrometheus(files))
    return server && new Monitor(server)
  }

  watch(jobs: readonly Job[]): void {
    const { folder, pid } = this.#server
    writeFileSync(join(folder, 'prometheus.yaml'), JSON.stringify(buildConfig(jobs)))
    if (pid !== undefined) process.kill(pid, 'SIGHUP')
  }

  async query(query: string): Promise<readonly Series[]> {
    return (await this.#get<{ result: Series[] }>('query', { query })).result
  }

  /** Waits until the query has a result. */
  async awaitSeries(query: string): Promise<void> {
    await eventually(query, async () => (await this.query(query)).length > 0 || 'nothing', wait)
  }

  /** Waits until the alert fires with these labels; returns its summary. */
  async awaitAlert(name: string, labels: Labels = {}): Promise<string> {
    const { annotations } = await eventually(
      `${name} fires`,
      async () => {
        const found = await this.#alerts({ ...labels, alertname: name })
        return (
          found.find(({ state }) => state === 'firing') ?? JSON.stringify(await this.#alerts({}))
        )
      },
      wait,
    )
    this.fired.add(name)
    return annotations['summary'] ?? ''
  }

  /** Waits until no alert with these labels is pending or firing. */
  async awaitNoAlerts(labels: Labels): Promise<void> {
    const ask = async (): Promise<true | string> => {
      const found = await this.#alerts(labels)
      return found.length === 0 || JSON.stringify(found.map((alert) => alert.labels))
    }
    await eventually('the alerts end', ask, wait)
  }

  async #alerts(wanted: Labels): Promise<Alert[]> {
    const { alerts } = await this.#get<{ alerts: Alert[] }>('alerts')
    const pairs = Object.entries(wanted)
    return alerts.filter(({ labels }) => pairs.every(([name, value]) => labels[name] === value))
  }

  async #get<Data>(path: string, query: Labels = {}): Promise<Data> {
    const search = new URLSearchParams(query).toString()
    const answer = await fetch(`http://127.0.0.1:${this.#server.port}/api/v1/${path}?${search}`)
    const { data, error } = (await answer.json()) as { data: Data; error?: string }
    if (error !== undefined) throw new Error(`${query['query'] ?? path}: ${error}`)
    return data
  }
}
