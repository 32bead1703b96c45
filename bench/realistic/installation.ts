// Sets schedd up for the realistic load, as an operator and an application would.

import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setDefaultCACertificates } from 'node:tls'
import { promisify } from 'node:util'
import { parse } from 'yaml'
import type { ProcessCluster } from '#cli/local-cluster'
import type { SchedulerClient } from '#sdk'
import { payload } from '../registration.ts'
import type { DueTask } from '../subject.ts'
import { findCertificates } from './certificates.ts'
import { buildOrder, customerConcurrency, type Customers } from './customers.ts'

export interface Login {
  readonly tls: { readonly authority: string }
  readonly apiKey: string
}

interface Settings {
  readonly node: object
  readonly cluster: object
  readonly tls: { readonly authorityFile: string }
  readonly access: { readonly rootKeyFile: string }
}

/** The queue and the credential both have this name. */
const name = 'customers'

/**
 * Runs `schedd init` of the version in `program`, and gives every node the keys and settings that
 * it writes. The nodes then found the cluster together, which spares the wait for replicas to move.
 */
export async function initCluster(
  { directory, processes }: ProcessCluster,
  program = join(import.meta.dirname, '..', '..'),
): Promise<Login> {
  mkdirSync(join(directory, 'backups'))
  const args = ['init', '--name=bench', '--address=127.0.0.1', '--allow-network=127.0.0.0/8']
  args.push(`--directory=${directory}/etc`, `--data-directory=${directory}/unused`, '--no-start')
  args.push(`--backup=${directory}/backups`, '--encrypt-backups')
  const env = { ...process.env, SCHEDCTL_CONFIG: join(directory, 'schedctl', 'config.yaml') }
  await promisify(execFile)(process.execPath, [join(program, 'cli', 'main.ts'), ...args], { env })
  const settings = parse(read(join(directory, 'etc', 'schedd.yaml'))) as Settings
  for (const { configPath } of processes) {
    const { node, cluster } = JSON.parse(read(configPath)) as Settings
    writeFileSync(configPath, JSON.stringify({ ...settings, node, cluster }))
  }
  const authority = read(settings.tls.authorityFile)
  // The probe and the cost meter call the nodes over HTTPS.
  setDefaultCACertificates([authority])
  return { tls: { authority }, apiKey: read(settings.access.rootKeyFile).trim() }
}

export async function createResources(
  client: SchedulerClient,
  customers: Customers,
): Promise<void> {
  if (customers.clientCertificates) {
    const files = findCertificates()
    const tls = {
      certificatePem: read(files.certificateFile),
      privateKeyPem: read(files.keyFile),
      caPem: read(files.authorityFile),
    }
    await client.credentials.create({ credentialId: name, tls })
  }
  if (customers.hostsOnly) return
  await client.secrets.create({ secretId: 'default' })
  await client.queues.create({ queueId: name, keyLimit: { concurrency: customerConcurrency } })
}

/** Builds the fields that a customer's task shares with the runs of a customer's schedule. */
export function buildTemplate(task: DueTask, { clientCertificates }: Customers) {
  const { taskId, url = '', customer } = task
  const webhook = clientCertificates ? { url, credential: name } : { url }
  if (customer === undefined) return { webhook, payload }
  return {
    webhook,
    payload: Buffer.from(buildOrder(task)),
    contentType: 'application/json',
    labels: { customer, order: taskId },
    queue: name,
    concurrencyKey: customer,
  }
}

const read = (path: string): string => readFileSync(path, 'utf8')
