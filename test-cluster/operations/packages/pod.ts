// Runs a pod of the rendered Helm chart as a local process, with its mounts, variables, command,
// probes and preStop hook. Mount paths become folders and DNS names become loopback ports. The
// process is not isolated.

import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { parseAllDocuments } from 'yaml'
import { z } from 'zod'
import { compileCache } from '../../../cli/testing/compile-cache.ts'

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

const bin = join(import.meta.dirname, '../../../bin')
const firstPort = 7400
/** Replaces `0.0.0.0`. It differs from the announced address, so tests can see which is bound. */
export const listenHost = '127.0.0.2'

/** Returns the objects of one kind from the output of `helm template`. */
export function parseObjects(rendered: string, kind: string): unknown[] {
  return parseAllDocuments(rendered)
    .filter((document) => document.get('kind') === kind)
    .map((document) => document.toJS() as unknown)
}

export interface PodOptions {
  readonly rendered: string
  readonly ordinal: number
  /** The folder for this pod's volumes. */
  readonly directory: string
  /** Maps each Secret's name to the folder with its files. */
  readonly secrets: Readonly<Record<string, string>>
  /** Three ports for each pod of the StatefulSet. */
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
    this.#set = statefulSet.parse(parseObjects(options.rendered, 'StatefulSet')[0])
    this.#container = this.#set.spec.template.spec.containers[0]
  }

  get isStarted(): boolean {
    return this.#child !== undefined
  }

  /** Recreates the volumes as for a new pod. Only the data volume keeps its contents. */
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
      const { data } = configMap.parse(parseObjects(rendered, 'ConfigMap')[0])
      for (const [file, text] of Object.entries(data)) {
        writeFileSync(join(folder, file), this.#localize(text, '127.0.0.1'))
      }
    }
  }

  /** Runs the init containers with the main container's mounts, and returns their output. */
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

  /** Starts the init containers without waiting, for tests in which they must not finish. */
  startInitializing(): void {
    for (const each of this.#set.spec.template.spec.initContainers) this.#spawn(each)
  }

  #spawn(of: Pick<z.infer<typeof container>, 'command' | 'env'>): void {
    const [file = '', ...args] = of.command.map((word) => this.#localize(word))
    // A separate process group lets us kill all its processes together, as in a container.
    this.#child = spawn(file, args, { env: this.#environment(of.env), detached: true })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => (this.output += chunk.toString()))
    }
  }

  /** Runs a command in the pod, like `kubectl exec`. */
  exec(...words: readonly string[]): Promise<string> {
    return this.#run(words, this.#container.env)
  }

  async #run(words: readonly string[], variables: z.infer<typeof env>): Promise<string> {
    const [file = '', ...args] = words.map((word) => this.#localize(word))
    return (await promisify(execFile)(file, args, { env: this.#environment(variables) })).stdout
  }

  preStop(): Promise<string> {
    return this.exec(...(this.#container.lifecycle?.preStop.exec.command ?? ['true']))
  }

  /** Sends SIGTERM and returns the exit code. */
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
      // The process group has already exited.
    }
  }

  /** Runs a probe. Like the kubelet, it neither verifies the certificate nor sends an API key. */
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
      ofPod[name] ?? this.#localize(value.replaceAll('$(POD_NAME)', podName)),
    ])
    return {
      ...Object.fromEntries(variables),
      ...compileCache,
      PATH: `${bin}:${process.env['PATH']}`,
    }
  }

  /**
   * Replaces mount paths and pod addresses with local ones. A DNS name that Kubernetes would not
   * assign is left unchanged, so that binding to it fails.
   */
  #localize(text: string, host = listenHost): string {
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
