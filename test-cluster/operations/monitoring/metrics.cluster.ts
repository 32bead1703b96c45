// Tests a real node's metrics. A failure means that Prometheus refuses /metrics or the rules, a
// user's dashboard loses a gauge, or the manual lists other metrics, events or
// alerts than there are. After adding a metric: REWRITE=1 npm test -- monitoring/metrics

import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { eventually, startFixture } from '#test-cluster/rig/cluster-fixture'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { promtool } from '#test-cluster/rig/servers/prometheus'
import { rules, shipped } from './monitor.ts'
import { parseMetricFamilies, type Family, parseSamples, scrape } from './scrape.ts'

const root = join(import.meta.dirname, '../../..')
const manualPath = join(root, 'docs/operate/monitoring.md')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

/** Gauges that users' dashboards have queried since the first release, without their prefix. */
const releasedNames = `ready shards_led tasks tasks_ready leases leases_elsewhere executor_in_flight
  executor_in_flight_for_others executor_slots records_unflushed raft_groups_asleep
  memory_heap_bytes tasks_held queue_ready queue_oldest_ready_seconds`

test("a real node's metrics", async (t) => {
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 2, shards: 2 } })
  const admin = cluster.nodes[0]?.admin ?? ''
  // Create enough tasks that node 1's shard gets some. Generated ids would all be on one shard.
  const tasks = Array.from({ length: 40 }, (_, i) => ({ taskId: `t${i}`, worker: {} }))
  await client.batchCreateTasks(tasks)
  const page = await eventually('due tasks and a clock offset', async () => {
    const text = await scrape(admin)
    const isWhole = /^schedd_tasks_held\{[^]*^schedd_clock_offset_seconds\{/m.test(text)
    return isWhole ? { text } : 'not yet'
  })
  const families = parseMetricFamilies(page.text)

  await t.test('promtool finds no fault', async (sub) => {
    const checked = await orSkip(sub, promtool(['check', 'metrics'], page.text))
    if (checked === undefined) return
    assert.equal(checked.status, 0, checked.output)
  })

  await t.test('released names are still gauges', () => {
    const types = new Map(families.map(({ name, type }) => [name, type]))
    for (const name of releasedNames.split(/\s+/))
      assert.equal(types.get(`schedd_${name}`), 'gauge', name)
  })

  await t.test('the manual lists them all', () => {
    const manual = readFileSync(manualPath, 'utf8')
    const table = /^\| metric \| type \|.*\n(?:\|.*\n)*/m
    const wanted = manual.replace(table, tableOf(families, page.text))
    if (process.env['REWRITE'] === '1') writeFileSync(manualPath, wanted)
    else assert.equal(manual, wanted, 'run REWRITE=1 npm test -- monitoring/metrics')
  })

  await t.test('rules and runbooks name only metrics that exist', () => {
    const texts = [...rules.map(({ expr }) => expr), read('docs/operate/runbooks.md')]
    const named = texts.join('\n').match(/\b(schedd|process)_\w+/g) ?? []
    const known = new Set(families.map(({ name }) => name))
    assert.deepEqual(
      named.filter((name) => !known.has(name)),
      [],
    )
  })

  await t.test('queues beyond the bound add no series, and their tasks still count', () =>
    assertBounded(client, admin),
  )
})

