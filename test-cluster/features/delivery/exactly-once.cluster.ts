// Runs the example of docs/guides/exactly-once.md while a node, its relay and its receivers
// are killed in turn. Every order must be charged exactly once.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import test, { type TestContext } from 'node:test'
import { Pool } from 'pg'
import { freePorts } from '#engine/kernel/free-ports'
import { createTables, placeOrder } from '../../../examples/exactly-once/shop.ts'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { serverFor } from '#test-cluster/rig/servers/server-for'

const accountCount = 7
const ordersPerTurn = 5
/** The maximum number of uncharged orders. About this many are in flight at each kill. */
const openMax = 30
const patiently = { timeoutMs: 120_000, everyMs: 200 }

/** One of the example's programs: killed, and started again. */
class Program {
  private readonly file: string
  private readonly env: Readonly<Record<string, string>>
  private child: ChildProcess | undefined

  constructor(t: TestContext, name: string, env: Readonly<Record<string, string>>) {
    this.file = join(import.meta.dirname, '../../../examples/exactly-once', `${name}.ts`)
    this.env = env
    t.after(() => this.kill())
  }

  async start(): Promise<void> {
    const child = spawn(process.execPath, [this.file], {
      env: { ...process.env, ...this.env },
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    this.child = child
    await new Promise<void>((resolve, reject) => {
      createInterface({ input: child.stdout }).once('line', () => resolve())
      child.once('exit', (code) => reject(new Error(`${this.file} ended with ${code}`)))
    })
  }

  async kill(): Promise<void> {
    const { child } = this
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const ended = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGKILL')
    await ended
  }
}

/** Places orders until it is told to stop, never many more than are charged. */
class Customers {
  placed = 0
  private readonly pool: Pool
  private readonly webhook: string
  private stopped = false

  constructor(pool: Pool, webhook: string) {
    this.pool = pool
    this.webhook = webhook
  }

  async run(): Promise<void> {
    while (!this.stopped) {
      const numbers = Array.from({ length: ordersPerTurn }, (_, i) => this.placed + i)
      await Promise.all(numbers.map((number) => this.place(number)))
      this.placed += ordersPerTurn
      await eventually(
        'orders are charged',
        async () => {
          const open = this.placed - (await this.count('from charges'))
          return open < openMax || `${open} are open`
        },
        patiently,
      )
    }
  }

  stop(): void {
    this.stopped = true
  }

  async count(query: string): Promise<number> {
    const { rows } = await this.pool.query<{ count: string }>(`select count(*) ${query}`)
    return Number(rows[0]?.count)
  }

  private place(number: number): Promise<void> {
    const account = `account ${number % accountCount}`
    return placeOrder(this.pool, { id: `${number}`, account, amount: number }, this.webhook)
  }
}

/** Slows down charges, so that each kill interrupts some of them. */
const slowCharges = `
  create function take_time() returns trigger language plpgsql as
    $$ begin perform pg_sleep(0.5); return new; end $$;
  create trigger slow after insert on charges for each row execute function take_time();`

test('whatever is killed, each order is charged exactly once', async (t) => {
  const database = await serverFor(t, startPostgres)
  if (database === undefined) return
  const url = `postgres://postgres@127.0.0.1:${database.port}/postgres`
  const pool = new Pool({ connectionString: url })
  pool.on('error', () => {})
  t.after(() => pool.end())
  await createTables(pool)
  await pool.query(slowCharges)
  const cluster = await clusterFor(t)
  await cluster.start()

  const client = clientFor(t, cluster)
  // The first secret of a namespace signs all its webhooks.
  const { secret } = await client.secrets.create()
  const [port = 0] = await freePorts(1)
  const env = {
    DATABASE_URL: url,
    PORT: `${port}`,
    WEBHOOK_SECRET: secret,
    SCHEDD_ENDPOINTS: cluster.endpoints.join(','),
  }
  const start = async (name: string): Promise<Program> => {
    const program = new Program(t, name, env)
    await program.start()
    return program
  }
  const [relay, receiver, otherReceiver] = await Promise.all([
    start('relay'),
    start('receiver'),
    start('receiver'),
  ])
  const customers = new Customers(pool, `http://127.0.0.1:${port}/charges`)
  const placing = customers.run()
  for (const victim of [cluster.process(1), relay, receiver, otherReceiver]) {
    const before = await customers.count('from charges')
    await eventually(
      'a charge is under way',
      async () => {
        const charged = (await customers.count('from charges')) - before
        const sleeping = await customers.count("from pg_stat_activity where wait_event = 'PgSleep'")
        return (charged > ordersPerTurn && sleeping > 0) || `${charged} are done`
      },
      patiently,
    )
    await victim.kill()
    if (victim === relay) await relay.start()
  }
  await receiver.start()
  customers.stop()
  await placing

  const { placed } = customers
  await eventually(
    'the end of all tasks',
    async () => {
      const { count, byState } = await client.countTasks()
      return byState.COMPLETED === placed || `${byState.COMPLETED} of ${count} are completed`
    },
    patiently,
  )
  const twice = 'from (select from charges group by order_id having count(*) > 1) as twice'
  assert.equal(await customers.count(twice), 0, 'orders that were charged twice')
  assert.equal(await customers.count('from charges'), placed, 'charges')
  assert.equal(await customers.count('from schedd_outbox'), 0, 'tasks left in the outbox')
  const { rows } = await pool.query<{ sum: string }>('select sum(balance) from accounts')
  assert.equal(Number(rows[0]?.sum), (placed * (placed - 1)) / 2, 'what was charged in all')
  let repeated = 0
  for await (const task of client.tasks()) if (task.attemptCount > 1) repeated += 1
  assert.ok(repeated > 0, 'no kill met an attempt in flight: this run proved nothing')
  t.diagnostic(`${repeated} of ${placed} tasks took more than one attempt`)
})
