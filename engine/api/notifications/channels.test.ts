// Tests the notification channels. A failure means that a destination rejects a message, a user's
// text becomes markup or a header, a secret leaks, or a channel reaches a server that is forbidden
// to webhooks.
// Run: slow

import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { SMTPServer } from 'smtp-server'
import { decryptChannel } from '#engine/catalog/secrets/channel-record'
import { Keyring } from '#engine/catalog/secrets/keyring'
import { makeCa, makeNodeCertificate } from '#engine/cluster/tls/make-certificates'
import type { Notification } from '#engine/delivery/notifications/notification'
import { closedPort, listen, proxyServer, rawServer } from '#engine/delivery/testing/test-servers'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { installed, orSkip } from '#test-tools'
import { withAudit } from '../audit/audit-trail.ts'
import { reencryptAll } from '../secrets/reencrypt.ts'
import { collectInvalidFields } from '../testing/config-fixture.ts'
import { NotificationFixture, startEndpoint } from '../testing/notification-fixture.ts'
import { ChannelSender } from './channel-sender.ts'

const hush = 'hushHUSH0123'
const hostile =
  '<!channel> *see* <http://127.0.0.1/|this> & that\r\nBcc: x@example.com\r\n.\r\nQUIT'
const addresses = { from: 'schedd@example.com', to: ['ops@example.com'] }

/** An alert of one dead letter fires through the channel `c`, and is resolved. */
async function fireAndResolve(f: NotificationFixture): Promise<void> {
  const severity = 'ALERT_SEVERITY_CRITICAL'
  await f.addRule({ channels: ['c'], deadLetters: {}, description: hostile, severity })
  await f.addDeadLetter('a', 'mail')
  await f.after(0)
  await f.removeTask('a')
  await f.after(1_000)
}

interface RelayOptions {
  readonly secure?: boolean
  readonly hasTls?: boolean
}

async function startRelay(t: TestContext, { secure = false, hasTls = true }: RelayOptions = {}) {
  const directory = temporaryDirectory(t)
  const of = { cluster: 'mail', days: 2 }
  const caPem = readFileSync(makeCa(directory, of).certificateFile, 'utf8')
  const files = makeNodeCertificate(directory, { ...of, node: 1, hosts: ['127.0.0.1'] })
  const mails: { raw: string; to: string[]; isSecure: boolean; user: unknown }[] = []
  const logins: unknown[] = []
  const greetings: string[] = []
  /** `busy` addresses get a 451. `onScan` runs before a mail is confirmed. */
  const behaviour = { busy: new Set<string>(), onScan: (): void => {} }
  const smtp = new SMTPServer({
    secure,
    key: readFileSync(files.keyFile),
    cert: readFileSync(files.certificateFile),
    authOptional: true,
    allowInsecureAuth: true,
    disableReverseLookup: true,
    disabledCommands: hasTls ? [] : ['STARTTLS'],
    onAuth({ username, password }, _, done) {
      logins.push(username)
      if (password === hush) done(null, { user: username })
      else done(new Error(`${password} is wrong`))
    },
    onRcptTo({ address }, _, done) {
      if (behaviour.busy.has(address))
        done(Object.assign(new Error('later'), { responseCode: 451 }))
      else done(address.startsWith('gone') ? new Error('no such user') : undefined)
    },
    onData(stream, { envelope, secure: isSecure, user, hostNameAppearsAs }, done) {
      greetings.push(hostNameAppearsAs)
      void text(stream).then((raw) => {
        mails.push({ raw, to: envelope.rcptTo.map(({ address }) => address), isSecure, user })
        behaviour.onScan()
        done()
      })
    },
  })
  // Some tests refuse the certificate, which the server reports.
  smtp.on('error', () => {})
  const { port, accepted } = await listen(t, smtp.server)
  return { relay: `127.0.0.1:${port}`, caPem, mails, logins, greetings, behaviour, accepted }
}

