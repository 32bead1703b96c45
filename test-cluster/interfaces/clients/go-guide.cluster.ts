// Tests the manual's Go examples. A failure means that a reader cannot install the Go client or
// gets other output than a page shows; or the example programs lose work when a node dies.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { freePorts } from '#engine/kernel/free-ports'
import type { SchedulerClient } from '#sdk'
import { offlineNamespaces } from '#test-cluster/search/chaos/programs'
import type { ProcessCluster } from '#cli/local-cluster'
import { eventually, startFixture, within } from '#test-cluster/rig/cluster-fixture'
import { findMissingLine, isRecipe, manualPages, root } from '../manual/page.ts'
import { type Go, goFor } from '#test-cluster/rig/servers/go'
import { writeTestServer } from '#test-cluster/rig/servers/test-server'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { parseBlocks, buildProgram } from './go-blocks.ts'

const pages = manualPages()
  .filter((page) => !isRecipe(page))
  .map((page) => readFileSync(join(root, page), 'utf8'))
const guide = pages.join('\n')
const secret = `whsec_${Buffer.alloc(32, 1).toString('base64')}`
const waitMs = 90_000

interface Project {
  readonly go: Go
  /** A user's module, which has installed the client. */
  readonly folder: string
  readonly cluster: ProcessCluster
  readonly client: SchedulerClient
}

test('a Go project', async (t) => {
  const toolchain = await goFor(t)
  if (toolchain === undefined) return
  // `go get` also asks the network about shorter module paths, so it runs without one.
  const offline = await orSkip(t, offlineNamespaces())
  if (offline === undefined) return
  const scratch = mkdtempSync(join(tmpdir(), 'schedd-go-guide-'))
  t.after(() => rmSync(scratch, { recursive: true }))
  const { cluster, client } = await startFixture(t, { cluster: { nodes: 3 } })
  await client.call('CreateWebhookSecret', { secret })
  Object.assign(toolchain.env, {
    GOMODCACHE: join(scratch, 'modules'),
    GIT_CONFIG_GLOBAL: join(scratch, 'gitconfig'),
    SCHEDD_REPOSITORY: `file://${scratch}/repository`,
    SCHEDD_ENDPOINTS: cluster.nodes.map(({ admin }) => `http://${admin}`).join(),
    SCHEDD_API_KEY: '',
    SCHEDD_TESTING_BIN: writeTestServer(scratch),
    WEBHOOK_SECRET: secret,
    SCHEDD_WEBHOOK_SECRET: secret,
    SCHEDCTL_ENDPOINTS: cluster.endpoints.join(),
    XDG_CONFIG_HOME: scratch,
  })
  const project = { go: toolchain, folder: join(scratch, 'app'), cluster, client }

  await t.test('installs the client from a git URL', async () => {
    cpSync(join(root, 'clients/go'), join(scratch, 'repository/clients/go'), { recursive: true })
    const commit = 'git -c user.name=test -c user.email=test@localhost commit -qm client'
    await toolchain.run(`git init -qb main; git add .; ${commit}`, join(scratch, 'repository'))
    mkdirSync(project.folder)
    const install = parseBlocks(guide, 'sh').find(({ code }) => code.includes('go get '))
    writeFileSync(join(project.folder, 'install.sh'), install?.code ?? 'false')
    await toolchain.run(`go mod init app; ${offline.join(' ')} bash -e install.sh`, project.folder)
    assert.match(await toolchain.run('go list -m all', project.folder), /clients\/go v0\.0\.0-/)
  })
  await t.test('runs the examples of the guide', (sub) => runGuide(sub, project))
  await t.test('runs the example programs while a node dies', (sub) => runExamples(sub, project))
})

