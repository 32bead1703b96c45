// Runs the Debian package's scripts on the units that a release has enabled, in a scratch root.
// A failure means that systemd treats an upgraded machine differently from a new one, or that an
// upgrade stops a node that it cannot start again.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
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
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text, { mode: 0o755 })
  }
  for (const [name, text] of Object.entries(programs)) write(`bin/${name}`, `#!/bin/sh\n${text}\n`)
  return {
    write,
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
      const ran = spawnSync('sh', ['-s', ...args], { input, env, encoding: 'utf8' })
      assert.equal(ran.status, 0, ran.stderr)
      return ran.stderr + ran.stdout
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

test('an upgrade restarts only the nodes whose configuration it accepts', (t) => {
  const machine = createRoot(t, 'false')
  const { root, write } = machine
  // This answers as systemd does for two running nodes.
  const systemctl = `#!/bin/sh
    argv="argv[]=/usr/bin/schedd --config ${root}/$5.json"
    case "$1 $4" in
    'list-units schedd@*.service') echo 'schedd@2.service loaded active running schedd 2' ;;
    'show ExecStart') echo "{ path=/usr/bin/schedd ; $argv ; ignore_errors=no ; pid=7 }" ;;
    'show Environment') echo 'NODE_DISABLE_COMPILE_CACHE=1 SCHEDD_DATA_DIRECTORY=${root}/data' ;;
    'show EnvironmentFiles') echo '${root}/environment (ignore_errors=yes)' ;;
    esac`
  write('bin/systemctl', systemctl)
  write('bin/runuser', '#!/bin/sh\nuntil [ "$1" = -- ]; do shift; done; shift; exec "$@"')
  write('usr/bin/schedd', `#!/bin/sh\nexec ${checkout}/bin/schedd "$@"`)
  write('environment', '# The files have no section "node".\nSCHEDD_NODE_ID="1"')
  const nodes = [{ id: 1, client: 'a.test:1', peer: 'a.test:2', admin: 'a.test:3' }]
  const cluster = { name: 'a', nodes }
  write('schedd.service.json', JSON.stringify({ cluster }))
  write('schedd@2.service.json', JSON.stringify({ cluster, insecure: true }))
  const said = machine.runScript('postinst', 'configure', lastRelease.version)
  assert.match(said, /^schedd: schedd.service was NOT restarted.*\n.*"insecure: true"/)
  assert.match(said, /systemctl restart schedd.service\ntry-restart schedd@2.service\n$/)
})

test("an upgrade checks with a unit's groups, and takes no other -c for the file", (t) => {
  const machine = createRoot(t, 'false')
  const { write } = machine
  const systemctl = `#!/bin/sh
    case "$1 $4" in
    'show ExecStart') printf '{ path=/bin/program ; argv[]=%s ; pid=7 }' "$(cat "$0.argv")" ;;
    'show User') echo schedd ;;
    'show SupplementaryGroups') echo ssl-cert 44 ;;
    esac`
  write('bin/systemctl', systemctl)
  write('bin/id', '#!/bin/sh\ncase $1 in -g) echo 9 ;; -G) echo 9 4 ;; esac')
  write('bin/getent', '#!/bin/sh\necho "name-of-$2:x:1:"')
  // Every check is refused, with the command as the reason.
  write('bin/runuser', '#!/bin/sh\necho "$@" >&2; exit 78')
  const upgrade = (argv: string): string => {
    write('bin/systemctl.argv', argv)
    return machine.runScript('postinst', 'configure', lastRelease.version)
  }
  const said = upgrade('/usr/bin/taskset -c 0-3 /usr/bin/schedd -c /a.yaml')
  const groups = '-g name-of-9 -G name-of-9 -G name-of-4 -G name-of-ssl-cert -G name-of-44'
  assert.match(said, new RegExp(`^-u schedd ${groups} -- .* --config /a.yaml$`, 'm'))
  for (const argv of ['/bin/sh -c /opt/schedd/start', '/bin/sh -c /usr/bin/schedd -c $FILE'])
    assert.equal(upgrade(argv), 'try-restart schedd.service\n')
})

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