test('a webhook is signed, and carries its credential', async (t) => {
  const f = await NotificationFixture.start(t)
  const key = Buffer.alloc(32, 1)
  await f.ask('SecretService/CreateWebhookSecret', { secret: `whsec_${key.toString('base64')}` })
  const credential = { credentialId: 'api', bearer: { token: hush }, allowedHosts: ['127.0.0.1'] }
  await f.ask('SecretService/CreateCredential', { credential })
  await f.addChannel({
    channelId: 'c',
    webhook: { url: `${f.endpoint.url}a?b`, credential: 'api' },
  })
  await fireAndResolve(f)
  const [{ path, headers, body } = assert.fail()] = f.endpoint.posted
  const signed = `${String(headers['webhook-id'])}.${String(headers['webhook-timestamp'])}.${body}`
  const signature = `v1,${createHmac('sha256', key).update(signed).digest('base64')}`
  assert.deepEqual(
    [path, headers['webhook-signature'], headers.authorization],
    ['/a?b', signature, `Bearer ${hush}`],
  )
  const restricted = { credentialId: 'api', allowedHosts: ['localhost'] }
  await f.ask('SecretService/UpdateCredential', { credential: restricted })
  assert.match(await f.test('c'), /credential api must not be sent to 127.0.0.1/)
  assert.equal(f.endpoint.posted.length, 2)
})

test("Slack gets users' text as text, and its refusals show no part of the URL", async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addChannel({ channelId: 'c', slack: { url: `${f.endpoint.url}services/${hush}` } })
  await fireAndResolve(f)
  const [fired, resolved] = f.endpoint.posted.map(
    ({ body }) => JSON.parse(body) as { text: string; mrkdwn: boolean },
  )
  assert.equal(fired?.mrkdwn, false)
  assert.match(fired.text, /^\[FIRING\] dead letters: queue mail .*\n- queue mail: 1 dead letter\n/)
  assert.match(fired.text, /&lt;!channel&gt; .* &amp; that/)
  assert.doesNotMatch(fired.text, /[<>]/)
  assert.match(resolved?.text ?? '', /^\[RESOLVED\] dead letters: queue mail/)
  f.endpoint.answer = { status: 404, body: 'no_service' }
  assert.match(await f.test('c'), /answered 404: no_service$/)
  f.endpoint.answer = { status: 404, body: `Cannot POST /services/${hush}` }
  assert.match(await f.test('c'), /answered 404$/)
})

test('PagerDuty gets a trigger and a resolve with one key, also for a sample', async (t) => {
  const f = await NotificationFixture.start(t)
  f.endpoint.answer = { status: 202 }
  await f.addChannel({ channelId: 'c', pagerduty: { routingKey: hush, url: f.endpoint.url } })
  await fireAndResolve(f)
  assert.equal(await f.test('c'), '')
  type Event = { dedup_key: string; event_action: string; payload: Record<string, unknown> }
  const [trigger, resolve, sample, end] = f.endpoint.posted.map(
    ({ body }) => JSON.parse(body) as Event,
  )
  const { summary, source, severity } = trigger?.payload ?? {}
  assert.deepEqual(
    [trigger?.event_action, summary, source, severity],
    [
      'trigger',
      '[FIRING] dead letters: queue mail (namespace default, cluster test)',
      'test',
      'critical',
    ],
  )
  const resolveOf = (event?: Event) => ({
    routing_key: hush,
    dedup_key: event?.dedup_key,
    event_action: 'resolve',
  })
  assert.deepEqual([resolve, end], [resolveOf(trigger), resolveOf(sample)])
  assert.notEqual(sample?.dedup_key, trigger?.dedup_key)
  f.endpoint.answer = { status: 400, body: `Invalid routing key\n${hush}` }
  assert.match(await f.test('c'), /answered 400: Invalid routing key \*\*\*$/)
})

for (const security of ['STARTTLS', 'TLS']) {
  test(`mail over ${security} logs in, and keeps users' text out of headers`, async (t) => {
    if ((await orSkip(t, installed('openssl'))) === undefined) return
    const { relay, caPem, mails } = await startRelay(t, { secure: security === 'TLS' })
    const f = await NotificationFixture.start(t)
    const login = { username: 'me', password: hush, security: `SMTP_SECURITY_${security}` }
    await f.addChannel({ channelId: 'c', email: { relay, caPem, ...addresses, ...login } })
    await fireAndResolve(f)
    const envelope = { to: addresses.to, isSecure: true, user: 'me' }
    assert.deepEqual(
      mails.map(({ to, isSecure, user }) => ({ to, isSecure, user })),
      [envelope, envelope],
    )
    const [fired = '', resolved = ''] = mails.map(({ raw }) => raw.split('\r\n\r\n')[0] ?? '')
    assert.match(fired, /^Subject: \[FIRING\] dead letters: queue mail/m)
    assert.match(resolved, /^Subject: \[RESOLVED\] dead letters: queue mail/m)
    assert.match(fired, /^Content-Type: text\/plain/m)
    assert.doesNotMatch(fired, /Bcc|channel/)
    assert.match(mails[0]?.raw ?? '', /\r\nQUIT\r\nRule r, severity critical/)
  })
}

