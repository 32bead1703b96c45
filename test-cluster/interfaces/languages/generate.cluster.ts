// Tests generating gRPC clients in other languages. A failure means that the commands of
// docs/reference/api.md give a user code that does not compile or cannot call a node; or code that
// was generated from the last release no longer can. Plugins and libraries come from Debian.
// Neither it nor conda-forge has protobuf for C#.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { condaPackages } from '#test-cluster/rig/servers/conda-packages'
import { debianPackages } from '#test-cluster/rig/servers/debian-packages'
import { goFor } from '#test-cluster/rig/servers/go'
import { findJava } from '#test-cluster/rig/servers/maven-artifacts'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'

const proto = join(import.meta.dirname, '../../../proto')
const page = fs.readFileSync(join(import.meta.dirname, '../../../docs/reference/api.md'), 'utf8')
const javaLibraries = ['grpc', 'protobuf', 'netty', 'guava', 'perfmark', 'google-common-protos']
const packages = [
  ...['protobuf-compiler', 'libprotobuf-dev'],
  // Debian's gRPC is compiled for Debian's own interpreter.
  ...['python3', 'python3-grpcio', 'python3-protobuf', 'protobuf-compiler-grpc'],
  ...['protoc-gen-go', 'protoc-gen-go-grpc'],
  // Otherwise apt gives gRPC version 1.3, which cannot encode the messages of today's plugin.
  'golang-github-golang-protobuf-1-5-dev',
  ...['protobuf', 'genproto', 'grpc'].map((name) => `golang-google-${name}-dev`),
  ...['protobuf-compiler-grpc-java-plugin', 'libgeronimo-annotation-1.3-spec-java'],
  ...javaLibraries.map((name) => `lib${name}-java`),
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
async function projectFor(t: TestContext): Promise<Project | undefined> {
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
    // Bash takes a socket on its stdin for a remote login, and ~/.bashrc may select another Python.
    const args = ['--norc', '-e', '-o', 'pipefail', '-c', script]
    const { stdout, stderr } = await promisify(execFile)('bash', args, { cwd: folder, env })
    assert.equal(stderr, '')
    return stdout
  }
  return { folder, run }
}

const joinCluster = shareCluster({ nodes: 1 })

async function endpointFor(t: TestContext): Promise<string> {
  return (await joinCluster(t)).cluster.endpoints[0] ?? ''
}

test('Go: the generated code compiles and calls a node', withColdCache, async (t) => {
  const project = await projectFor(t)
  const go = project && (await goFor(t))
  if (project === undefined || go === undefined) return
  await project.run(`mkdir -p src/example.com/app; cd src/example.com/app; ${commandsFor('Go')}`)
  const GOPATH = await project.run('printf %s "$PWD:$ROOT/usr/share/gocode"')
  const build = `go build -o call '${import.meta.dirname}/call.go'`
  await go.run(build, project.folder, { GOPATH, GO111MODULE: 'off' })
  assert.equal(await project.run(`./call ${await endpointFor(t)}`), pending)
})

test("Python: the generated code imports beside Python's own sched, and calls a node", async (t) => {
  const project = await projectFor(t)
  if (project === undefined) return
  await project.run(commandsFor('Python'))
  await project.run('cat schedd_api/v1/*.pyi | python3 -c "import ast; ast.parse(open(0).read())"')
  const output = await project.run(`${pythonPath}; python3 "$HERE/call.py" ${await endpointFor(t)}`)
  assert.equal(output, pending)
})

test('Python: code from the last release calls a node', async (t) => {
  const project = await projectFor(t)
  if (project === undefined) return
  const files = [
    'task_service',
    'task',
    'task_state',
    'policy',
    'target',
    'group',
    'step',
    'warning',
  ]
  await project.run(`
    protoc --descriptor_set_in="$PROTO/baseline.binpb" --python_out=. --grpc_out=. \\
      --plugin=protoc-gen-grpc="$(command -v grpc_python_plugin)" \\
      sched/v1/{${files.join()}}.proto google/api/{annotations,field_behavior,http}.proto \\
      google/rpc/status.proto
    touch sched/__init__.py
    sed '/^assert sched/d; s/schedd_api/sched/' "$HERE/call.py" > call.py`)
  assert.equal(await project.run(`${pythonPath}; python3 call.py ${await endpointFor(t)}`), pending)
})

test('Java: the generated task service compiles and calls a node', async (t) => {
  const project = await projectFor(t)
  if (project === undefined) return
  const javac = await orSkip(t, findJava('javac'))
  if (javac === undefined) return
  await project.run(commandsFor('Java'))
  // By default javac compiles the task service and what it needs. The rest takes another minute.
  const others = process.env['JAVA_ALL'] === '1' ? "$(find generated -name '*.java')" : ''
  const classPath = '-cp "classes:$ROOT/usr/share/java/*"'
  await project.run(`
    '${javac}' -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -J-Xmn512m -proc:none -g:none \\
      -d classes ${classPath} -sourcepath generated ${others} "$HERE/call-task.java"`)
  // Netty loads a native library and uses sun.misc.Unsafe, and Java warns of both unless allowed.
  const allowed = '--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow'
  const java = `'${await findJava()}' ${allowed}`
  assert.equal(await project.run(`${java} ${classPath} CallTask ${await endpointFor(t)}`), pending)
})

test('Go: without a module, the code is generated in the output folder', async (t) => {
  const project = await projectFor(t)
  if (project === undefined) return
  await project.run('schedctl proto export; protoc -I protos --go_out=. protos/schedd_api/v1/*')
  assert.match(await project.run('cat schedv1/task.pb.go'), /^package schedv1$/m)
})

test('C#: messages and stubs are generated in the namespace', async (t) => {
  const project = await projectFor(t)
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
