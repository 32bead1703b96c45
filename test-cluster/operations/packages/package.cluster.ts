// Tests the Debian package, the tarball and the container image. A failure means that schedd can
// not be installed on a machine without npm, or what is installed lacks something that only the
// repository has.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { parse } from 'yaml'
import { parseConfig } from '#engine/kernel/config'
import { version } from '#engine/kernel/version'
import { freePorts } from '#engine/kernel/free-ports'
import { claimPorts } from '#test-cluster/interfaces/cli/dev-ports'
import { clusterFor, within } from '#test-cluster/rig/cluster-fixture'
import { installed } from '#test-cluster/rig/servers/installed'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { pythonFor } from '#test-cluster/rig/servers/python'
import { allPackages, findPackagingTools, withBuild } from './built.ts'

const run = promisify(execFile)
const isRoot = process.getuid?.() === 0

interface Machine {
  /** The folder with all packages. */
  readonly packages: string
  /** The folder into which the Debian package is unpacked, in place of `/`. */
  readonly root: string
  /** The folder with the unpacked tarball. */
  readonly tarball: string
  /** The image, unpacked for a container runtime. */
  readonly bundle: string
  /** The complete environment. Its PATH has neither Node nor npm. */
  readonly env: { readonly PATH: string }
}

async function install(t: TestContext): Promise<Machine> {
  const directory = fs.mkdtempSync(join(tmpdir(), 'schedd-package-'))
  t.after(() => fs.rmSync(directory, { recursive: true }))
  const [machine, tarball, tools, layout] = ['machine', 'tarball', 'tools', 'oci'].map((name) => {
    fs.mkdirSync(join(directory, name))
    return join(directory, name)
  }) as [string, string, string, string]
  for (const tool of ['dirname', 'readlink']) fs.symlinkSync(`/usr/bin/${tool}`, join(tools, tool))
  const env = { ...process.env, PATH: await findPackagingTools() }
  const packages = await allPackages()
  const [deb = '', archive = '', oci = ''] = ['deb', 'tar.gz', 'oci.tar'].flatMap((end) =>
    fs.globSync(join(packages, `*{x64,amd64}.${end}`)),
  )
  await run('dpkg-deb', ['-x', deb, machine])
  await run('tar', ['-xzf', archive, '--strip-components=1', '-C', tarball])
  await run('tar', ['-xf', oci, '-C', layout])
  const bundle = join(directory, 'bundle')
  const unpack = ['unpack', ...(isRoot ? [] : ['--rootless']), '--image', `${layout}:${version}`]
  await run('umoci', [...unpack, bundle], { env })
  return { packages, root: machine, tarball, bundle, env: { PATH: tools } }
}

/** Starts the packaged node. Once it is ready, resolves with a function that stops it. */
async function startNode(
  t: TestContext,
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<() => Promise<void>> {
  const child = spawn(program, args, { cwd: tmpdir(), env })
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
  t.after(() => child.kill('SIGKILL') && ended)
  let output = ''
  const ready = new Promise<void>((resolve, reject) => {
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        output += `${line}\n`
        if (line.includes('"event":"ready"')) resolve()
      })
    }
    void ended.then((code) => reject(new Error(`the node ended with ${code}:\n${output}`)))
  })
  await within(60_000, 'the start of the node', ready)
  return async () => {
    child.kill('SIGTERM')
    assert.equal(await within(60_000, 'the end of the node', ended), 0)
  }
}

/** Checks that the package has its manuals, system files and broker drivers, and no test code. */
async function holdsAll(machine: Machine): Promise<void> {
  const home = join(machine.root, 'usr/lib/schedd')
  const share = ['man/man1/schedctl.1.gz', 'man/man8/schedd.8.gz', 'doc/schedd/copyright']
  share.push('bash-completion/completions/schedctl', 'doc/schedd/docs/operate/install.md')
  share.push('../lib/schedd/deploy/monitoring/alerts.yaml')
  for (const file of share) {
    assert.ok(fs.readFileSync(join(machine.root, 'usr/share', file)).length > 100, file)
  }
  const drivers = ['ioredis', 'rabbitmq-client', '@platformatic/kafka', '@nats-io/jetstream']
  drivers.push('@nats-io/transport-node', '@aws-sdk/client-sqs')
  // Many dependencies are loaded on demand, so starting a node does not prove that they are
  // present.
  const loaded = dependenciesOf(home)
    .filter((name) => name !== 'uplot')
    // This package's root only throws, and asks for a submodule.
    .map((name) => (name === '@exodus/bytes' ? `${name}/encoding-lite.js` : name))
  // The X.509 library needs this polyfill before it.
  const names = ['reflect-metadata', ...drivers, ...loaded]
  const script = names.map((name) => `await import('${name}')`).join('\n')
  const node = join(home, 'node/bin/node')
  await run(node, ['--input-type=module', '-e', script], { cwd: home })
  assert.deepEqual(fs.globSync('node_modules/{typescript,fast-check,*/test}', { cwd: home }), [])
  assert.deepEqual(fs.globSync('{test-cluster,bench,scripts}', { cwd: home }), [])
}

