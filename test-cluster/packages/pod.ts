// Runs a pod of a rendered chart as a local process, as far as a kubelet would: mounts, variables,
// command, probes and the preStop hook.
// Owns: replacing mount paths by folders, and DNS names by loopback ports.  Does not: isolate.

import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { parseAllDocuments } from 'yaml'
import { z } from 'zod'

const command = z.array(z.string())
const action = z.object({ exec: z.object({ command }) })
const httpGet = z.object({ port: z.string(), path: z.string(), scheme: z.literal('HTTPS') })
const env = z.array(z.object({ name: z.string(), value: z.string().optional() }))
const container = z.object({
  command,
  lifecycle: z.object({ preStop: action }).optional(),
  env,
  ports: z.array(z.object({ name: z.string(), containerPort: z.int() })),
  volumeMounts: z.array(z.object({ name: z.string(), mountPath: z.string() })),
  livenessProbe: z.object({ httpGet: z.unknown().optional() }),
  readinessProbe: action,
  resources: z.object({ limits: z.object({ memory: z.string().endsWith('Gi') }).optional() }),
})
const volume = z.object({
  name: z.string(),
  configMap: z.object({}).optional(),
  secret: z.object({ secretName: z.string() }).optional(),
})
const statefulSet = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    serviceName: z.string(),
    template: z.object({
      spec: z.object({
        initContainers: z.array(z.object({ command, env })).default([]),
        containers: z.tuple([container]),
        volumes: z.array(volume),
      }),
    }),
  }),
})
const configMap = z.object({ data: z.record(z.string(), z.string()) })

const bin = join(import.meta.dirname, '..', '..', 'bin')
const firstPort = 7400
/** Stands for `0.0.0.0`. It differs from the nodes' address, so calls show that it is used. */
export const listenHost = '127.0.0.2'

/** The objects of one kind in what `helm template` printed. */
export function objectsOf(rendered: string, kind: string): unknown[] {
  return parseAllDocuments(rendered)
    .filter((document) => document.get('kind') === kind)
    .map((document) => document.toJS() as unknown)
}

export interface PodOptions {
  readonly rendered: string
  readonly ordinal: number
  /** For this pod's volumes. */
  readonly directory: string
  /** The folder that stands for each Secret. */
  readonly secrets: Readonly<Record<string, string>>
  /** Three for each pod of the set. */
  readonly ports: readonly number[]
}

export class Pod {
  output = ''
  readonly #options: PodOptions
  readonly #set: z.infer<typeof statefulSet>
  readonly #container: z.infer<typeof container>
  #child: ChildProcess | undefined

  constructor(options: PodOptions) {
    this.#options = options
    this.#set = statefulSet.parse(objectsOf(options.rendered, 'StatefulSet')[0])
    this.#container = this.#set.spec.template.spec.containers[0]
  }

  get isStarted(): boolean {
    return this.#child !== undefined
  }

