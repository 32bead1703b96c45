// Plays one machine of system-names.cluster.ts in namespaces of its own. It resolves each name with
// our resolver and with `getent ahosts`, and prints both results as JSON.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { systemClock, waitAtMost } from '#base/clock'
import { createMachineResolver } from '#engine/delivery/names/resolver'
import { type NameReply, NameServer } from '#test-cluster/rig/servers/name-server'

export interface NameMachine {
  /** The contents of files in /etc. */
  readonly files: Readonly<Record<string, string>>
  /** The name servers at 127.0.0.1, 127.0.0.2 and so on. */
  readonly servers: readonly ('WORKS' | 'CLOSED' | 'SILENCE' | 'REFUSED' | 'SERVFAIL')[]
  readonly tcp: 'WORKS' | 'CLOSED' | 'SILENCE'
  readonly zone: Readonly<Record<string, readonly [ipv4: NameReply, ipv6: NameReply]>>
  readonly names: readonly string[]
}

export interface Comparison {
  readonly name: string
  readonly ours: readonly string[]
  readonly system: readonly string[]
}

assert.equal(process.pid, 1, 'only a process with its own namespaces may change the mounts')
const [ip = '', folder = '', json = ''] = process.argv.slice(2)
const machine = JSON.parse(json) as NameMachine
execFileSync(ip, ['link', 'set', 'lo', 'up'])
for (const [name, text] of Object.entries(machine.files)) {
  writeFileSync(join(folder, name), `${text}\n`)
  execFileSync('mount', ['--bind', join(folder, name), join('/etc', name)])
}
for (const [at, state] of machine.servers.entries()) {
  if (state === 'CLOSED') continue
  const server = new NameServer((name, family) =>
    state === 'WORKS' ? (machine.zone[name]?.[family === 4 ? 0 : 1] ?? 'NXDOMAIN') : state,
  )
  await server.listen(`127.0.0.${at + 1}`)
  if (machine.tcp !== 'CLOSED') await server.listenOnTcp({ isSilent: machine.tcp === 'SILENCE' })
}

const toSortedSet = (addresses: readonly string[]): string[] => [...new Set(addresses)].sort()

/**
 * Starting processes blocks this thread, and with it the name servers, so each waits for `ask`.
 * That returns undefined if the system takes so long that a connection would have timed out.
 */
function prepareGetent(name: string) {
  const child = spawn('sh', ['-c', 'read go; exec getent ahosts "$0"', name])
  const ask = async (): Promise<string[] | undefined> => {
    child.stdin.end('\n')
    const output = await waitAtMost(systemClock, 9_000, readText(child.stdout))
    return output === undefined ? undefined : toSortedSet(output.match(/^\S+/gm) ?? [])
  }
  return { name, ask }
}

/** Each name has a resolver of its own, so that the dead ones do not use up the fallbacks. */
function askOurs(name: string): Promise<string[]> {
  return new Promise((done) => {
    createMachineResolver(4)(name, (_, all) => done(toSortedSet(all.map((one) => one.address))))
  })
}

async function compare({ name, ask }: ReturnType<typeof prepareGetent>): Promise<Comparison[]> {
  const ours = askOurs(name)
  const system = await ask()
  return system === undefined ? [] : [{ name, ours: await ours, system }]
}

const prepared = machine.names.map(prepareGetent)
console.log(JSON.stringify((await Promise.all(prepared.map(compare))).flat()))