/** Checks that the bill of materials names the Node that runs. */
async function assertNodeIsListed({ packages, tarball }: Machine): Promise<void> {
  const bill = fs.readFileSync(join(packages, `schedd-${version}-linux-x64.cdx.json`), 'utf8')
  const { stdout } = await run(join(tarball, 'node/bin/node'), ['-p', 'process.versions.node'])
  assert.match(bill, new RegExp(`pkg:(conda/nodejs|generic/node)@${stdout.trim()}\\?`))
  assert.ok(bill.includes(`"cpe:2.3:a:nodejs:node.js:${stdout.trim()}:`))
  assert.match(bill, /"urn:uuid:[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}"/)
  assert.match(bill, /pkg:generic\/leveldb@\d+\.\d+"/)
  assert.match(bill, /pkg:deb\/\w+\/libatomic1@/)
  assert.match(bill, /pkg:npm\/%40grpc\/grpc-js@/)
  for (const library of fs.globSync(join(tarball, 'node/lib/libcrypto*'))) {
    assert.ok(fs.readFileSync(library).includes('/usr/lib/schedd/node/ssl'), 'a foreign prefix')
  }
}

function dependenciesOf(folder: string): string[] {
  const manifest = fs.readFileSync(join(folder, 'package.json'), 'utf8')
  return Object.keys((JSON.parse(manifest) as { readonly dependencies: object }).dependencies)
}

/** Runs the container image in a chroot, with its own user, command and environment. */
async function imageRuns(t: TestContext, { bundle }: Machine): Promise<void> {
  if (!isRoot) return t.skip('needs root: only it can change the root directory')
  const { process: container } = JSON.parse(
    fs.readFileSync(join(bundle, 'config.json'), 'utf8'),
  ) as {
    readonly process: { user: { uid: number; gid: number }; args: string[]; env: string[] }
  }
  const { uid, gid } = container.user
  assert.notEqual(uid, 0)
  const rootfs = join(bundle, 'rootfs')
  const inside = ['env', '-i', ...container.env, '/usr/sbin/chroot', `--userspec=${uid}:${gid}`]
  const [client = '', peer, admin] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const config = {
    node: { id: 1, dataDirectory: '/var/lib/schedd' },
    cluster: { name: 'image', nodes: [{ id: 1, client, peer, admin }] },
  }
  // Create the files that a container runtime would mount.
  const mounts = { 'etc/schedd/schedd.yaml': JSON.stringify(config), 'dev/null': '' }
  for (const [file, content] of Object.entries(mounts)) {
    fs.writeFileSync(join(rootfs, file), content)
    fs.chmodSync(join(rootfs, file), 0o666)
  }
  // A runtime also mounts /proc, through which conda-forge's Node finds its libraries.
  fs.mkdirSync(join(rootfs, 'proc/self'))
  fs.symlinkSync('/usr/lib/schedd/node/bin/node', join(rootfs, 'proc/self/exe'))
  // Running schedctl as the service user must leave the data directory empty, because a restore
  // requires that.
  const asUser = ['env', '-u', 'NODE_DISABLE_COMPILE_CACHE', 'schedctl', '--version']
  await run('env', [...inside, rootfs, ...asUser])
  assert.deepEqual(fs.readdirSync(join(rootfs, 'var/lib/schedd')), [])
  const stop = await startNode(t, [...inside, rootfs, ...container.args], process.env)
  const script = `
    schedctl -e ${client} task create --id mine --url https://example.com/ --in 1h
    schedctl certificate authority --cluster image --directory /tmp/certificates
    timeout 30 schedctl -e ${client} task get mine`
  const { stdout } = await run('env', [...inside, rootfs, 'sh', '-ec', script])
  assert.match(stdout, /PENDING/)
  await stop()
  await t.test("Node's own build runs in it, also without the system's libatomic", (t) =>
    ownBuildRuns(t, rootfs, [...inside, rootfs], container.args),
  )
}

/**
 * Unlike conda-forge's Node, the one in a release needs libatomic. The Node that runs this test
 * stands in for it. Without its libatomic, the image stands for a minimal system with the tarball.
 */
async function ownBuildRuns(
  t: TestContext,
  rootfs: string,
  inside: readonly string[],
  serve: readonly string[],
): Promise<void> {
  if (process.config.variables.node_shared_openssl) return t.skip("needs Node's own build")
  const node = '/usr/lib/schedd/node/bin/node'
  fs.copyFileSync(process.execPath, join(rootfs, node))
  await run('env', [...inside, node, '--version'])
  for (const file of fs.globSync(join(rootfs, 'usr/lib/*-linux-gnu/libatomic*'))) fs.rmSync(file)
  await assert.rejects(run('env', [...inside, node, '--version']), /libatomic/)
  const stop = await startNode(t, [...inside, ...serve], process.env)
  await stop()
}

/** Starts a program that ends with the test, and returns its first line that matches. */
async function lineOf(t: TestContext, command: readonly string[], machine: Machine, line: RegExp) {
  const [program = '', ...args] = command
  const { root: cwd, env } = machine
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = new Promise((resolve) => child.once('close', resolve))
  t.after(() => child.kill('SIGTERM') && ended)
  for await (const said of createInterface(child.stdout)) if (line.test(said)) return said
  throw new Error(`${program} ended with ${String(await ended)}`)
}

async function testClockMoves(t: TestContext, bin: string, machine: Machine): Promise<string> {
  const command = [join(bin, 'schedd-testing'), '--start-time', '2030-01-01T00:00:00Z']
  const { url } = JSON.parse(await lineOf(t, command, machine, /url/)) as { readonly url: string }
  const headers = { 'content-type': 'application/json' }
  const init = { method: 'POST', headers, body: '{"duration":"30d"}' }
  const answer = await fetch(`${url}/v1/testing/clock:advance`, init)
  assert.match(await answer.text(), /2030-01-31/)
  return url
}

async function pipInstalls(t: TestContext, machine: Machine): Promise<void> {
  const python = await pythonFor(t)
  if (python === undefined) return
  const bin = join(machine.root, 'venv/bin')
  await run(python, ['-m', 'venv', '--without-pip', dirname(bin)])
  const pip = ['-m', 'pip', '--python', join(bin, 'python'), 'install', '--isolated', '--no-index']
  await run(python, [
    ...pip,
    '--no-compile',
    ...fs.globSync(join(machine.packages, '*{any,x86_64}.whl')),
  ])
  const port = await claimPorts(t)
  const dev = [join(bin, 'schedd'), 'dev', '--nodes', '1', '--port', `${port}`]
  const dashboard = /http:\/\/[\d.:]+/
  const ofDev = dashboard.exec(await lineOf(t, dev, machine, dashboard))?.[0] ?? ''
  for (const url of [ofDev, await testClockMoves(t, bin, machine)]) {
    const script = `import schedd; print(schedd.Client('${url}').tasks.create(worker='a').queue)`
    assert.equal((await run(join(bin, 'python'), ['-c', script])).stdout, 'default\n')
  }
}

test('a machine without npm and Node runs the packages', withBuild, async (t) => {
  const machine = await orSkip(t, install(t))
  if (machine === undefined) return

  await t.test('the sample configuration is valid, and has three zones', () => {
    const file = join(machine.root, 'usr/lib/schedd/deploy/schedd.yaml')
    const { cluster } = parseConfig(parse(fs.readFileSync(file, 'utf8')), file)
    assert.equal(new Set(cluster.nodes.map(({ zone }) => zone)).size, 3)
  })

  await t.test('the Debian package has drivers, manuals, completion and licence', () =>
    holdsAll(machine),
  )

  await t.test('the bill of materials names the origin of Node', () => assertNodeIsListed(machine))

  await t.test('the tarball has the test cluster', async (t) => {
    await testClockMoves(t, join(machine.tarball, 'bin'), machine)
  })

  await t.test('pip installs the client and both servers', (t) => pipInstalls(t, machine))

  await t.test('the image runs a node, not as root', (t) => imageRuns(t, machine))

  await t.test('systemd accepts the unit and its template', async (t) => {
    if ((await orSkip(t, installed('systemd-analyze'))) === undefined) return
    const own = { 'schedd.service': 'schedd', 'schedd@.service': 'schedd-%i' }
    for (const [name, stem] of Object.entries(own)) {
      const unit: string = fs.readFileSync(
        join(machine.root, 'usr/lib/systemd/system', name),
        'utf8',
      )
      assert.ok(unit.includes(`--config /etc/schedd/${stem}.yaml\n`), name)
      assert.ok(unit.includes(`\nStateDirectory=${stem}\n`), name)
      const file = join(machine.root, name)
      fs.writeFileSync(file, unit.replace('=/usr/bin/', `=${machine.root}/usr/bin/`))
      const { stderr } = await run('systemd-analyze', ['verify', file])
      assert.doesNotMatch(stderr, /schedd/)
    }
  })

  await t.test('a node starts, takes a task, and stops', async (t) => {
    const { nodes, processes } = await clusterFor(t, { nodes: 1, shards: 2 })
    const command = [join(machine.root, 'usr/bin/schedd'), '-c', processes[0]?.configPath ?? '']
    const stop = await startNode(t, command, machine.env)
    const schedctl = async (...args: string[]): Promise<string> => {
      const all = ['-e', nodes[0]?.client ?? '', ...args]
      const program = join(machine.tarball, 'bin', 'schedctl')
      return (await run(program, all, { cwd: machine.tarball, env: machine.env })).stdout
    }
    await schedctl('task', 'create', '--id', 'mine', '--url', 'https://example.com/', '--in', '1h')
    assert.match(await schedctl('task', 'get', 'mine'), /PENDING/)
    assert.match(await schedctl('cluster', 'health'), /ok +clocks/)
    await stop()
  })
})
