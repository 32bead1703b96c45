// A shop that charges each order exactly once, despite crashes: its tables and two transactions.

import type { Pool, PoolClient } from 'pg'
import { enqueueTasks, outboxSchema } from '#sdk'
import { postgresStoreSchema } from '#sdk/receiver'

export interface Order {
  readonly id: string
  readonly account: string
  readonly amount: number
}

/** Creates the tables if they are missing. It is safe to run at every start. */
export async function createTables(pool: Pool): Promise<void> {
  await pool.query(`
    -- The lock keeps two processes that start together from both creating the tables.
    select pg_advisory_xact_lock(1);
    create table if not exists orders (id text primary key, account text, amount int);
    create table if not exists accounts (id text primary key, balance int not null default 0);
    -- No unique key: an order that is charged twice would be here twice.
    create table if not exists charges (order_id text, amount int);
    ${outboxSchema()}
    ${postgresStoreSchema()}
  `)
}

/** Commits the order and the task that charges it atomically. */
export async function placeOrder(pool: Pool, order: Order, webhook: string): Promise<void> {
  const client = await pool.connect()
  try {
    await client.query('begin')
    const { id, account, amount } = order
    await client.query('insert into orders values ($1, $2, $3)', [id, account, amount])
    const retry = { minBackoffMs: 100, maxBackoffMs: 1_000, maxAttempts: 100 }
    await enqueueTasks(client, [{ taskId: `charge-${id}`, webhook, payload: order, retry }])
    await client.query('commit')
    client.release()
  } catch (error) {
    client.release(true)
    throw error
  }
}

/** Runs in the transaction that marks the task as done, so it need not check for duplicates. */
export async function charge(transaction: PoolClient, order: Order): Promise<void> {
  const { id, account, amount } = order
  await transaction.query('insert into charges values ($1, $2)', [id, amount])
  await transaction.query(
    `insert into accounts values ($1, $2)
     on conflict (id) do update set balance = accounts.balance + excluded.balance`,
    [account, amount],
  )
}
