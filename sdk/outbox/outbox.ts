// The transactional outbox: creates tasks atomically with other writes to PostgreSQL.

import { activeTraceContext } from '../base/tracing.ts'
import type { TaskInput } from '../generated/types.ts'
import { checkLimits, serializeOutboxTask } from './outbox-rows.ts'
import {
  buildIndexSql,
  checkedTable,
  migrationLock,
  type PostgresClient,
} from '../receiver/postgres-client.ts'
import { wireTaskOf } from '../tasks/task-codec.ts'

export const outboxTableDefault = 'schedd_outbox'

/**
 * Returns the SQL that creates the outbox table and its index. It is safe to run at every start,
 * because it locks nothing that exists.
 */
export function outboxSchema(table: string = outboxTableDefault): string {
  const name = checkedTable(table)
  return `${migrationLock(name)}
create table if not exists ${name} (
  id bigint generated always as identity primary key,
  request_id uuid not null default gen_random_uuid(),
  -- As createTask takes it; times in milliseconds since 1970, bytes as payloadBase64.
  task json not null,
  created_at timestamptz not null default now(),
  -- Why the cluster will not take it. Set to null to try it again.
  refused text
);
${buildIndexSql(name, 'waiting', '(id) where refused is null')}
`
}

/**
 * Writes tasks to the outbox in the caller's transaction, and resolves with their ids. Malformed
 * fields are refused here, not later in the relay.
 */
export async function enqueueTasks(
  transaction: Pick<PostgresClient, 'query'>,
  tasks: readonly TaskInput[],
  options: { readonly table?: string } = {},
): Promise<string[]> {
  const table = checkedTable(options.table ?? outboxTableDefault)
  // The relay runs outside the caller's trace, so the context is stored with the task.
  const traceContext = activeTraceContext()
  const traced = traceContext === undefined ? {} : { traceContext }
  const named = tasks.map((task) => ({ ...traced, ...task, taskId: wireTaskOf(task).taskId }))
  for (const task of tasks) checkLimits(task)
  const texts = named.map(serializeOutboxTask)
  const insert = `insert into ${table} (task) select text::json from unnest($1::text[]) as text`
  await transaction.query(insert, [texts])
  return named.map((task) => task.taskId)
}
