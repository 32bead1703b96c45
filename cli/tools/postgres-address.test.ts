// Tests reading PostgreSQL's connection strings. A failure means that the relay connects to another
// database than psql would, or with less protection.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Parameters, parseConnectionString, planConnections } from './postgres-address.ts'

const plan = (text: string, env: Parameters = {}) =>
  planConnections(parseConnectionString(text) ?? assert.fail(text), env)

const listPlaces = (text: string, env?: Parameters): string =>
  plan(text, env)
    .map(([first]) => `${first?.host} ${first?.port}`)
    .join()

test('hosts, ports and logins are read as libpq reads them', () => {
  assert.equal(listPlaces('postgres://a:1,[::1]:2,c/shop'), 'a 1,::1 2,c 5432')
  assert.equal(listPlaces('postgresql:///shop?host=a,b&port=7'), 'a 7,b 7')
  assert.equal(listPlaces('postgres://ann@/shop', { PGHOST: 'a,b', PGPORT: '1,2' }), 'a 1,b 2')
  assert.equal(listPlaces('postgres://%2Frun%2Fpg/shop'), '/run/pg 5432')
  assert.equal(listPlaces('host=a hostaddr=10.0.0.1 port = 7'), '10.0.0.1 7')
  const login = { user: 'ann', password: "p@ss/w'%", database: 'shop' }
  for (const text of [
    "postgres+psycopg://ann:p@ss%2Fw'%@a/shop",
    String.raw`user=ann password='p@ss/w\'%' dbname=shop`,
  ]) {
    assert.partialDeepStrictEqual(plan(text)[0]?.[0], login)
  }
  for (const text of ['mysql://a/shop', 'postgres://ann:pass/word@a/shop', 'shop', "a='b"]) {
    assert.equal(parseConnectionString(text), undefined, text)
  }
  assert.throws(() => plan('host=a,b,c port=1,2'), /ports do not fit/)
})

test('no way of asking for a checked certificate falls back to less', () => {
  const isChecked = (query: string, env?: Parameters): boolean =>
    plan(`postgres://a/shop?${query}`, env)
      .flat()
      .every(
        ({ ssl }) =>
          typeof ssl === 'object' && ssl.rejectUnauthorized !== false && !ssl.checkServerIdentity,
      )
  for (const query of [
    'sslmode=verify-full',
    'sslmode=verify-ca',
    `sslmode=verify-ca&sslrootcert=${import.meta.filename}`,
    'sslmode=require',
    'sslmode=prefer',
    'sslmode=allow',
    'ssl=true',
    'sslrootcert=system',
  ]) {
    assert.equal(isChecked(query), true, query)
  }
  for (const PGSSLMODE of ['prefer', 'require', 'verify-full']) {
    assert.equal(isChecked('', { PGSSLMODE }), true, PGSSLMODE)
  }
  for (const query of ['', 'sslmode=no-verify', 'sslmode=require&uselibpqcompat=true']) {
    assert.equal(isChecked(query), false, query)
  }
  assert.throws(() => isChecked('sslmode=verify'), /sslmode: "verify" is not/)
})

test('a security option is honoured or refused, in the string and in the environment', () => {
  for (const [name, variable, value] of [
    ['sslcrl', 'PGSSLCRL', 'root.crl'],
    ['sslcrldir', 'PGSSLCRLDIR', 'lists'],
    ['require_auth', 'PGREQUIREAUTH', 'scram-sha-256'],
    ['requirepeer', 'PGREQUIREPEER', 'postgres'],
    ['requiressl', 'PGREQUIRESSL', '1'],
    ['gssencmode', 'PGGSSENCMODE', 'require'],
    ['sslcertmode', 'PGSSLCERTMODE', 'require'],
    ['service', 'PGSERVICE', 'shop'],
  ] as const) {
    assert.throws(() => plan(`host=a ${name}=${value}`), new RegExp(`"${name}" is not supported`))
    assert.throws(() => plan('host=a', { [variable]: value }), new RegExp(`${variable} is not`))
  }
  const env = { PGCHANNELBINDING: 'require', PGGSSENCMODE: 'require' }
  const text = 'host=a gssencmode=disable sslmode=require ssl_min_protocol_version=TLSv1.3'
  const expected = { needsChannelBinding: true, ssl: { minVersion: 'TLSv1.3' } }
  assert.partialDeepStrictEqual(plan(text, env), [[expected]])
  assert.throws(() => plan('host=a channel_binding=required'), /is not a valid value/)
})