test('a mail password goes to no relay without trusted TLS, and into no error', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const [plain, good] = [await startRelay(t, { hasTls: false }), await startRelay(t)]
  const f = await NotificationFixture.start(t)
  const errorOf = async (channelId: string, more: object): Promise<string> => {
    await f.addChannel({
      channelId,
      email: { ...addresses, username: 'me', password: hush, ...more },
    })
    return await f.test(channelId)
  }
  const { relay, caPem } = good
  assert.match(await errorOf('no-tls', { relay: plain.relay }), /STARTTLS/)
  assert.match(await errorOf('untrusted', { relay }), /certificate/)
  assert.deepEqual([plain.logins, good.logins], [[], []])
  assert.match(await errorOf('wrong', { relay, caPem, password: 'other' }), /535 .*\*\*\* is wrong/)
  const to = ['gone@example.com', 'ops@example.com']
  assert.match(
    await errorOf('half', { relay, caPem, to }),
    /refused the recipient gone@example.com$/,
  )
})

/** The rule `r` fires for one dead letter, through a plain relay. Nothing is sent yet. */
async function alertByMail(t: TestContext, to: readonly string[]) {
  const relay = await startRelay(t)
  const f = await NotificationFixture.start(t)
  const email = { ...addresses, to, relay: relay.relay, security: 'SMTP_SECURITY_NONE' }
  await f.addChannel({ channelId: 'c', email })
  await f.addRule({ channels: ['c'], deadLetters: {} })
  await f.addDeadLetter('a')
  const delivery = async () => (await f.rule()).alerts[0]?.deliveries[0]
  return { ...relay, f, delivery }
}

test("a relay is greeted with the sender's domain, and may scan a mail for minutes", async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const { f, greetings, behaviour, delivery } = await alertByMail(t, addresses.to)
  const deadlines = new Map<AbortController, number>()
  t.mock.method(AbortSignal, 'timeout', (ms: number) => {
    const controller = new AbortController()
    deadlines.set(controller, ms)
    return controller.signal
  })
  behaviour.onScan = () => {
    for (const [controller, ms] of deadlines) if (ms <= 120_000) controller.abort()
  }
  await f.after(0)
  assert.deepEqual([greetings, (await delivery())?.delivered], [['example.com'], true])
})

test('recipients who put a mail off get it later, and the others only once', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const to = ['ops@example.com', 'grey@example.com', 'gone@example.com']
  const { f, mails, behaviour, delivery } = await alertByMail(t, to)
  behaviour.busy.add('grey@example.com')
  for (const ms of [0, 1_000]) await f.after(ms)
  assert.equal((await delivery())?.delivered, false)
  behaviour.busy.clear()
  for (const ms of [2_000, 3_600_000]) await f.after(ms)
  assert.deepEqual(
    mails.map((mail) => mail.to),
    [['ops@example.com'], ['grey@example.com']],
  )
  const { delivered, lastError = '' } = (await delivery()) ?? {}
  assert.equal(delivered, true)
  assert.match(lastError, /refused the recipient gone@example.com$/)
})

test('a recipient who puts a mail off for hours is given up', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const { f, mails, behaviour, delivery } = await alertByMail(t, ['a@example.com', 'b@example.com'])
  behaviour.busy.add('b@example.com')
  await f.after(0)
  assert.equal((await delivery())?.delivered, false)
  await f.after(4 * 3_600_000)
  assert.deepEqual([mails.length, (await delivery())?.delivered], [1, true])
  assert.match((await delivery())?.lastError ?? '', /refused the recipient b@example.com/)
})

test('a wrong mail password is a lasting refusal', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const { relay, caPem, logins } = await startRelay(t)
  const f = await NotificationFixture.start(t)
  const email = { ...addresses, relay, caPem, username: 'me', password: 'wrong' }
  await f.addChannel({ channelId: 'c', email })
  const notification = { namespace: 'default', condition: 'test', cluster: 'a', description: '' }
  const sender = new ChannelSender(f.context)
  const result = await sender.send('c', notification as Notification, { timeoutMs: 30_000 })
  assert.deepEqual([result.isDelivered, result.isLasting, logins], [false, true, ['me']])
})

