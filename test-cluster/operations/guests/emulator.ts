// One QEMU process, which lasts from a guest's power-on to its power-off.
//
// QEMU emulates the processor in software, so that it needs no KVM. That is many times slower than
// a real machine, and would trip schedd's timeouts. So the guest's clock counts instructions
// instead, one for each nanosecond (`-icount`). The guest then sees a slow but steady core, however
// busy the host is, and its clock falls behind real time whenever it works.

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Monitor } from './monitor.ts'

export interface Hardware {
  readonly hostName: string
  readonly address: string
  readonly macAddress: string
  /** The folder with the kernel and the initial RAM disk. */
  readonly baseImage: string
  readonly rootDisk: string
  readonly suppliesDisk: string
  readonly backupDisk: string | undefined
  /** The Unix socket of the network switch, which is the guest's only network. */
  readonly switchSocket: string
  /** The folder for the console's log and the monitor's socket. */
  readonly folder: string
  /** What the hardware clock shows at power-on. */
  readonly wallMs: number
}

export interface Outcome {
  readonly code: number
  readonly output: string
}

/** A guest that gives no answer for this long, in real time, is taken to hang. */
const silenceMsMax = 60 * 60_000
/** The physical address of the main counter of the HPET, a PC's timer, which ticks at 100 MHz. */
const hpetCounter = '0xfed000f0'
const hpetTicksPerMs = 100_000

export class Emulator {
  readonly #process: ChildProcessWithoutNullStreams
  readonly #agentLines: AsyncIterator<string>
  readonly #monitorSocket: string
  #monitor: Monitor | undefined
  #errors = ''
  #hotpluggedCount = 0
  /** Resolves when the process has ended. */
  readonly ended: Promise<void>

  constructor(hardware: Hardware) {
    this.#monitorSocket = join(hardware.folder, 'monitor')
    // setpriv makes QEMU end with this process, even if that is killed.
    const launcher = ['--pdeathsig', 'KILL', 'qemu-system-x86_64']
    const args = [...launcher, ...listArguments(hardware, this.#monitorSocket)]
    // Linux divides a busy machine among sessions, so each guest gets its own.
    this.#process = spawn('setpriv', args, { detached: true })
    this.#process.stderr.on('data', (chunk: Buffer) => (this.#errors += chunk.toString()))
    this.#process.stdin.on('error', (error) => (this.#errors += error.message))
    this.#agentLines = createInterface({ input: this.#process.stdout })[Symbol.asyncIterator]()
    this.ended = new Promise((resolve) => this.#process.once('close', () => resolve()))
  }

  /** Waits until guest-files/agent.sh runs. */
  async waitForBoot(): Promise<void> {
    await this.#readAgent()
    this.#monitor = await Monitor.connect(this.#monitorSocket)
  }

  async runScript(script: string): Promise<Outcome> {
    this.#process.stdin.write(`${Buffer.from(script).toString('base64')}\n`)
    const [code, output = ''] = (await this.#readAgent()).split(' ')
    return { code: Number(code), output: Buffer.from(output, 'base64').toString() }
  }

  /** Reads the time since the kernel started, without any help from the guest. */
  async readUptimeMs(): Promise<number> {
    const read = { 'command-line': `xp /1gx ${hpetCounter}` }
    const answer = String(await this.#execute('human-monitor-command', read))
    return Number(answer.split(':')[1]) / hpetTicksPerMs
  }

  /** Freezes or thaws the guest's processor together with its clock. */
  async setFrozen(isFrozen: boolean): Promise<void> {
    await this.#execute(isFrozen ? 'stop' : 'cont')
  }

  /** Plugs a disk into the running guest, where it appears as /dev/disk/by-id/virtio-SERIAL. */
  async plugDisk(filename: string, serial: string): Promise<void> {
    const drive = `plugged${(this.#hotpluggedCount += 1)}`
    const file = { driver: 'file', filename, cache: { 'no-flush': true } }
    await this.#execute('blockdev-add', { 'node-name': drive, driver: 'raw', file })
    await this.#execute('device_add', { driver: 'virtio-blk-pci', drive, serial })
  }

  /** The guest loses whatever it has not sent to its disks. A disk itself loses nothing. */
  async cutPower(): Promise<void> {
    this.#process.kill('SIGKILL')
    await this.ended
  }

  #execute(command: string, args?: object): Promise<unknown> {
    return this.#monitor?.execute(command, args) ?? Promise.reject(new Error('QEMU is booting'))
  }

  async #readAgent(): Promise<string> {
    const watchdog = setTimeout(() => {
      this.#errors += `the guest was silent for ${silenceMsMax / 60_000} minutes`
      this.#process.kill('SIGKILL')
    }, silenceMsMax)
    const line = await this.#agentLines.next()
    clearTimeout(watchdog)
    if (line.done !== true) return line.value
    await this.ended
    throw new Error(`QEMU has ended: ${this.#errors}`)
  }
}

function listArguments(hardware: Hardware, monitorSocket: string): string[] {
  const { hostName, address, baseImage, backupDisk } = hardware
  const kernelOptions = [
    'root=/dev/vda rw console=ttyS0 quiet net.ifnames=0',
    `systemd.hostname=${hostName} ip=${address}:::255.255.0.0::eth0:off`,
    // Without these two, QEMU would translate the same code again for every process.
    'mitigations=off norandmaps',
  ]
  // Only QEMU is ever killed, so the host need not flush its own cache.
  const drive = (options: string): string[] => ['-drive', `if=virtio,cache=unsafe,${options}`]
  return [
    ['-accel', 'tcg', '-icount', 'shift=0', '-cpu', 'Nehalem', '-m', '2048'],
    ['-rtc', `clock=vm,base=${new Date(hardware.wallMs).toISOString().slice(0, 19)}`],
    ['-nodefaults', '-no-reboot', '-display', 'none', '-device', 'virtio-rng-pci'],
    ['-kernel', join(baseImage, 'kernel'), '-initrd', join(baseImage, 'initrd')],
    ['-append', kernelOptions.join(' ')],
    drive(`format=qcow2,file=${hardware.rootDisk}`),
    drive(`format=raw,readonly=on,file=${hardware.suppliesDisk}`),
    backupDisk === undefined ? [] : drive(`format=raw,file=${backupDisk}`),
    ['-netdev', `stream,id=lan,server=off,addr.type=unix,addr.path=${hardware.switchSocket}`],
    ['-device', `virtio-net-pci,netdev=lan,mac=${hardware.macAddress},romfile=`],
    ['-chardev', `file,id=console,append=on,path=${join(hardware.folder, 'console.log')}`],
    ['-serial', 'chardev:console', '-qmp', `unix:${monitorSocket},server=on,wait=off`],
    ['-chardev', 'stdio,id=agent,signal=off', '-device', 'virtio-serial-pci'],
    ['-device', 'virtserialport,chardev=agent,name=agent'],
  ].flat()
}
