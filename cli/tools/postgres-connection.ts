// The relay's one connection to PostgreSQL. Whenever it is lost, the hosts are tried again in their
// order, so that the relay follows a failover to the new primary.

import { Socket } from 'node:net'
import { Client, type ClientConfig, DatabaseError } from 'pg'
import type { ConnectionAttempt, HostAttempts } from './postgres-address.ts'

export interface ConnectionEvents {
  readonly onConnect: (description: string) => void
  readonly onError: (error: unknown) => void
}

interface Open {
  readonly client: Client
  readonly socket: Socket
}

/** Without this, a host that vanishes would hold the relay until TCP gives up. */
const queryTimeoutMs = 60_000

export class PostgresConnection {
  private readonly hosts: readonly HostAttempts[]
  private readonly events: ConnectionEvents
  private open: Open | undefined

  constructor(hosts: readonly HostAttempts[], events: ConnectionEvents) {
    this.hosts = hosts
    this.events = events
  }

  /**
   * Lends the connection to one user at a time, as a pool would. If no host can be used, it rejects
   * with an AggregateError that has one error for each attempt.
   */
  async borrow() {
    const open = (this.open ??= await this.connectToPrimary())
    return {
      query: (text: string, values?: unknown[]) => open.client.query(text, values),
      release: (isBroken = false): void => void (isBroken && this.drop(open)),
    }
  }

  async close(): Promise<void> {
    await this.open?.client.end()
  }

  private drop(open: Open): void {
    if (this.open === open) this.open = undefined
    open.socket.destroy()
  }

  private async connectToPrimary(): Promise<Open> {
    const errors: unknown[] = []
    for (const attempts of this.hosts) {
      const open = await this.connectToHost(attempts, errors)
      if (open !== undefined) return open
    }
    throw new AggregateError(errors)
  }

  /** Makes the host's next attempt only if the TLS mode may be why the last one failed. */
  private async connectToHost(
    attempts: HostAttempts,
    errors: unknown[],
  ): Promise<Open | undefined> {
    for (const config of attempts) {
      try {
        return await this.connect(config)
      } catch (error) {
        // A server without TLS is no news to somebody who has not asked for TLS.
        if (!lacksTls(error) || attempts.length === 1) errors.push(error)
        if (!lacksTls(error) && !isTlsError(error) && !isRefusedByRules(error)) break
      }
    }
    return undefined
  }

  private async connect(config: ConnectionAttempt): Promise<Open> {
    const socket = new Socket()
    const client = new Client({
      query_timeout: queryTimeoutMs,
      fallback_application_name: 'schedctl outbox relay',
      ...config,
      stream: () => socket,
    })
    const open = { client, socket }
    client.on('error', (error) => {
      if (this.open === open) this.events.onError(error)
      this.drop(open)
    })
    const place = `${client.host}:${client.port}`
    try {
      await (config.needsChannelBinding ? connectWithBinding(client) : client.connect())
      // With a single host, the relay's first query explains what is wrong with a replica.
      if (this.hosts.length > 1 && (await isReadOnly(client)))
        throw new Error(`${place} is read-only`)
    } catch (error) {
      // When `pg` gives up a login, it leaves the socket open until the server's timeout.
      this.drop(open)
      throw error
    }
    this.events.onConnect(`${place}/${client.database}${describeTls(config)}`)
    return open
  }
}

/** The server has offered no login that `channel_binding=require` allows. */
export class UnboundLogin extends Error {
  constructor() {
    super('the server does not offer a login with channel binding')
  }
}

/**
 * Logs in only by SCRAM with channel binding. `pg` would follow any server that asks for the plain
 * password, or that lets it in without proving that it knows the password.
 */
async function connectWithBinding(client: Client): Promise<void> {
  const { connection } = client
  const refused = Promise.withResolvers<never>()
  const refuse = (): void => {
    refused.reject(new UnboundLogin())
    connection.stream.destroy()
  }
  let isProven = false
  // These listeners come before those that `connect` adds, so the password is never sent.
  connection.on('authenticationCleartextPassword', refuse)
  connection.on('authenticationMD5Password', refuse)
  connection.on('authenticationSASL', ({ mechanisms }: { mechanisms: string[] }) => {
    if (!mechanisms.includes('SCRAM-SHA-256-PLUS')) refuse()
  })
  // `pg` checks the proof in this message, and fails the login if it is wrong.
  connection.on('authenticationSASLFinal', () => (isProven = true))
  await Promise.race([refused.promise, client.connect()])
  if (!isProven) throw new UnboundLogin()
}

async function isReadOnly(client: Client): Promise<boolean> {
  const { rows } = await client.query<Record<string, string>>('show transaction_read_only')
  return rows[0]?.['transaction_read_only'] === 'on'
}

function describeTls({ ssl }: ClientConfig): string {
  if (typeof ssl !== 'object') return ' without TLS'
  if (ssl.rejectUnauthorized !== false) return ' with TLS'
  return ' with TLS; its certificate is not checked, which sslmode=verify-full would do'
}

/** `pg` gives this error no code. */
export const lacksTls = (error: unknown): boolean =>
  error instanceof Error && error.message.includes('does not support SSL')

/** Matches Node's codes for a failed handshake, and OpenSSL's for a rejected certificate. */
export const isTlsError = (error: unknown): boolean =>
  /CERT|^ERR_(TLS|SSL|OSSL)|^UNABLE_TO_/.test((error as NodeJS.ErrnoException).code ?? '')

/** Whether pg_hba.conf has refused the connection, which it may do with or without TLS only. */
export const isRefusedByRules = (error: unknown): boolean =>
  error instanceof DatabaseError && error.code === '28000'