/** A program that ends with the test at the latest. */
function start(t: TestContext, { go, folder }: Project, program: string, ...args: string[]) {
  const child = spawn(join(folder, 'bin', program), args, { env: go.env })
  const exited = once(child, 'close').then(([code]) => code as number | null)
  t.after(() => child.kill('SIGKILL'))
  let [output, errors] = ['', '']
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()))
  return {
    child,
    lines: (): string[] => output.split('\n').slice(0, -1),
    prints(expected: string): Promise<true> {
      const lacks = (line?: string) => line === undefined || `no "${line}" in: ${output}${errors}`
      const ask = async () => lacks(findMissingLine(expected, output))
      return eventually(program, ask, { timeoutMs: waitMs })
    },
    async succeeds(): Promise<void> {
      assert.equal(await within(waitMs, `the end of ${program}`, exited), 0, errors)
    },
  }
}

async function runGuide(t: TestContext, project: Project): Promise<void> {
  const { go, folder, cluster } = project
  const [healthPort, receiverPort] = await freePorts(2)
  const admin = cluster.nodes[0]?.admin ?? ''
  const page = guide
    .replaceAll('127.0.0.1:7402', admin)
    .replaceAll(':8080', `:${healthPort}`)
    .replaceAll(':8081', `:${receiverPort}`)
  // Whole files make up the application `shop`. The other blocks may use what these declare.
  const blocks = parseBlocks(page, 'go')
  const files = blocks.filter(({ code }) => code.startsWith('package '))
  const snippets = blocks.filter((block) => !files.includes(block))
  for (const name of ['shop', 'rest']) mkdirSync(join(folder, name))
  for (const [at, { code }] of files.entries()) {
    const name = `file${at}${code.includes('func Test') ? '_test' : ''}.go`
    writeFileSync(join(folder, 'shop', name), code)
    writeFileSync(join(folder, 'rest', name), code.replace('func main()', 'func work()'))
  }
  writeFileSync(join(folder, 'rest/main.go'), buildProgram(snippets))
  await go.run('go build -o bin/ ./shop ./rest', folder)
  assert.match(await go.run('go test -vet=off -v ./shop', folder), /--- PASS/)
  const shop = start(t, project, 'shop')
  // A Go producer does not create its queue.
  await eventually('the queue', () => project.client.queues.get('billing').then(() => true, String))
  const schedctl = `schedctl() { '${process.execPath}' '${join(root, 'cli/main.ts')}' "$@"; }`
  for (const [at, { isRun, trigger, output }] of snippets.entries()) {
    if (!isRun) continue
    const program = start(t, project, 'rest', `${at}`)
    if (trigger !== '') await go.run(`${schedctl}; ${trigger}`, folder)
    await program.prints(output)
    if (trigger === '') await program.succeeds()
  }
  shop.child.kill('SIGTERM')
  await shop.succeeds()
}

async function runExamples(t: TestContext, project: Project): Promise<void> {
  const { go, folder, cluster, client } = project
  await go.run('go build -o bin/ schedd.invalid/schedd.git/clients/go/examples/...', folder)
  const worker = start(t, project, 'worker')
  const receiver = start(t, project, 'receiver', '127.0.0.1:0')
  await receiver.prints('http://…')
  const producers = [[], receiver.lines()].map((url) => start(t, project, 'enqueue', ...url))
  const names = Array.from({ length: 20 }, (_, at) => `guest-${at}`)
  const enqueue = (some: string[]): void => {
    for (const { child } of producers) child.stdin.write(`${some.join('\n')}\n`)
  }

  enqueue(names.slice(0, 10))
  await worker.prints('greeting guest-0')
  const { routes } = (await client.call('GetShardMap', {})).shardMap ?? { routes: [] }
  await cluster.process(routes.find((route) => route.leaderNodeId > 0)?.leaderNodeId ?? 1).kill()
  enqueue(names.slice(10))

  for (const producer of producers) {
    producer.child.stdin.end()
    await producer.succeeds()
    assert.deepEqual(
      producer.lines(),
      names.map((name) => `Hello, ${name}`),
    )
  }
  for (const program of [worker, receiver]) {
    const greeted = program.lines().filter((line) => line.startsWith('greeting'))
    assert.deepEqual(greeted.sort(), names.map((name) => `greeting ${name}`).sort())
  }
  worker.child.kill('SIGTERM')
  await worker.succeeds()
}
