// Runs peers.py to expand recurrence rules with python-dateutil and libical. It uses the installed
// libraries, or else Debian's packages.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { debianPackages, type Program } from '#test-cluster/rig/servers/debian-packages'
import { findInstalled } from '#test-cluster/rig/servers/installed'

const program = join(import.meta.dirname, 'peers.py')

export interface RuleCase {
  readonly rule: string
  readonly zone: string
  /** Wall times, without a zone. */
  readonly start: string
  readonly until: string
  readonly count: number
}

/** Seconds since 1970, or null if the library cannot handle the case or has other zone data. */
export interface PeerTimes {
  readonly dateutil: readonly number[] | null
  readonly libical: readonly number[] | null
}

/** Samples the zone's UTC offset, in seconds, every three days from 2025 to 2060. */
function sampleOffsets(zone: string): [number, number][] {
  const format = new Intl.DateTimeFormat('en-GB', { timeZone: zone, timeZoneName: 'longOffset' })
  const offsets: [number, number][] = []
  for (let ms = Date.UTC(2025, 0, 1); ms < Date.UTC(2060, 0, 1); ms += 3 * 86_400_000) {
    const match = /GMT(?:([+-])(\d\d):(\d\d))?$/.exec(format.format(ms))
    const seconds = Number(match?.[2] ?? 0) * 3_600 + Number(match?.[3] ?? 0) * 60
    offsets.push([ms / 1000, match?.[1] === '-' ? -seconds : seconds])
  }
  return offsets
}

/** Rejects with `MissingTool` if the libraries are not available. */
export async function askPython(cases: readonly RuleCase[]): Promise<PeerTimes[]> {
  const { path: python, env } = await findPython()
  const child = spawn(python, ['-B', program], {
    env: { ...process.env, ...env },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = once(child, 'exit')
  const answer = text(child.stdout)
  const zones = [...new Set(cases.map(({ zone }) => zone))]
  const offsets = Object.fromEntries(zones.map((zone) => [zone, sampleOffsets(zone)]))
  child.stdin.end(JSON.stringify({ cases, offsets }))
  const [code] = (await ended) as [number | null]
  if (code !== 0) throw new Error(`${program} ended with ${code}`)
  return JSON.parse(await answer) as PeerTimes[]
}

async function findPython(): Promise<Program> {
  // peers.py is written for version 3 of libical's binary interface.
  const probe = 'import ctypes, dateutil; ctypes.CDLL("libical.so.3"); print(dateutil.__version__)'
  const own = findInstalled('python3', { versionMin: '2.8', versionArgs: ['-c', probe] })
  if (own !== undefined) return { path: own, env: {} }
  const { root, env } = await debianPackages(['python3-dateutil', 'python3', 'libical3'])
  const PYTHONPATH = join(root, 'usr/lib/python3/dist-packages')
  return { path: join(root, 'usr/bin/python3'), env: { ...env, PYTHONPATH } }
}
