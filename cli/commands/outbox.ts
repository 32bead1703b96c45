// `schedctl outbox …`: the table of the transactional outbox, and its relay.

import { command, group } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { parseDuration } from '../input/times.ts'
import { parseOptionalInteger } from '../input/values.ts'

const table = { '--table <name>': { help: 'the table, or schema.table', default: 'schedd_outbox' } }

export const outboxCommands = group(
  { usage: 'outbox', summary: 'create tasks from a table in PostgreSQL' },
  [
    command({
      usage: 'schema',
      summary: 'print the SQL that creates the table',
      options: table,
      examples: ['outbox schema > outbox.sql'],
      run: async ({ out }, options) => out.line((await buildSchemaSql(options.table)).trimEnd()),
    }),
    command({
      usage: 'relay',
      summary: 'forward the rows of the table as tasks, until stopped',
      options: {
        '--database <url>': 'postgres://user@host/name (default: DATABASE_URL, or PGHOST etc.)',
        '--database-file <file>': 'read that URL, which may have a password, from a file',
        ...table,
        '--poll <duration>': { help: 'how often to look at an empty table', default: '200ms' },
        '--batch-size <count>': { help: 'maximum rows per transaction', default: '500' },
      },
      examples: ['outbox relay --database postgres://shop@localhost/shop'],
      notes:
        'Give the password in PGPASSWORD, DATABASE_URL or --database-file. Several relays may\n' +
        'share a table. SIGTERM or Ctrl-C stops a relay after the rows that it is forwarding.',
      async run(session, options) {
        await buildSchemaSql(options.table)
        const pollMs = parseDuration(options.poll, '--poll')
        if (pollMs < 1 || pollMs > 3_600_000) {
          const why = 'the interval is 1ms to 1h'
          throw new UsageError(`--poll: ${options.poll} is out of range`, why, 'use --poll 1s')
        }
        const rowsMax =
          parseOptionalInteger(options.batchSize, '--batch-size', { min: 1, max: 10_000 }) ?? 0
        const { runRelay } = await import('../tools/outbox-relay.ts')
        await runRelay(session, { ...options, pollMs, rowsMax })
      },
    }),
  ],
)

/** Returns the SQL that creates the outbox table. Throws if the name is not safe to use in SQL. */
async function buildSchemaSql(name: string): Promise<string> {
  const { outboxSchema } = await import('#sdk')
  try {
    return outboxSchema(name)
  } catch {
    const why = 'a name has lower-case letters, digits and "_"'
    throw new UsageError(`--table: "${name}" is not a plain name`, why, 'write shop.schedd_outbox')
  }
}
