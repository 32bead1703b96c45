// The network of a chaos run. Each node has its own network namespace, and is connected to a switch
// (network-switch.c) that can cut, delay or drop the traffic in each direction. A place is a port
// of the switch: clients and receivers are at place 0, and node N is at place N.
//
// The host's network is untouched, because the whole run is in its own namespace (programs.ts).

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface, type Interface } from 'node:readline'
import type { Program } from '#test-cluster/rig/servers/debian-packages'

export interface LinkSettings {
  readonly cut?: boolean
  readonly delayMs?: number
  /** The maximum random extra delay. It reorders frames that are closer together than this. */
  readonly jitterMs?: number
  /** The probabilities of loss and duplication, in parts per million. */
  readonly lossPpm?: number
  readonly doublePpm?: number
}

export interface Frames {
  readonly passed: number
  readonly lost: number
}

/** A one-way link between two places. */
export type Direction = readonly [from: number, to: number]

export interface NetworkParts {
  readonly ip: Program
  readonly switch: string
}

const frameBytes = 9_000

const addressOf = (place: number): string => `10.77.0.${place === 0 ? 100 : place}`
const macAddressOf = (place: number): string =>
  `02:00:00:00:00:${place.toString(16).padStart(2, '0')}`

export class Network {
  readonly places: number
  private readonly parts: NetworkParts
  private readonly children: ChildProcess[] = []
  private readonly namespaces: string[] = ['']
  private switch: ChildProcess | undefined
  private answers: Interface | undefined

  constructor(parts: NetworkParts, nodes: number) {
    this.parts = parts
    this.places = nodes + 1
  }

  async open(): Promise<void> {
    const device = spawn(this.parts.switch, [`${this.places}`], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.children.push(device)
    this.switch = device
    this.answers = createInterface({ input: device.stdout })
    await once(this.answers, 'line')
    await this.join(0)
    for (let place = 1; place < this.places; place += 1) {
      // This process keeps the namespace alive while its node is down, and exits when we do.
      const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], {
        stdio: ['pipe', 'pipe', 'inherit'],
      })
      this.children.push(holder)
      await once(holder.stdout, 'data')
      this.namespaces.push(`/proc/${holder.pid}/ns/net`)
      await this.ip(0, [`link set sw${place} netns ${holder.pid}`])
      await this.join(place)
    }
  }

  private async join(place: number): Promise<void> {
    const neighbours = Array.from({ length: this.places }, (_, other) => other)
      .filter((other) => other !== place)
      // Permanent neighbour entries avoid waiting for ARP after a cut.
      .map((other) => `${addressOf(other)} lladdr ${macAddressOf(other)} dev sw${place}`)
    await this.ip(place, [
      'link set lo up',
      `link set sw${place} address ${macAddressOf(place)} mtu ${frameBytes} up`,
      `addr add ${addressOf(place)}/24 dev sw${place}`,
      ...neighbours.map((neighbour) => `neigh add ${neighbour} nud permanent`),
    ])
  }

  /** Runs commands of `ip` in the namespace of a place. */
  async ip(place: number, lines: readonly string[]): Promise<void> {
    const { path, env } = this.parts.ip
    const [program, ...args] = [...this.launcherOf(place), path, '-batch', '-']
    await new Promise<void>((resolve, reject) => {
      const done = (error: Error | null): void => (error === null ? resolve() : reject(error))
      const child = execFile(program, args, { env: { ...process.env, ...env } }, done)
      child.stdin?.end(`${lines.join('\n')}\n`)
    })
  }

  addressOf(place: number): string {
    return addressOf(place)
  }

  /** Returns the command prefix that runs a program in a place's namespace. */
  launcherOf(place: number): readonly string[] {
    return place === 0 ? [] : ['nsenter', `--net=${this.namespaces[place]}`]
  }

  set([from, to]: Direction, way: LinkSettings): void {
    const { delayMs = 0, jitterMs = 0, lossPpm = 0, doublePpm = 0, cut = false } = way
    const numbers = [delayMs * 1_000, jitterMs * 1_000, lossPpm, doublePpm, cut ? 1 : 0]
    this.switch?.stdin?.write(`link ${from} ${to} ${numbers.map(Math.round).join(' ')}\n`)
  }

  /** Frames that came through and that were lost on the way, by direction. */
  async frames(): Promise<ReadonlyMap<string, Frames>> {
    const { answers } = this
    if (answers === undefined) throw new Error('the network is not open')
    const line = once(answers, 'line')
    this.switch?.stdin?.write('count\n')
    const [text] = (await line) as [string]
    const numbers = text.trim().split(' ').map(Number)
    const found = new Map<string, Frames>()
    for (let at = 0; at < numbers.length; at += 4) {
      const [from, to, passed = 0, lost = 0] = numbers.slice(at, at + 4)
      found.set(`${from} ${to}`, { passed, lost })
    }
    return found
  }

  close(): void {
    for (const child of this.children) child.kill('SIGKILL')
  }
}
