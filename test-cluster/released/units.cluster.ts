// Runs the Debian package's scripts on the units that a release has enabled, in a scratch root.
// A failure means that systemd treats an upgraded machine differently from a new one.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { installed } from '../rig/servers/installed.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { findRelease, lastRelease, unpackReleased } from './released-program.ts'

const checkout = join(import.meta.dirname, '../..')

/** No systemd runs in this root, so only the verbs that work on links reach the real systemctl. */
function createRoot(t: TestContext, systemctl: string) {
  const root = temporaryDirectory(t)
  const units = 'usr/lib/systemd/system'
  for (const folder of [units, 'bin', 'run/systemd/system', 'var/lib/schedd'])
    mkdirSync(join(root, folder), { recursive: true })
  const offline = `case "$*" in *enable*) exec ${systemctl} --root ${root} "$@" ;; esac`
  const programs = { systemctl: offline, getent: '', 'deb-systemd-invoke': `echo "$@"` }
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  return {
    unpack(program: string): void {
      for (const name of globSync('*.{service,target}', { cwd: join(program, 'deploy') }))
        copyFileSync(join(program, 'deploy', name), join(root, units, name))
      copyFileSync(join(root, units, 'schedd.service'), join(root, units, 'schedd@.service'))
    },
    change(verb: 'enable' | 'mask', names: readonly string[]): void {
      for (const name of names) execFileSync(systemctl, ['--quiet', '--root', root, verb, name])
    },
    root,
    runScript(name: string, ...args: string[]): string {
      const script = readFileSync(join(checkout, 'deploy/debian', name), 'utf8')
      const input = script.replaceAll(/ (?=\/(run|var|etc|usr)\/)/g, ` ${root}`)
      const env = { PATH: `${root}/bin:${process.env['PATH']}` }
      return execFileSync('sh', ['-s', ...args], { input, env, encoding: 'utf8' })
    },
    listLinks: (): string[] => globSync('etc/systemd/system/*/*', { cwd: root }).sort(),
  }
}

// The package of any release can be upgraded directly, and the first one had no schedd.target.
for (const release of [findRelease('0.1.0'), lastRelease]) {
  test(`the units of ${release.version} end up like those of a new machine`, async (t) => {
    const found = await orSkip(t, Promise.all([installed('systemctl'), unpackReleased(release)]))
    if (found === undefined) return
    const [systemctl, program] = found
    const upgrade = (enabled: readonly string[], masked: readonly string[] = []): string[] => {
      const root = createRoot(t, systemctl)
      root.unpack(program)
      root.change('enable', enabled)
      root.change('mask', masked)
      root.unpack(checkout)
      root.runScript('postinst', 'configure', release.version)
      return root.listLinks()
    }
    for (const nodes of [['schedd', 'schedd@2'], ['schedd@3']]) {
      const fresh = createRoot(t, systemctl)
      fresh.unpack(checkout)
      fresh.change('enable', [...nodes, 'schedd.target'])
      assert.deepEqual(upgrade(nodes), fresh.listLinks())
    }
    assert.deepEqual(upgrade([]), [])
    assert.match(upgrade(['schedd', 'schedd@2'], ['schedd']).join(), /schedd.target.wants.schedd@2/)
  })
}

test('a purge stops every unit, and removes only the drop-ins that init has written', async (t) => {
  const systemctl = await orSkip(t, installed('systemctl'))
  if (systemctl === undefined) return
  const machine = createRoot(t, systemctl)
  for (const unit of ['schedd', 'schedd@2']) {
    const folder = join(machine.root, `etc/systemd/system/${unit}.service.d`)
    mkdirSync(folder, { recursive: true })
    for (const name of ['backup-location', unit === 'schedd' ? 'override' : 'data-directory'])
      writeFileSync(join(folder, `${name}.conf`), '')
  }
  const stopped = machine.runScript('prerm', 'remove')
  assert.equal(stopped, 'stop schedd.service schedd.target system-schedd.slice\n')
  machine.runScript('postrm', 'remove')
  assert.equal(machine.listLinks().length, 4)
  machine.runScript('postrm', 'purge')
  assert.deepEqual(machine.listLinks(), ['etc/systemd/system/schedd.service.d/override.conf'])
})
