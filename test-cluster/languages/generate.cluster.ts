// Tests generating gRPC clients in other languages. A failure means that the commands of
// docs/reference/grpc.md give a user code that does not compile or cannot call a node; or code that
// was generated from the last release no longer can. Compilers and libraries come from Debian.
// Neither it nor conda-forge has protobuf for C#.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { clusterFor } from '../rig/cluster-fixture.ts'
import { condaPackages } from '../servers/conda-packages.ts'
import { debianPackages } from '../servers/debian-packages.ts'
import { orSkip } from '../servers/missing-tool.ts'

const proto = join(import.meta.dirname, '../../proto')
const page = fs.readFileSync(join(import.meta.dirname, '../../docs/reference/grpc.md'), 'utf8')
const protoc = ['protobuf-compiler', 'libprotobuf-dev']
const python = ['python3-grpcio', 'python3-protobuf', 'protobuf-compiler-grpc', ...protoc]
const goPackages = [
  ...['protoc-gen-go', 'protoc-gen-go-grpc', 'golang-go'],
  // Otherwise apt gives gRPC version 1.3, which cannot encode the messages of today's plugin.
  'golang-github-golang-protobuf-1-5-dev',
  ...['protobuf', 'genproto', 'grpc'].map((name) => `golang-google-${name}-dev`),
  ...protoc,
]
const pythonPath = 'export PYTHONPATH="$PWD:$ROOT/usr/lib/python3/dist-packages"'
const pending = 'TASK_STATE_PENDING\n'

/** The shell blocks under a heading of the page. */
function commandsFor(language: string): string {
  const section = page.split('\n### ').find((text) => text.startsWith(`${language}\n`)) ?? ''
  const blocks = [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block)
  assert.notEqual(blocks.length, 0, language)
  return blocks.join('')
}

interface Project {
  readonly folder: string
  /** Runs a script in the folder and returns its output. A warning counts as a failure. */
  readonly run: (script: string) => Promise<string>
}

/** An empty folder. Scripts find the packages under $ROOT, and this folder under $HERE. */
async function projectWith(t: TestContext, packages: string[]): Promise<Project | undefined> {
  const unpacked = await orSkip(t, debianPackages(packages))
  if (unpacked === undefined) return undefined
  const folder = fs.mkdtempSync(join(tmpdir(), 'schedd-generated-'))
  t.after(() => fs.rmSync(folder, { recursive: true, force: true }))
  const env = {
    ...process.env,
    ...unpacked.env,
    PATH: `${join(proto, '../bin')}:${unpacked.root}/usr/bin:${process.env['PATH']}`,
    PYTHONDONTWRITEBYTECODE: '1',
    PROTO: proto,
    ROOT: unpacked.root,
    HERE: import.meta.dirname,
  }
  const run = async (script: string): Promise<string> => {
    const args = ['-e', '-o', 'pipefail', '-c', script]
    const { stdout, stderr } = await promisify(execFile)('bash', args, { cwd: folder, env })
    assert.equal(stderr, '')
    return stdout
  }
  return { folder, run }
}

async function startNode(t: TestContext): Promise<string> {
  const cluster = await clusterFor(t, { nodes: 1, shards: 1 })
  await cluster.start()
  return cluster.endpoints[0] ?? ''
}

test('Go: it compiles and calls a node', async (t) => {
  const project = await projectWith(t, goPackages)
  if (project === undefined) return
  await project.run(`mkdir -p src/example.com/app; cd src/example.com/app; ${commandsFor('Go')}`)
  await project.run(`
    export GOROOT="$ROOT/usr/lib/go" GOPATH="$PWD:$ROOT/usr/share/gocode"
    export GO111MODULE=off CGO_ENABLED=0 GOCACHE="$PWD/cache"
    "$GOROOT/bin/go" build -o call "$HERE/call.go"`)
  assert.equal(await project.run(`./call ${await startNode(t)}`), pending)
})

test("Python: it imports beside Python's own sched, and calls a node", async (t) => {
  const project = await projectWith(t, python)
  if (project === undefined) return
  await project.run(commandsFor('Python'))
  await project.run('for stub in schedd_api/v1/*.pyi; do python3 -m ast $stub > /dev/null; done')
  const output = await project.run(`${pythonPath}; python3 "$HERE/call.py" ${await startNode(t)}`)
  assert.equal(output, pending)
})

test('Python: code from the last release calls a node', async (t) => {
  const project = await projectWith(t, python)
  if (project === undefined) return
  const files = ['task_service', 'task', 'task_state', 'policy', 'target', 'group', 'warning']
  await project.run(`
    protoc --descriptor_set_in="$PROTO/baseline.binpb" --python_out=. --grpc_out=. \\
      --plugin=protoc-gen-grpc="$(command -v grpc_python_plugin)" \\
      sched/v1/{${files.join()}}.proto google/api/{annotations,field_behavior,http}.proto \\
      google/rpc/status.proto
    touch sched/__init__.py
    sed '/^assert sched/d; s/schedd_api/sched/' "$HERE/call.py" > call.py`)
  assert.equal(await project.run(`${pythonPath}; python3 call.py ${await startNode(t)}`), pending)
})

test('Java: it compiles and calls a node', async (t) => {
  const libraries = [
    'grpc',
    'protobuf',
    'netty',
    'guava',
    'perfmark',
    'google-common-protos',
    'geronimo-annotation-1.3-spec',
  ]
  const project = await projectWith(t, [
    'protobuf-compiler-grpc-java-plugin',
    ...libraries.map((name) => `lib${name}-java`),
    ...protoc,
  ])
  if (project === undefined) return
  if ((await project.run('command -v javac || true')) === '') return t.skip('there is no javac')
  await project.run(commandsFor('Java'))
  const classPath = '-cp "classes:$ROOT/usr/share/java/*"'
  await project.run(`
    javac -J-XX:TieredStopAtLevel=1 -proc:none -g:none -d classes ${classPath} \\
      $(find generated -name '*.java') "$HERE/call-task.java"`)
  assert.equal(await project.run(`java ${classPath} CallTask ${await startNode(t)}`), pending)
})

test('Go: without a module, it is generated in the output folder', async (t) => {
  const project = await projectWith(t, goPackages)
  if (project === undefined) return
  await project.run('schedctl proto export; protoc -I protos --go_out=. protos/schedd_api/v1/*')
  assert.match(await project.run('cat schedv1/task.pb.go'), /^package schedv1$/m)
})

test('C#: messages and stubs are generated in the namespace', async (t) => {
  const project = await projectWith(t, python)
  if (project === undefined) return
  // Debian's gRPC has no plugin for C#.
  const tools = await orSkip(t, condaPackages('grpc_csharp_plugin', ['libgrpc']))
  if (tools === undefined) return
  await project.run(`PATH="${tools}:$PATH"; ${commandsFor('C#')}`)
  const read = (name: string) => fs.readFileSync(join(project.folder, 'Generated', name), 'utf8')
  const messages = fs.readdirSync(join(project.folder, 'Generated')).filter((n) => !/Grpc/.test(n))
  assert.equal(messages.length, fs.readdirSync(join(proto, 'sched/v1')).length)
  assert.match(read('Task.cs'), /namespace Example\.Schedd \{.*public sealed partial class Task /s)
  assert.match(
    read('TaskServiceGrpc.cs'),
    /namespace Example\.Schedd \{.*"sched\.v1\.TaskService"/s,
  )
})