test('NOTIFY-5: only listed hosts go through the proxy, and the guard checks the others', async (t) => {
  const behind = await startEndpoint(t)
  const proxy = await proxyServer(t, Number(new URL(behind.url).port))
  const egress = { allowNetworks: [], proxy: proxy.url, proxiedHosts: ['slack.test'] }
  const f = await NotificationFixture.start(t, egress)
  await f.addChannel({ channelId: 'listed', slack: { url: 'http://slack.test:8080/a' } })
  assert.deepEqual([await f.test('listed'), behind.posted[0]?.path], ['', '/a'])
  assert.match(await f.test('hook'), /webhook.allowNetworks/)
  assert.deepEqual(proxy.asked, ['slack.test:8080'])

  const refusing = await NotificationFixture.start(t, {
    ...egress,
    proxy: (await proxyServer(t)).url,
  })
  await refusing.addChannel({ channelId: 'listed', slack: { url: 'http://slack.test:8080/a' } })
  assert.match(await refusing.test('listed'), /through notifications.proxy .*403/)
})

test('NOTIFY-5: the address guard and allowed hosts apply; a listed relay is for mail only', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const [listed, unlisted] = [await startRelay(t), await startRelay(t)]
  const f = await NotificationFixture.start(t, { allowNetworks: [], smtpRelays: [listed.relay] })
  const { url } = f.endpoint
  const mail = { ...addresses, security: 'SMTP_SECURITY_NONE' }
  const refused = {
    webhook: { webhook: { url } },
    slack: { slack: { url: url.replace('127.0.0.1', 'localhost') } },
    pagerduty: { pagerduty: { url, routingKey: hush } },
    'http-to-relay': { webhook: { url: `http://${listed.relay}/` } },
    email: { email: { ...mail, relay: unlisted.relay } },
  }
  for (const [channelId, kind] of Object.entries(refused)) {
    await f.addChannel({ channelId, ...kind })
    const remedy = channelId === 'email' ? /notifications.smtpRelays/ : /webhook.allowNetworks/
    assert.match(await f.test(channelId), remedy)
  }
  assert.deepEqual([f.endpoint.posted, listed.accepted(), unlisted.accepted()], [[], 0, 0])
  await f.addChannel({ channelId: 'listed', email: { ...mail, relay: listed.relay } })
  assert.deepEqual([await f.test('listed'), listed.mails.length], ['', 1])
  const namespace = { namespace: 'default', allowedHosts: ['localhost'] }
  await f.ask('NamespaceService/UpdateNamespace', { namespace })
  for (const id of ['listed', 'webhook']) assert.match(await f.test(id), /127.0.0.1 is not allowed/)
})

test('a server that hangs, is gone or redirects is an error of the channel', async (t) => {
  const f = await NotificationFixture.start(t)
  const silent = await rawServer(t, () => {})
  await f.addChannel({ channelId: 'http', slack: { url: silent.url } })
  await f.addChannel({ channelId: 'tls', slack: { url: silent.url.replace('http', 'https') } })
  await f.addChannel({
    channelId: 'smtp',
    email: { ...addresses, relay: `127.0.0.1:${silent.port}` },
  })
  await f.addChannel({
    channelId: 'gone',
    slack: { url: `http://127.0.0.1:${await closedPort()}/` },
  })
  assert.match(await f.test('gone'), /refused the connection/)
  const elsewhere = await startEndpoint(t)
  f.endpoint.answer = { status: 307, headers: { location: elsewhere.url } }
  assert.match(await f.test('hook'), /answered 307/)
  assert.deepEqual(elsewhere.posted, [])
  f.timeoutMs = 700
  for (const id of ['http', 'tls', 'smtp']) assert.match(await f.test(id), /did not answer in time/)
})

// If this broke, one relay could keep the node's event loop busy for hours.
test('a relay that sends lines without end is cut off', async (t) => {
  const f = await NotificationFixture.start(t)
  const flooding = createServer((socket) => {
    socket.on('error', () => {}).write(Buffer.alloc(200_000, '\n'))
  })
  const { port } = await listen(t, flooding)
  await f.addChannel({ channelId: 'c', email: { ...addresses, relay: `127.0.0.1:${port}` } })
  assert.match(await f.test('c'), /sent more than \d+ bytes/)
})

