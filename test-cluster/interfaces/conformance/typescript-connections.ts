// The part of the TypeScript driver for the cases about connections: keys and certificates from
// files, an application with a health endpoint, and the names under `.test` (see README.md).

import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { application, job, type RunningApplication, type SecurityOptions } from '#sdk'
import type { Commands } from './protocol.ts'

export function toSecurityOptions(command: Commands['connect']): SecurityOptions {
  const { apiKey, apiKeyFile, tlsFiles: files } = command
  return {
    apiKey: apiKeyFile === undefined ? apiKey || undefined : () => readFileSync(apiKeyFile, 'utf8'),
    tls: files && {
      authorityFile: files.authority,
      certificateFile: files.certificate,
      keyFile: files.key,
    },
  }
}

interface Started {
  readonly running: Promise<RunningApplication>
  readonly release: () => void
  readonly close: () => void
}

type InSession<Command> = Command & { readonly session: string }

const applications = new Map<string, Started>()

export const connectionOperations = {
  startApplication(command: InSession<Commands['startApplication']>): void {
    const { session, grpc: endpoints, namespace, deadlineMs, healthPort: port } = command
    const { promise: released, resolve: release } = Promise.withResolvers<void>()
    const client = { endpoints, namespace, deadlineMs, ...toSecurityOptions(command) }
    const app = application({
      name: 'probed',
      jobs: [job('hold', { run: () => released })],
      client,
    })
    const running = app.start({ concurrency: 1, health: { port, host: '127.0.0.1' }, log() {} })
    applications.set(session, { running, release, close: () => app.close() })
  },
  async stopApplication({ session }: InSession<object>): Promise<void> {
    const { running, close } = applications.get(session) as Started
    await (await running).stop()
    close()
  },
  releaseJobs: ({ session }: InSession<object>): void => applications.get(session)?.release(),
}

async function resolveTestName(name: string): Promise<dns.LookupAddress[]> {
  const labels = name.split('.').slice(0, -1)
  if (labels[0] === 'slow') await sleep(1_500)
  const addresses = labels.filter((label) => label !== 'slow')
  return addresses.map((label) => ({ address: label.replaceAll('-', '.'), family: 4 }))
}

type Done = (error: null, all: dns.LookupAddress[]) => void

// gRPC uses the promises, and HTTP the callback. Both ask for all addresses of a name.
const { lookup } = dns
const { lookup: lookupPromised } = dns.promises
Object.assign(dns, {
  lookup(name: string, ...rest: [object, Done]): void {
    if (!name.endsWith('.test')) return Reflect.apply(lookup, dns, [name, ...rest]) as undefined
    void resolveTestName(name).then((all) => rest[1](null, all))
  },
})
Object.assign(dns.promises, {
  lookup: (name: string, options: dns.LookupAllOptions) =>
    name.endsWith('.test') ? resolveTestName(name) : lookupPromised(name, options),
  // gRPC also asks for a service configuration, which must not reach the machine's name server.
  resolveTxt: () => Promise.resolve([]),
})