  /** As for a new pod: only the volume with the data is kept. */
  mount(): void {
    const { directory, rendered, secrets } = this.#options
    mkdirSync(directory, { recursive: true })
    for (const { name } of this.#container.volumeMounts) {
      const source = this.#set.spec.template.spec.volumes.find((each) => each.name === name)
      const folder = join(directory, name)
      if (source !== undefined) rmSync(folder, { recursive: true, force: true })
      if (source?.secret) symlinkSync(secrets[source.secret.secretName] ?? '', folder)
      else mkdirSync(folder, { recursive: true })
      if (source?.configMap === undefined) continue
      const { data } = configMap.parse(objectsOf(rendered, 'ConfigMap')[0])
      for (const [file, text] of Object.entries(data)) {
        writeFileSync(join(folder, file), this.#local(text, '127.0.0.1'))
      }
    }
  }

  /** Runs the init containers, with the mounts of the node's. Returns what they printed. */
  async initialize(): Promise<string> {
    let printed = ''
    for (const { command, env } of this.#set.spec.template.spec.initContainers) {
      printed += await this.#run(command, env)
    }
    return printed
  }

  start(): void {
    this.#spawn(this.#container)
  }

  /** For an init container that is not to end. */
  startInitializing(): void {
    for (const each of this.#set.spec.template.spec.initContainers) this.#spawn(each)
  }

  #spawn(of: Pick<z.infer<typeof container>, 'command' | 'env'>): void {
    const [file = '', ...args] = of.command.map((word) => this.#local(word))
    // In a group of its own, which ends as a container does.
    this.#child = spawn(file, args, { env: this.#environment(of.env), detached: true })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => (this.output += chunk.toString()))
    }
  }

  /** As `kubectl exec`. */
  exec(...words: readonly string[]): Promise<string> {
    return this.#run(words, this.#container.env)
  }

  async #run(words: readonly string[], variables: z.infer<typeof env>): Promise<string> {
    const [file = '', ...args] = words.map((word) => this.#local(word))
    return (await promisify(execFile)(file, args, { env: this.#environment(variables) })).stdout
  }

  preStop(): Promise<string> {
    return this.exec(...(this.#container.lifecycle?.preStop.exec.command ?? ['true']))
  }

  /** The exit code after SIGTERM. */
  async terminate(): Promise<unknown> {
    assert.ok(this.#child)
    const exited = once(this.#child, 'exit')
    this.#child.kill('SIGTERM')
    const [code] = (await exited) as unknown[]
    this.kill()
    return code
  }

  kill(): void {
    const pid = this.#child?.pid
    this.#child = undefined
    try {
      if (pid !== undefined) process.kill(-pid, 'SIGKILL')
    } catch {
      // The group is empty already.
    }
  }

  /** Like the kubelet, it neither verifies the certificate nor sends a key. */
  passes(probe: 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    const { livenessProbe, readinessProbe } = this.#container
    if (probe === 'readinessProbe') {
      return this.exec(...readinessProbe.exec.command).then(
        () => true,
        () => false,
      )
    }
    const { port: name, path } = httpGet.parse(livenessProbe.httpGet)
    const declared = this.#container.ports.find((each) => each.name === name)
    const port = this.#port(this.#options.ordinal, declared?.containerPort ?? 0)
    return new Promise((resolve) => {
      const request = { host: listenHost, port, path, rejectUnauthorized: false, agent: false }
      get(request, (response) => resolve(response.resume().statusCode === 200)).on('error', () =>
        resolve(false),
      )
    })
  }

  #environment(declared: z.infer<typeof env>): Record<string, string> {
    const podName = `${this.#set.metadata.name}-${this.#options.ordinal}`
    const { resources } = this.#container
    const ofPod: Readonly<Record<string, string>> = {
      POD_NAME: podName,
      POD_IP: listenHost,
      ADMIN_PORT: String(this.#port(this.#options.ordinal, 7402)),
      MEMORY_LIMIT_MIB: String(Number.parseFloat(resources.limits?.memory ?? '') * 1_024),
    }
    const variables = declared.map(({ name, value = '' }): [string, string] => [
      name,
      ofPod[name] ?? this.#local(value.replaceAll('$(POD_NAME)', podName)),
    ])
    return { ...Object.fromEntries(variables), PATH: `${bin}:${process.env['PATH']}` }
  }

  /** A name that Kubernetes would not give a pod stays as it is, and so cannot be bound. */
  #local(text: string, host = listenHost): string {
    const { metadata, spec } = this.#set
    const names = `${metadata.name}-(\\d+)\\.${spec.serviceName}\\.default\\.svc\\.cluster\\.local`
    const mounts = this.#container.volumeMounts
    const paths = new RegExp(`(?<!\\w)(?:${mounts.map((one) => one.mountPath).join('|')})`, 'g')
    const nameAt = (path: string) => mounts.find(({ mountPath }) => mountPath === path)?.name ?? ''
    return text
      .replaceAll('0.0.0.0', listenHost)
      .replaceAll(paths, (path) => join(this.#options.directory, nameAt(path)))
      .replaceAll(
        new RegExp(`${names}:(\\d+)`, 'g'),
        (_, ordinal: string, port: string) => `${host}:${this.#port(+ordinal, +port)}`,
      )
  }

  #port(ordinal: number, containerPort: number): number | undefined {
    return this.#options.ports[(ordinal - 1) * 3 + containerPort - firstPort]
  }
}
