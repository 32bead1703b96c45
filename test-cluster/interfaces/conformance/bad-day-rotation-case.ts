// The case in which an operator replaces a cluster's CA and all certificates, as the manual says.
// It has a real node of its own with TLS, and runs for all clients at once. A failure means that a
// rotation strands running programs, or that a half-written file breaks them (CLIENT-50).

import assert from 'node:assert/strict'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import {
  type CertificateFiles,
  makeCa,
  makeClientCertificate,
  makeNodeCertificate,
} from '#engine/cluster/tls/make-certificates'
import type { SchedulerClient } from '#sdk'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { DriverProcess } from './driver-process.ts'
import { waitMsMax } from './event-log.ts'
import type { Commands, HandlerEvent } from './protocol.ts'
import { rootKey } from './real-node.ts'

type TlsFiles = NonNullable<Commands['connect']['tlsFiles']>

export async function checkRotation(
  t: TestContext,
  drivers: readonly DriverProcess[],
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-rotation-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [old, next] = [issueAll(join(folder, 'old')), issueAll(join(folder, 'next'))]
  const inFolder = (name: string): string => join(folder, name)
  const files = {
    authority: inFolder('ca.pem'),
    certificate: inFolder('app.pem'),
    key: inFolder('app.key'),
  }
  const clientFiles = { certificateFile: files.certificate, keyFile: files.key }
  const nodeFiles = { certificateFile: inFolder('node.pem'), keyFile: inFolder('node.key') }
  const [authorityFile, rootKeyFile] = [inFolder('node-ca.pem'), inFolder('root.key')]
  writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
  for (const path of [authorityFile, files.authority]) writeFileSync(path, old.authority)
  install(old.node, nodeFiles)
  install(old.client, clientFiles)
  const tls = () => ({ ...nodeFiles, authorityFile, clients: 'required' })
  const cluster = await clusterFor(t, { nodes: 1, tls, access: { rootKeyFile } })
  await cluster.start()
  const trusted = { authority: old.authority + next.authority }
  const admin = clientFor(t, cluster, { apiKey: rootKey, tls: trusted, deadlineMs: waitMsMax })
  const grants = [{ role: 'ROLE_EDITOR' as const }, { role: 'ROLE_WORKER' as const }]
  await admin.call('SetSubjectGrants', { subject: 'app', grants })
  const stage = { t, cluster, admin, files }
  const programs = await Promise.all(
    drivers.flatMap((driver, at) => [
      Program.start(stage, driver, `grpc-${at}`),
      Program.start(stage, driver, `url-${at}`),
    ]),
  )
  const applications = await Promise.all(drivers.map((one, at) => startApplication(stage, one, at)))
  const forAll = (check: (one: Program) => Promise<unknown>) => Promise.all(programs.map(check))
  const assertAllWork = () =>
    Promise.all([forAll((one) => one.assertRunsTask()), ...applications.map((check) => check())])
  await assertAllWork()

  // A client that took any of these files would trust no node, or have no identity.
  rmSync(files.authority)
  await forAll((one) => one.callUntilWarned(/no such file/i))
  writeFileSync(files.authority, next.authority + old.authority.slice(0, 200))
  await forAll((one) => one.callUntilWarned(/ca\.pem is not a whole PEM file/))
  writeFileSync(files.authority, old.authority + next.authority)
  copyFileSync(next.client.keyFile, files.key)
  await forAll((one) => one.callUntilWarned(/the key does not belong to the/))
  await assertAllWork()

  // The node accepts a connection with a certificate that it does not trust, as it does with one
  // that has expired. The client has to give up that connection when it gets a good one.
  install(next.client, clientFiles)
  await forAll((one) => one.callUntil('UNAUTHENTICATED'))
  install(old.client, clientFiles)
  await forAll((one) => one.callUntil('TASK_NOT_FOUND'))

  for (const path of [authorityFile, files.authority]) writeFileSync(path, next.authority)
  install(next.node, nodeFiles)
  install(next.client, clientFiles)
  await cluster.killAll()
  await cluster.restart(1)
  await forAll((one) => one.callUntil('TASK_NOT_FOUND'))
  await assertAllWork()
  await forAll((one) => one.close())
}

function issueAll(directory: string) {
  const subject = { cluster: 'local', days: 30 }
  return {
    authority: readFileSync(makeCa(directory, subject).certificateFile, 'utf8'),
    node: makeNodeCertificate(directory, { ...subject, node: 1, hosts: ['127.0.0.1'] }),
    client: makeClientCertificate(directory, { name: 'app', days: 30 }),
  }
}

