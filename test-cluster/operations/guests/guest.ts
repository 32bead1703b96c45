// A virtual Debian machine, as a scene sees it. It keeps its disks from one boot to the next, and
// writes everything that is done to it into the scene's transcript.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { defined } from '#base/assert'
import type { Lockstep } from './lockstep.ts'
import { Emulator, type Hardware, type Outcome } from './emulator.ts'

/** The addresses are those of the manual's examples. */
const addresses = { one: '10.0.0.1', two: '10.0.1.1', three: '10.0.2.1' } as const
export type HostName = keyof typeof addresses

export interface Surroundings
  extends Pick<Hardware, 'baseImage' | 'suppliesDisk' | 'switchSocket'> {
  readonly clock: Lockstep
  readonly record: (text: string) => void
}

export class Guest {
  readonly hostName: HostName
  readonly address: string
  /** The folder with the guest's disks. */
  readonly folder: string
  /** The disk that the next boot mounts at /mnt/backups, if any. */
  backupDisk: string | undefined
  readonly #surroundings: Surroundings
  #emulator: Emulator | undefined

  constructor(hostName: HostName, folder: string, surroundings: Surroundings) {
    this.hostName = hostName
    this.address = addresses[hostName]
    this.folder = folder
    this.backupDisk = join(folder, 'backups.img')
    this.#surroundings = surroundings
  }

  get isOn(): boolean {
    return this.#emulator !== undefined
  }

  get #running(): Emulator {
    return defined(this.#emulator, `the guest ${this.hostName} is on`)
  }

  async boot(): Promise<void> {
    const { clock, baseImage, suppliesDisk, switchSocket } = this.#surroundings
    const { hostName, address, folder, backupDisk } = this
    const wallMs = await clock.nowMs()
    this.#record('power on')
    const emulator = new Emulator({
      hostName,
      address,
      macAddress: `52:54:00:00:00:0${Object.keys(addresses).indexOf(hostName) + 1}`,
      baseImage,
      rootDisk: join(folder, 'root.qcow2'),
      suppliesDisk,
      backupDisk,
      switchSocket,
      folder,
      wallMs,
    })
    this.#emulator = emulator
    await emulator.waitForBoot()
    // The hardware clock has only whole seconds, so we set the exact time, as NTP would.
    const bootMs = Math.round(await clock.add(emulator, wallMs))
    await this.run(`read up _ < /proc/uptime; ms=$((${bootMs} + \${up/./}0))
      date -s "@\${ms::-3}.\${ms: -3}"`)
  }

  async shutDown(): Promise<void> {
    // The delay lets the agent answer before it is stopped.
    await this.run('systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl poweroff')
    await this.#running.ended
    await this.cutPower()
  }

  async cutPower(): Promise<void> {
    const emulator = this.#running
    this.#surroundings.clock.remove(emulator)
    await emulator.cutPower()
    this.#emulator = undefined
    this.#record('power off')
  }

  /** Returns the path of the new disk in the guest. */
  async plugDisk(file: string, serial: string): Promise<string> {
    const device = `/dev/disk/by-id/virtio-${serial}`
    await this.#running.plugDisk(file, serial)
    await this.run(`udevadm wait --timeout 60 ${device}`)
    return device
  }

  /** Runs a Bash script as root, in /root. The script ends at the first command that fails. */
  async tryRun(script: string): Promise<Outcome> {
    this.#record(`# ${script}`)
    const outcome = await this.#running.runScript(script)
    const ending = outcome.code === 0 ? '' : `(exit code ${outcome.code})\n`
    this.#surroundings.record(outcome.output.replace(/(?<=[^\n])$/, '\n') + ending)
    return outcome
  }

  /** Like `tryRun`, but the script must succeed. Returns its output. */
  async run(script: string): Promise<string> {
    const { code, output } = await this.tryRun(script)
    assert.ok(code === 0, `${this.hostName}: exit code ${code} from: ${script}\n${output}`)
    return output.trim()
  }

  async writeFile(path: string, text: string): Promise<void> {
    await this.run(`cat > ${path} <<'END-OF-FILE'\n${text}\nEND-OF-FILE`)
  }

  /** Returns the journal of all boots, without copying it into the transcript. */
  async readJournal(): Promise<string> {
    return (await this.#running.runScript('journalctl --no-pager -n 3000')).output
  }

  /** Repeats `check` until it no longer throws, for at most that many of the guest's seconds. */
  async eventually<T>(seconds: number, check: () => Promise<T>): Promise<T> {
    const untilMs = (await this.#running.readUptimeMs()) + seconds * 1_000
    for (;;) {
      try {
        return await check()
      } catch (error) {
        if ((await this.#running.readUptimeMs()) > untilMs) throw error
      }
      await this.#running.runScript('sleep 2')
    }
  }

  #record(text: string): void {
    this.#surroundings.record(
      `[${new Date().toISOString().slice(11, 19)} ${this.hostName}] ${text}\n`,
    )
  }
}
