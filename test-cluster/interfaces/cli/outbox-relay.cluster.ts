// `schedctl outbox` as a process, with a real PostgreSQL and a real node. If this breaks, committed
// rows do not become tasks, or an operator cannot see why.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import test from 'node:test'
import { Pool } from 'pg'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { eventually, startFixture, within } from '#test-cluster/rig/cluster-fixture'
import { startPostgres } from '#test-cluster/rig/servers/postgresql'
import { serverFor } from '#test-cluster/rig/servers/server-for'

const main = join(import.meta.dirname, '../../../cli/main.ts')
const testdata = join(import.meta.dirname, '../../../engine/delivery/webhook/testdata')
const password = 'p@ss/word'

test('`schedctl outbox relay` turns rows into tasks', async (t) => {
  const database = await serverFor(t, () => startPostgres(['authentication_timeout=600']))
  if (database === undefined) return
  const pool = new Pool({ host: '127.0.0.1', port: database.port, user: 'postgres' })
  pool.on('error', () => {})
  t.after(() => pool.end())
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 1 } })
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

  const { out: schema } = await start(['schema', '--table', 'jobs']).ended
  await pool.query(schema)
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

  const outcomeOf = async (address: string): Promise<string> => {
    const relay = start(['relay', '--table', 'jobs'], {
      DATABASE_URL: address,
      PGPASSWORD: password,
    })
    await relay.logged(/forwarding the rows|cannot start/)
    relay.child.kill('SIGTERM')
    return (await relay.ended).log
  }

  await t.test('an explicit sslmode checks the certificate, unless told otherwise', async () => {
    assert.match(await outcomeOf(url), /connected to \S+ without TLS/)
    assert.match(await outcomeOf(`${url}?sslmode=require`), /cannot start.*turn on TLS/s)
    assert.match(
      await outcomeOf(`${url}?channel_binding=require`),
      /cannot start.*channel binding/s,
    )
    const { uid, gid } = statSync(access)
    for (const [from, to] of Object.entries({ certificate: 'server.crt', key: 'server.key' })) {
      const path = join(dirname(access), to)
      writeFileSync(path, readFileSync(join(testdata, `${from}.pem`)), { mode: 0o600 })
      chownSync(path, uid, gid)
    }
    writeFileSync(access, `hostnossl all shop all reject\n${readFileSync(access, 'utf8')}`)
    await pool.query('alter system set ssl = on')
    await database.end('SIGINT')
    await database.start()
    const authority = `sslrootcert=${join(testdata, 'certificate.pem')}`
    for (const [query, outcome] of [
      ['', /with TLS; its certificate is not checked/],
      ['sslmode=allow&uselibpqcompat=true', /with TLS;/],
      ['sslmode=no-verify', /with TLS;/],
      ['sslmode=no-verify&channel_binding=require&ssl_min_protocol_version=TLSv1.3', /with TLS;/],
      // The server lets this user in without a password, and so proves nothing.
      ['user=postgres&channel_binding=require', /cannot start.*channel binding/s],
      ['sslmode=disable', /cannot start.*no encryption.*sslmode/s],
      ['sslmode=no-verify&host=127.0.0.1&hostaddr=127.0.0.1', /with TLS;/],
      ['sslmode=require', /cannot start.*self-signed.*sslrootcert.*no-verify/s],
      [`sslmode=verify-ca&uselibpqcompat=true&${authority}`, /with TLS\n/],
      [`sslmode=verify-full&${authority}`, /cannot start.*does not match/s],
      [`sslmode=verify-full&${authority}&host=receiver.example&hostaddr=127.0.0.1`, /with TLS\n/],
    ] as const) {
      assert.match(await outcomeOf(`${url}?${query}`), outcome)
    }
  })

  await t.test(
    'of several hosts it uses the one that takes writes, also after a failover',
    async (t) => {
      const standby = await serverFor(t, () => startPostgres())
      if (standby === undefined) return
      const other = new Pool({ host: '127.0.0.1', port: standby.port, user: 'postgres' })
      other.on('error', () => {})
      t.after(() => other.end())
      await other.query(schema)
      await other.query(
        'create user shop superuser; alter user shop set default_transaction_read_only = on',
      )
      const hosts = [standby, database].map(({ port }) => `127.0.0.1:${port}`)
      const DATABASE_URL = `postgres://shop@${hosts.join()}/postgres`
      const relay = start(['relay', '--table', 'jobs'], { DATABASE_URL, PGPASSWORD: password })
      await relay.logged(new RegExp(`connected to ${hosts[1]}.*forwarding`, 's'))
      await database.end('SIGINT')
      await relay.logged(/is read-only, .*ECONNREFUSED/)
      await other.query('alter user shop reset default_transaction_read_only')
      await other.query('insert into jobs (task) values ($1)', [{ taskId: 'moved', worker: {} }])
      await eventually('its task', () => client.getTask('moved').then(() => true, String))
      relay.child.kill('SIGTERM')
      assert.equal((await relay.ended).code, 0)
    },
  )
})
