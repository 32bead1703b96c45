// Generates Java clients from the last release's OpenAPI document, with the options that the manual
// gives, and runs a program with each against today's node. A failure means that upgrading the
// cluster breaks a generated client, or that the node misreads the fields that such a client adds.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { lastRelease } from '../released/released-program.ts'
import { shareCluster } from '../rig/reused-cluster.ts'
import { fetchMavenArtifacts, findJava, quickStartFlags } from '../servers/maven-artifacts.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { withColdCache } from '../servers/tool-cache.ts'
import { checkout, projectFor, run } from './project.ts'
import { readReleasedDocument } from './released-document.ts'

const generatorArtifact = 'org.openapitools:openapi-generator-cli:7.16.0'
const libraryArtifacts = [
  'com.fasterxml.jackson.datatype:jackson-datatype-jsr310:2.21.4',
  'org.openapitools:jackson-databind-nullable:0.2.7',
  'com.google.code.findbugs:jsr305:3.0.2',
  'jakarta.annotation:jakarta.annotation-api:1.3.5',
  'com.squareup.okhttp3:logging-interceptor:4.12.0',
  'com.google.code.gson:gson:2.10.1',
  'io.gsonfire:gson-fire:1.9.0',
]
const operations = ['CreateTask', 'GetTask', 'UpdateTask', 'BulkCancelTasks']
const page = readFileSync(join(checkout, 'docs/reference/api.md'), 'utf8')
const options = page.match(/(?<=^\| `)\w+=\w+/gm) ?? []

type Tools = Readonly<Record<'java' | 'javac' | 'generator' | 'libraries', string>>

async function fetchTools(): Promise<Tools> {
  return {
    java: await findJava(),
    javac: await findJava('javac'),
    generator: join(await fetchMavenArtifacts('openapi-generator', [generatorArtifact]), 'lib/*'),
    libraries: join(await fetchMavenArtifacts('java-libraries', libraryArtifacts), 'lib/*'),
  }
}

/** Returns the commands that turn `openapi.json` and the program into the folder `classes`. */
function listBuildCommands(
  { java, javac, generator, libraries }: Tools,
  library: string,
): string[][] {
  const generate = [
    [java, ...quickStartFlags, '-cp', generator, 'org.openapitools.codegen.OpenAPIGenerator'],
    ['generate', '-i', 'openapi.json', '-g', 'java', '--library', library],
    ['--additional-properties', options.join()],
    ['--global-property', 'apiDocs=false,apiTests=false,modelDocs=false,modelTests=false'],
  ]
  const compile = [
    [javac, ...quickStartFlags.map((flag) => `-J${flag}`), '-proc:none', '-encoding', 'UTF-8'],
    ['--release', '17', '-d', 'classes', '-cp', libraries, '-sourcepath', 'src/main/java'],
    [join(import.meta.dirname, 'use-tasks.java')],
  ]
  return [generate.flat(), compile.flat()]
}

const joinCluster = shareCluster({ nodes: 1 })

for (const library of ['native', 'okhttp-gson']) {
  test(
    `a Java client of ${lastRelease.version} works with ${library}`,
    withColdCache,
    async (t) => {
      const tools = await orSkip(t, fetchTools())
      const project = tools && (await projectFor(t, lastRelease, []))
      if (tools === undefined || project === undefined) return
      const { cluster, client, receiver, namespace } = await joinCluster(t)
      const document = await readReleasedDocument(lastRelease, operations)
      // This makes one field new to the client, even if nothing has been added since the release.
      delete document.components.schemas['Task']?.properties?.['createTime']
      const servers = [{ url: `http://${cluster.nodes[0]?.admin}` }]
      writeFileSync(join(project.cwd, 'openapi.json'), JSON.stringify({ ...document, servers }))
      for (const command of listBuildCommands(tools, library)) await run(project, command)

      await client.createTask({ taskId: 'done', webhook: receiver.url, payload: 'sent' })
      await client.waitTask('done')
      const java = [tools.java, ...quickStartFlags, '-cp', `classes:${tools.libraries}`]
      const output = await run(project, [...java, 'UseTasks', namespace])
      assert.deepEqual(output.trim().split('\n'), [
        'text: 5 text/plain; charset=utf-8 hello',
        'bytes: 5 image/png ABC',
        'json: 5 application/json {"order":7}',
        'empty: 5 null null',
        'done: TASK_STATE_COMPLETED',
        'a filter without values: 400',
      ])
      assert.equal((await client.waitTask('text')).state, 'CANCELLED')
      assert.equal((await client.getTask('json')).state, 'PENDING')
    },
  )
}
