// The part of a PostgreSQL client (`pg` or compatible) that the SDK needs, and what the dedupe
// store and the outbox both have to know about PostgreSQL.

import { readProperty } from '../base/thrown-values.ts'

export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: unknown[] }>
  /** Returns the connection to its pool; with `true` it is closed instead. */
  release(close?: boolean): void
  on?(event: 'error', listener: (error: Error) => void): unknown
  off?(event: 'error', listener: (error: Error) => void): unknown
}

export interface Borrowed<Client> {
  readonly client: Client
  /**
   * Returns the connection to its pool. Call it exactly once. If `isClean` is false, the connection
   * is closed instead, which rolls back any open transaction.
   */
  readonly giveBack: (isClean: boolean) => void
}

export async function borrow<Client extends PostgresClient>(
  connect: () => Promise<Client>,
): Promise<Borrowed<Client>> {
  const client = await connect()
  // Without a listener, a connection that breaks would end the process; its query rejects anyway.
  const ignore = (): void => {}
  client.on?.('error', ignore)
  return {
    client,
    giveBack(isClean) {
      client.off?.('error', ignore)
      client.release(!isClean)
    },
  }
}

/** Validates a table name, because it will be interpolated into SQL. */
export function checkedTable(table: string): string {
  if (/^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$/.test(table)) return table
  throw new TypeError(`table: "${table}" is not a plain name in lower case`)
}

/**
 * Returns SQL that serializes migrations. Otherwise one of two concurrent `create … if not exists`
 * statements could fail.
 */
export const migrationLock = (table: string): string =>
  `select pg_advisory_xact_lock(hashtext('${table}'));`

/**
 * Returns SQL that creates an index if the table lacks it. `create index if not exists` alone would
 * lock the table before it looks, so it would wait for every open transaction that has written
 * there, and all later writers would wait behind it.
 */
export function buildIndexSql(table: string, suffix: string, definition: string): string {
  const index = `${table.replaceAll('.', '_')}_${suffix}`
  return `do $$ begin if not exists (select from pg_index join pg_class on oid = indexrelid
  where indrelid = '${table}'::regclass and relname = '${index}')
then create index if not exists ${index} on ${table} ${definition}; end if; end $$;`
}

/** Limits the search through an error's causes, which may be circular. */
const causesMax = 5

/**
 * Whether a transaction has failed only because of a concurrent one. Query builders wrap the
 * driver's error, so its causes count too.
 */
export function isSerializationFailure(thrown: unknown): boolean {
  let error = thrown
  for (let depth = 0; depth <= causesMax && error != null; depth += 1) {
    if (readProperty(error, 'code') === '40001') return true
    error = readProperty(error, 'cause')
  }
  return false
}