async function assertBounded(client: SchedulerClient, admin: string): Promise<void> {
  const create = async (from: number, until: number): Promise<Map<string, number>> => {
    const ids = Array.from({ length: until - from }, (_, i) => `q${from + i}`)
    await Promise.all(ids.map((queueId) => client.call('CreateQueue', { queue: { queueId } })))
    await eventually('node 1 knows them', async () => {
      const answer = await fetch(`http://${admin}/v1/namespaces/default/queues/${ids.at(-1)}`)
      return answer.ok || (await answer.text())
    })
    const tasks = ids.flatMap((queue) =>
      Array.from({ length: 8 }, () => ({ queue, worker: {}, delayMs: 3_600_000 })),
    )
    await client.batchCreateTasks(tasks)
    return parseSamples(await scrape(admin))
  }
  const countersIn = (samples: Map<string, number>, name = '\\w+_(total|bucket)'): number[] => {
    const wanted = new RegExp(`^schedd_${name}\\{.*queue=`)
    return [...samples].filter(([series]) => wanted.test(series)).map(([, value]) => value)
  }
  const full = await create(0, 110)
  const beyond = await create(110, 130)
  assert.equal(countersIn(beyond).length, countersIn(full).length)
  const ofOne = [...beyond.keys()].filter((series) => series.includes('queue="(other)"'))
  assert.ok(read('docs/operate/monitoring.md').includes(`${ofOne.length} each`))
  const created = countersIn(beyond, 'tasks_created_total')
  assert.equal(created.length, 100 + 1)
  const sum = (values: number[]): number => values.reduce((all, value) => all + value)
  assert.equal(sum(created), beyond.get('schedd_tasks'))
  assert.equal(sum(countersIn(beyond, 'queue_tasks')), beyond.get('schedd_tasks'))
}

/** Labels of metrics that have no samples without TLS, access control or a late forecast. */
const dormantLabels: Readonly<Record<string, string>> = {
  schedd_calls_refused_total: 'reason=',
  schedd_problems: 'kind=,level=',
  schedd_forecast_delay_seconds: 'namespace=,queue=',
  schedd_certificate_expiry_timestamp_seconds: 'certificate=',
}

function tableOf(families: readonly Family[], page: string): string {
  const rows = families.map(({ name, type, help }) => {
    const sample = new RegExp(`^${name}(?:_sum)?\\{(.*)\\}`, 'm').exec(page)?.[1]
    const labels = (sample ?? dormantLabels[name] ?? '').match(/\w+(?==)/g) ?? []
    return `| \`${name}\` | ${type} | ${labels.join(', ')} | ${help} |\n`
  })
  return `| metric | type | labels | meaning |\n|---|---|---|---|\n${rows.join('')}`
}

test('promtool accepts the configuration, and the rules behave over long times', async (t) => {
  const checks = [
    ['check', 'config', join(shipped, 'prometheus.yaml')],
    ['check', 'rules', '--lint-fatal', join(shipped, 'alerts.yaml')],
    ['test', 'rules', join(import.meta.dirname, 'alerts-over-time.yaml')],
  ]
  for (const args of checks) {
    const checked = await orSkip(t, promtool(args))
    if (checked === undefined) return
    assert.equal(checked.status, 0, checked.output)
  }
})

test('each alert has a runbook, and each runbook an alert', () => {
  const [, alerts = ''] = read('docs/operate/runbooks.md').split('\n## Alerts\n')
  const sections = alerts.match(/(?<=^### ).*/gm) ?? []
  assert.deepEqual(
    sections,
    rules.map(({ alert }) => alert),
  )
  for (const { alert, annotations } of rules) {
    assert.equal(annotations['runbook'], `docs/operate/runbooks.md#${alert.toLowerCase()}`)
  }
})

test('the manual lists every log event', () => {
  const files = globSync(['engine/**/*.ts', 'cli/commands/serve.ts'], { cwd: root })
  const sources = files.filter((file) => !/\.test\.ts$|\/testing\//.test(file)).map(read)
  const direct = sources.flatMap((text) => text.match(/(?<=\bevent: ')[a-z]\w*/g) ?? [])
  const told = read('engine/node/process/node-events.ts').match(/(?<=\btype: ')\w+/g) ?? []
  const section = /^## Log\n[^]*?(?=^## )/m.exec(read('docs/operate/monitoring.md'))?.[0] ?? ''
  const listed = section.match(/(?<=^\| `)\w+/gm) ?? []
  assert.deepEqual(listed.toSorted(), [...new Set([...direct, ...told])].sort())
})