const url = `http://127.0.0.1:9/${hush}`
const withSecrets = {
  webhook: { url },
  slack: { url },
  email: { ...addresses, relay: '127.0.0.1:9', username: 'me', password: hush },
  pagerduty: { routingKey: hush, url: 'http://127.0.0.1:9/' },
}

test('secrets are in no answer, record or audit entry, and survive a key rotation', async (t) => {
  const f = await NotificationFixture.start(t)
  const { table } = f.context.store
  const seen: unknown[] = []
  const path = 'NotificationService/CreateNotificationChannel'
  const write = (record: object): void => void seen.push(record)
  const audited = withAudit({ [path]: (request) => f.ask(path, request) }, { ...f.context, write })
  for (const [kind, settings] of Object.entries(withSecrets)) {
    const channel = { channelId: kind, [kind]: settings }
    seen.push(await f.ask(path, { channel, validateOnly: true }))
    seen.push(await audited[path]?.({ channel } as never, { timeoutMs: 1_000 }))
    seen.push(
      await f.ask('UpdateNotificationChannel', { channel: { channelId: kind, description: 'x' } }),
    )
  }
  seen.push(await f.ask('ListNotificationChannels', {}))
  seen.push(table.list('channel').map(({ value }) => Buffer.from(value).toString('latin1')))
  assert.match(JSON.stringify(seen), /"resource":"notificationChannels\/slack"/)
  assert.doesNotMatch(JSON.stringify(seen), new RegExp(hush))
  const read = (file: string): string => Buffer.alloc(32, file === 'old' ? 9 : 7).toString('base64')
  const keyringOf = (oldKeyFiles: string[]) =>
    new Keyring({ keyFile: 'new', oldKeyFiles }, read, f.context.random)
  await reencryptAll({ ...f.context, keyring: keyringOf(['old']) }, { timeoutMs: 1_000 })
  const record = table.get('channel', 'default/slack') ?? assert.fail()
  assert.equal(decryptChannel(keyringOf([]), record).slack?.url, url)
  assert.match(await f.test('hook'), /which this node does not have/)
})

test('a stored secret does not follow its channel to another server', async (t) => {
  const f = await NotificationFixture.start(t)
  await f.addChannel({ channelId: 'email', email: withSecrets.email })
  await f.addChannel({ channelId: 'pagerduty', pagerduty: withSecrets.pagerduty })
  const update = (channelId: string, changes: object) => {
    const updateMask = { paths: Object.keys(changes).map((field) => `${channelId}.${field}`) }
    const channel = { channelId, [channelId]: changes }
    return collectInvalidFields(f.ask('UpdateNotificationChannel', { channel, updateMask }))
  }
  assert.deepEqual(await update('email', { to: ['new@example.com'] }), [])
  assert.deepEqual(await update('email', { relay: '127.0.0.1:10' }), ['channel.email.password'])
  assert.deepEqual(await update('email', { relay: '127.0.0.1:10', password: 'new' }), [])
  assert.deepEqual(await update('pagerduty', { url }), ['channel.pagerduty.routing_key'])
  const channel = { channelId: 'email', slack: { url } }
  assert.deepEqual(await collectInvalidFields(f.ask('UpdateNotificationChannel', { channel })), [
    'channel.kind',
  ])
})

test('an invalid channel is refused by field', async (t) => {
  const f = await NotificationFixture.start(t)
  const email = (more: object): object => ({ email: { ...withSecrets.email, ...more } })
  const cases: readonly (readonly [object, string])[] = [
    [{}, 'kind'],
    [{ slack: {} }, 'slack.url'],
    [{ slack: { url: 'file:///hook' } }, 'slack.url'],
    [{ webhook: { url: 'http://me:x@127.0.0.1:9/' } }, 'webhook.url'],
    [{ pagerduty: { ...withSecrets.pagerduty, routingKey: 'a b' } }, 'pagerduty.routing_key'],
    [email({ relay: 'localhost' }), 'email.relay'],
    [email({ from: 'a@example.com\r\nBcc: b@example.com' }), 'email.from'],
    [email({ to: ['a@example.com,b@example.com'] }), 'email.to[0]'],
    [email({ to: [] }), 'email.to'],
    [email({ security: 'SMTP_SECURITY_NONE' }), 'email.security'],
    [email({ caPem: 'x' }), 'email.ca_pem'],
  ]
  for (const [kind, field] of cases) {
    assert.deepEqual(await collectInvalidFields(f.addChannel({ channelId: 'c', ...kind })), [
      `channel.${field}`,
    ])
  }
})
