// `schedctl outbox` as a process, with a real PostgreSQL and a real node. If this breaks, committed
// rows do not become tasks, or an operator cannot see why.
// Covers: cli/tools/outbox-relay.ts cli/commands/outbox.ts sdk/outbox

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import test from 'node:test'
import { Pool } from 'pg'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { eventually, startFixture, within } from '../rig/cluster-fixture.ts'
import { startPostgres } from '../servers/postgresql.ts'
import { serverFor } from '../servers/server-for.ts'

const main = join(import.meta.dirname, '../../cli/main.ts')
const password = 'p@ss/word'

test('the relay as a command', async (t) => {
  const database = await serverFor(t, () => startPostgres(['authentication_timeout=600']))
  if (database === undefined) return
  const pool = new Pool({ host: '127.0.0.1', port: database.port, user: 'postgres' })
  pool.on('error', () => {})
  t.after(() => pool.end())
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1, shards: 1 } })
  const home = mkdtempSync(join(tmpdir(), 'schedd-relay-'))
  t.after(() => rmSync(home, { recursive: true }))
  const start = (args: readonly string[], more: object = {}) => {
    const endpoints = cluster.endpoints.join()
    const env = { ...compileCache, XDG_CONFIG_HOME: home, SCHEDCTL_ENDPOINTS: endpoints, ...more }
    const child = spawn(process.execPath, [main, 'outbox', ...args], { env })
    t.after(() => child.kill('SIGKILL'))
    let log = ''
    child.stderr.setEncoding('utf8').on('data', (part: string) => (log += part))
    const logged = (pattern: RegExp) =>
      eventually(`${pattern}`, async () => pattern.test(log) || log)
    const ended = Promise.all([text(child.stdout), once(child, 'close')])
    return { child, logged, ended: ended.then(([out]) => ({ code: child.exitCode, out, log })) }
  }
  const insert = (task: object) =>
    pool.query('insert into jobs (task) values ($1)', [{ worker: { handler: 'a' }, ...task }])
  const left = async () => (await pool.query<object>('select refused from jobs')).rows

  await pool.query((await start(['schema', '--table', 'jobs']).ended).out)
  await pool.query(`create user shop password '${password}'`)
  await pool.query('grant select, update, delete on jobs to shop')
  const { rows } = await pool.query<{ hba_file: string }>('show hba_file')
  const access = rows[0]?.hba_file ?? ''
  writeFileSync(access, `host all shop 127.0.0.1/32 scram-sha-256\n${readFileSync(access, 'utf8')}`)
  await pool.query('select pg_reload_conf()')
  const url = `postgres://shop@127.0.0.1:${database.port}/postgres`

  await t.test('a fault of the setup ends the start, with its remedy', async () => {
    for (const [table, PGPASSWORD, message] of [
      ['jobs', 'wrong', /password authentication failed.*\n.*PGPASSWORD/],
      ['jobs', '', /cannot start.*PGPASSWORD/s],
      ['other', password, /"other" does not exist\n.*outbox schema/],
      ['a;b', password, /--table: "a;b" is not a plain name/],
    ] as const) {
      const args = ['relay', '--database', url, '--table', table]
      const { code, log } = await within(60_000, 'its end', start(args, { PGPASSWORD }).ended)
      assert.match(log, message)
      assert.equal(code, 2)
    }
  })

  await t.test(
    'it waits for the database, outlives its restart, and stops on SIGTERM',
    async () => {
      await insert({ taskId: 'before' })
      await database.end('SIGINT')
      const file = join(home, 'url')
      writeFileSync(file, `${url.replace('@', `:${encodeURIComponent(password)}@`)}\n`)
      const relay = start(['relay', '--database-file', file, '--table', 'jobs'])
      await relay.logged(/warning: PostgreSQL: .*trying again/)
      await database.start()
      await eventually('the first row', async () => (await left()).length === 0 || 'it is there')
      await database.end('SIGINT')
      await relay.logged(/forwarding the rows.*warning: PostgreSQL/s)
      await database.start()
      await insert({ taskId: 'after' })
      await insert({ taskId: 'lost', queue: 'nowhere' })
      await relay.logged(/refused: task lost stays in the table: .*nowhere/)
      relay.child.kill('SIGTERM')
      const { code, log } = await relay.ended
      assert.equal(code, 0)
      assert.match(log, /forwarded \d tasks?\n(.*\n)*.*stopped\n$/)
      assert.doesNotMatch(log, /p(@|%40)ss/)
      const { tasks } = await client.listTasks()
      assert.deepEqual(tasks.map(({ taskId }) => taskId).sort(), ['after', 'before'])
      assert.match(JSON.stringify(await left()), /^\[{"refused":"INVALID_ARGUMENT[^}]*}]$/)
    },
  )
})