function install(from: CertificateFiles, to: CertificateFiles): void {
  copyFileSync(from.certificateFile, to.certificateFile)
  copyFileSync(from.keyFile, to.keyFile)
}

interface Stage {
  readonly t: TestContext
  readonly cluster: ProcessCluster
  readonly admin: SchedulerClient
  readonly files: TlsFiles
}

/** Starts a worker that knows only the SCHEDD_ variables. Returns a check that it runs a job. */
async function startApplication(stage: Stage, { options }: DriverProcess, at: number) {
  const { t, cluster, admin, files } = stage
  const namespace = `application-${at}`
  await admin.namespaces.create(namespace)
  const env = {
    ...options.env,
    SCHEDD_ENDPOINTS: `https://${cluster.nodes[0]?.admin}`,
    SCHEDD_AUTHORITY: files.authority,
    SCHEDD_API_KEY: rootKey,
    SCHEDD_NAMESPACE: namespace,
  }
  const worker = new DriverProcess({ ...options, env })
  t.after(() => worker.kill())
  worker.work()
  return async (): Promise<void> => {
    const { taskId } = await admin.createTask({ namespace, worker: { handler: 'ping' } })
    const { state } = await admin.waitTask(taskId, { namespace, timeoutMs: waitMsMax })
    assert.equal(state, 'COMPLETED', `the application of ${options.command} runs nothing`)
  }
}

/** A client and its worker in a driver. Their only identity is the client certificate. */
class Program {
  readonly #driver: DriverProcess
  readonly #admin: SchedulerClient
  /** This names both the session and its namespace. */
  readonly #name: string
  #taskCount = 0

  constructor(driver: DriverProcess, admin: SchedulerClient, name: string) {
    this.#driver = driver
    this.#admin = admin
    this.#name = name
  }

  /** A client that speaks gRPC gets the admin port's URL if `name` begins with `url`. */
  static async start(stage: Stage, driver: DriverProcess, name: string): Promise<Program> {
    const { cluster, admin, files: tlsFiles } = stage
    await admin.namespaces.create(name)
    const rest = [`https://${cluster.nodes[0]?.admin}`]
    const grpc = name.startsWith('url') ? rest : cluster.endpoints
    const limits = { deadlineMs: 45_000, attemptTimeoutMs: 20_000 }
    const program = new Program(driver, admin, name)
    await program.#ask('connect', { grpc, rest, namespace: name, apiKey: '', tlsFiles, ...limits })
    await program.#ask('startWorker', { concurrency: 1, leaseTtlMs: 5_000 })
    return program
  }

  async assertRunsTask(): Promise<void> {
    this.#taskCount += 1
    const taskId = `task-${this.#taskCount}`
    await this.#ask('createTask', { taskId, payload: 'hi' })
    const isIt = (one: HandlerEvent): boolean => one.session === this.#name && one.taskId === taskId
    const { run } = await this.#driver.events.find(`${taskId} of ${this.#name}`, isIt)
    await this.#ask('finish', { run, outcome: { type: 'return', text: 'done' } })
    const options = { namespace: this.#name, timeoutMs: waitMsMax }
    assert.equal((await this.#admin.waitTask(taskId, options)).state, 'COMPLETED')
  }

  /** Makes calls, all of which have to succeed, until the client has warned of its files. */
  async callUntilWarned(problem: RegExp): Promise<void> {
    const isIt = ({ session, text = '' }: HandlerEvent): boolean =>
      session === this.#name && text.includes('last contents stay in use') && problem.test(text)
    await eventually(
      `a warning of ${this.#name} that matches ${problem}`,
      async () => {
        const hasWarned = this.#driver.events.all.some(isIt)
        await this.#ask('getTask', { taskId: 'task-1' })
        return hasWarned || 'none'
      },
      { everyMs: 200 },
    )
  }

  /** Asks for a task that does not exist, until the call fails with this code. */
  async callUntil(code: string): Promise<void> {
    const command = { op: 'getTask', session: this.#name, taskId: 'none' }
    await eventually(
      `${code} for ${this.#name}`,
      async () => {
        const { error } = await this.#driver.send(command).reply
        return error?.code === code || JSON.stringify(error)
      },
      { everyMs: 200 },
    )
  }

  async close(): Promise<void> {
    await this.#ask('close', {})
  }

  #ask(op: string, fields: object): Promise<object> {
    return this.#driver.ask(op, { session: this.#name, ...fields })
  }
}
