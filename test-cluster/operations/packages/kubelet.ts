// Stands in for the scheduler and the kubelet: runs the pods that the controllers create as local
// processes (pod.ts), reports their probes and exit codes as their status, and stops deleted ones.

import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { z } from 'zod'
import type { Kubernetes } from '#test-cluster/rig/servers/kubernetes'
import type { Pod } from './pod.ts'

const podsPath = '/api/v1/namespaces/default/pods'
const pollMs = 250

const podObject = z.object({
  metadata: z.object({
    name: z.string(),
    uid: z.string(),
    deletionTimestamp: z.string().optional(),
    labels: z.record(z.string(), z.string()),
  }),
  spec: z.object({
    containers: z.tuple([
      z.object({
        name: z.string(),
        command: z.array(z.string()),
        env: z.array(z.object({ name: z.string(), value: z.string().optional() })),
      }),
    ]),
  }),
})
type PodObject = z.infer<typeof podObject>

export interface KubeletOptions {
  readonly kubernetes: Kubernetes
  /** The pods in the order of their ordinals, which start at 1. */
  readonly pods: readonly Pod[]
  /** Called when the controller has deleted a node's pod, before its process is stopped. */
  readonly onDeleted: (ordinal: number) => Promise<void>
  /** Called after the pod's preStop hook, before its process gets SIGTERM. */
  readonly onStopping: (ordinal: number) => Promise<void>
}

export class Kubelet {
  /** Ordinals whose process is not started again, as in a crash loop. */
  readonly broken = new Set<number>()
  readonly #options: KubeletOptions
  readonly #seen = new Set<string>()
  readonly #work: Promise<void>[] = []
  #current = new Map<string, PodObject>()
  #isStopped = false
  /** Rejects with the first error of any pod, and never resolves. */
  readonly #failure = Promise.withResolvers<never>()

  constructor(options: KubeletOptions) {
    this.#options = options
    this.#track(this.#watch())
  }

  /** Runs `steps`, but fails as soon as a pod does. */
  async during(steps: () => Promise<void>): Promise<void> {
    try {
      await Promise.race([steps(), this.#failure.promise])
    } finally {
      this.#isStopped = true
      await Promise.all(this.#work)
    }
  }

  #track(work: Promise<void>): void {
    this.#work.push(work.catch(this.#failure.reject))
  }

  async #watch(): Promise<void> {
    for (; !this.#isStopped; await delay(pollMs)) {
      const list = await this.#options.kubernetes.call('GET', podsPath)
      const { items } = z.object({ items: z.array(podObject) }).parse(list)
      this.#current = new Map(items.map((item) => [item.metadata.uid, item]))
      for (const item of items.filter(({ metadata }) => !this.#seen.has(metadata.uid))) {
        this.#seen.add(item.metadata.uid)
        this.#track(this.#run(item))
      }
    }
  }

  async #run(object: PodObject): Promise<void> {
    const { name, labels } = object.metadata
    // Bind the pod to a machine. An unbound pod would be deleted without a grace period.
    const binding = { metadata: { name }, target: { kind: 'Node', name: 'local' } }
    await this.#options.kubernetes.call('POST', `${podsPath}/${name}/binding`, binding)
    const ordinal = labels['apps.kubernetes.io/pod-index']
    await (ordinal === undefined ? this.#runJob(object) : this.#runNode(object, Number(ordinal)))
  }

  async #runNode({ metadata: { name, uid } }: PodObject, ordinal: number): Promise<void> {
    const { kubernetes, pods, onDeleted, onStopping } = this.#options
    const pod = pods[ordinal - 1] as Pod
    pod.mount()
    let wasReady: boolean | undefined
    for (let turn = 0; !this.#current.get(uid)?.metadata.deletionTimestamp; turn += 1) {
      if (this.#isStopped) return
      if (this.broken.has(ordinal)) pod.kill()
      else if (!pod.isStarted) pod.start()
      // The readiness probe starts processes. It therefore waits for the node to listen, as it
      // waits for the startup probe in Kubernetes, and is repeated less often once it passes.
      const isReady: boolean =
        (wasReady && pod.isStarted && turn % 40 !== 0) ||
        ((await pod.passes('livenessProbe')) && (await pod.passes('readinessProbe')))
      const conditions = [
        { type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime: new Date() },
      ]
      if (isReady !== wasReady) await this.#report(name, { phase: 'Running', conditions })
      wasReady = isReady
      await delay(pollMs)
    }
    await onDeleted(ordinal)
    await pod.preStop()
    await onStopping(ordinal)
    assert.equal(await pod.terminate(), 0)
    await kubernetes.call('DELETE', `${podsPath}/${name}`, { gracePeriodSeconds: 0 })
  }

  /** Runs a Job with its own variables in the first node's pod, whose mounts include the Job's. */
  async #runJob({ metadata, spec }: PodObject): Promise<void> {
    const [{ command, env }] = spec.containers
    const variables = env.map(({ name, value = '' }) => `${name}=${value}`)
    const unset = ['SCHEDCTL_ENDPOINTS', 'SCHEDCTL_AUTHORITY', 'SCHEDCTL_API_KEY_FILE']
    const words = ['env', ...unset.flatMap((name) => ['-u', name]), ...variables, ...command]
    const phase = await this.#options.pods[0]?.exec(...words).then(
      () => 'Succeeded',
      () => 'Failed',
    )
    await this.#report(metadata.name, { phase })
  }

  async #report(name: string, status: object): Promise<void> {
    await this.#options.kubernetes.call('PATCH', `${podsPath}/${name}/status`, { status })
  }
}
