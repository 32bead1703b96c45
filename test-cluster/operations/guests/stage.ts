// What one scene plays on: its guests, their network and clock, and the snapshots of disks that
// earlier scenes have left. A scene never changes a snapshot, because its guests get copies.

import fs from 'node:fs'
import { join } from 'node:path'
import { Lockstep } from './lockstep.ts'
import { Guest, type HostName } from './guest.ts'
import { runOnHost } from './host-tools.ts'
import { NetworkSwitch } from './network-switch.ts'

export interface Scene {
  readonly name: string
  /** What the scene shows, as a sentence without its full stop. */
  readonly claim: string
  /** The scenes whose snapshots this one starts from. */
  readonly needs: readonly Scene[]
  play(stage: Stage): Promise<void>
}

export interface Workplace {
  readonly baseImage: string
  readonly suppliesDisk: string
  /** Has a folder for each scene that has left a snapshot. */
  readonly snapshots: string
  /** Has a folder for each scene, with its transcript and its guests' logs. */
  readonly out: string
}

const disks = ['root.qcow2', 'backups.img']

export class Stage {
  readonly folder: string
  readonly clock = new Lockstep()
  /** Measurements for the run's summary. */
  readonly remarks: string[] = []
  readonly #scene: Scene
  readonly #workplace: Workplace
  readonly #switch = new NetworkSwitch()
  readonly #guests: Guest[] = []

  constructor(scene: Scene, workplace: Workplace) {
    this.#scene = scene
    this.#workplace = workplace
    this.folder = join(workplace.out, scene.name)
  }

  /** Plays the scene. If it fails, the journals of its guests are saved. */
  async play(): Promise<void> {
    for (const folder of [this.folder, this.#snapshotOf(this.#scene)]) {
      fs.rmSync(folder, { recursive: true, force: true })
    }
    fs.mkdirSync(this.folder, { recursive: true })
    try {
      await this.#switch.listen(join(this.folder, 'switch'))
      await this.#scene.play(this)
    } catch (error) {
      await Promise.allSettled(this.#guests.filter(({ isOn }) => isOn).map(saveJournal))
      throw error
    } finally {
      for (const guest of this.#guests.filter(({ isOn }) => isOn)) await guest.cutPower()
      await this.clock.stop()
      this.#switch.close()
    }
    for (const disk of fs.globSync(join(this.folder, '**/*.{qcow2,img}'))) fs.rmSync(disk)
  }

  /** Returns a guest that is off. It has the disks that `from` has left, or else plain Debian. */
  async createGuest(hostName: HostName, from?: Scene): Promise<Guest> {
    const { baseImage, suppliesDisk } = this.#workplace
    const folder = join(this.folder, `${this.#guests.length + 1}-${hostName}`)
    const guest = new Guest(hostName, folder, {
      baseImage,
      suppliesDisk,
      switchSocket: join(this.folder, 'switch'),
      clock: this.clock,
      record: (text) => fs.appendFileSync(join(this.folder, 'transcript.log'), text),
    })
    this.#guests.push(guest)
    fs.mkdirSync(folder)
    if (from === undefined) {
      const overlay = ['-f', 'qcow2', '-F', 'raw', '-b', join(baseImage, 'root.img')]
      await runOnHost('qemu-img', ['create', ...overlay, join(folder, 'root.qcow2')])
      await createBackupDisk(join(folder, 'backups.img'))
    } else {
      await runOnHost('cp', [...disks, folder], this.#snapshotOf(from))
    }
    return guest
  }

  async bootGuest(hostName: HostName, from?: Scene): Promise<Guest> {
    const guest = await this.createGuest(hostName, from)
    await guest.boot()
    return guest
  }

  /** Shuts the guest down, and keeps its disks for the scenes that need this one. */
  async leaveSnapshot(guest: Guest): Promise<void> {
    await guest.shutDown()
    const partial = join(this.folder, 'snapshot')
    fs.mkdirSync(partial)
    for (const disk of disks) fs.renameSync(join(guest.folder, disk), join(partial, disk))
    fs.renameSync(partial, this.#snapshotOf(this.#scene))
  }

  #snapshotOf({ name }: Scene): string {
    return join(this.#workplace.snapshots, name)
  }
}

/** The guests' /etc/fstab finds the disk by its label. */
export async function createBackupDisk(file: string, label = 'backups'): Promise<void> {
  await runOnHost('mke2fs', ['-q', '-t', 'ext4', '-L', label, file, '4G'])
}

async function saveJournal(guest: Guest): Promise<void> {
  const journal = await guest.readJournal()
  fs.writeFileSync(join(guest.folder, 'journal.log'), journal)
}
