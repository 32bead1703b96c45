// Finds the outbox rows that have to wait for an earlier row. A *sequence* is a set of rows whose
// order matters: those with one ordering key, or else with one dedupe key or one task id, since the
// later of two such rows may replace the earlier.
//   OUTBOX-6. A row is not sent while an earlier row of its sequence waits outside the relay's
//       batch, as it does while another relay is sending it. Refused rows do not count.
//
// The table is all that relays share. They need no leader, and no lock that outlasts a transaction,
// which a pooler could not keep.

import type { PostgresClient } from '../receiver/postgres-client.ts'

export interface Sequence {
  /** It is empty if the row leaves the choice to the relay, and then matches every namespace. */
  readonly namespace: string
  readonly name: string
}

/** The sequence of a row that has to wait. */
export interface Blocked extends Sequence {
  /** The id of the oldest row that it waits for. */
  readonly blockerId: string
}

export interface Row {
  readonly id: string
  readonly request_id: string
  /** The JSON as it is stored. */
  readonly task: string
  /** It is absent if no row of the batch has an order to keep. */
  readonly sequence?: Sequence | undefined
}

/**
 * A row's JSON. PostgreSQL's `->>` fails if there is an escape anywhere that the database's encoding
 * cannot hold, such as `\u0000` in a payload, so those are replaced first. Most rows
 * have no such escape, and skip the costly replacement.
 */
const jsonSql = String.raw`case when strpos(task::text, E'\\u') = 0 then task::json
  else regexp_replace(task::text, case getdatabaseencoding()
    when 'UTF8' then E'\\\\u(?=0000|[dD][89a-fA-F])' else E'\\\\u(?!00[2-7])' end, E'\\\\n', 'g')::json
  end`

/** Reads a text from a row's JSON. It is null if the field is missing or empty. */
const buildFieldSql = (path: string): string => `nullif(${jsonSql} #>> '{${path}}', '')`

export const namespaceSql: string = `coalesce(${buildFieldSql('namespace')}, '')`
export const queueSql: string = `coalesce(${buildFieldSql('queue')}, 'default')`
export const sequenceNameSql: string = `coalesce(
  ${queueSql} || coalesce(
    '/order/' || ${buildFieldSql('orderingKey')}, '/dedupe/' || ${buildFieldSql('dedupe,key')}),
  '/id/' || coalesce(${buildFieldSql('taskId')}, request_id::text))`

/** A payload may match this too, which only costs a query. */
const orderedPattern = /"(?:orderingKey|dedupe|ifExists)"/

export const isSameSequence = (a: Sequence | undefined, b: Sequence | undefined): boolean =>
  a !== undefined &&
  a.name === b?.name &&
  (a.namespace === b.namespace || a.namespace === '' || b.namespace === '')

/**
 * Divides a batch that the caller has locked. Its transaction must be `read committed`, so that it
 * sees which rows other relays have deleted.
 */
export async function separateBlockedRows(
  client: PostgresClient,
  table: string,
  batch: readonly Row[],
): Promise<{ readonly free: readonly Row[]; readonly blocked: readonly Blocked[] }> {
  if (!batch.some(({ task }) => orderedPattern.test(task))) return { free: batch, blocked: [] }
  const named = `select id, ${namespaceSql} as namespace, ${sequenceNameSql} as name from ${table}`
  // The planner's statistics still count the rows that were just deleted. Without the lower bound,
  // or with a subquery for each row, it would expect a huge job, and spend more time on compiling
  // the query or on scanning the table than the whole batch should take.
  const { rows } = await client.query(
    `with ours as materialized (${named} where id = any($1::bigint[])),
       earlier as materialized (${named} where refused is null and id <> all($1::bigint[])
         and id >= (select min(id) from ${table} where refused is null) and id < $2),
       others as (select min(id) as id, namespace, name from earlier group by namespace, name)
     select ours.namespace, ours.name, min(others.id)::text as "blockerId"
     from ours left join others on others.name = ours.name and others.id < ours.id
       and (others.namespace = ours.namespace or '' in (others.namespace, ours.namespace))
     group by ours.id, ours.namespace, ours.name order by ours.id`,
    [batch.map(({ id }) => id), batch.at(-1)?.id],
  )
  const sequences = rows as (Sequence & { readonly blockerId: string | null })[]
  return {
    free: batch.flatMap((row, at) =>
      sequences[at]?.blockerId ? [] : { ...row, sequence: sequences[at] },
    ),
    blocked: sequences.filter((one): one is Blocked => one.blockerId !== null),
  }
}
