// Downloads Java programs for tests from Maven Central into the tool cache, and finds a Java for
// them.

import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { condaPackages } from './conda-packages.ts'
import { findInstalled } from './installed.ts'
import { fetchIntoCache } from './tool-cache.ts'

const fetchTimeoutMs = 400_000
const recentJava = { versionMin: '25.0' }
const copyGoal = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies'

/** These flags save most of the CPU time of a short-lived JVM, at the cost of its peak speed. */
export const quickStartFlags: readonly string[] = [
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:-UsePerfData',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
]

/** Returns the path of Java 25 or later, or of its compiler. Rejects with a `MissingTool`. */
export async function findJava(program: 'java' | 'javac' = 'java'): Promise<string> {
  return findInstalled(program, recentJava) ?? join(await fetchJavaAndMaven(), program)
}

/** Returns the path of Maven, and its environment. Rejects with a `MissingTool`. */
export async function findMaven(): Promise<{ maven: string; env: NodeJS.ProcessEnv }> {
  const env: NodeJS.ProcessEnv = { ...process.env }
  env['MAVEN_OPTS'] = [env['MAVEN_OPTS'] ?? '', ...quickStartFlags].join(' ')
  // An installed Maven compiles with the installed Java, which may be too old.
  let maven = findInstalled('javac', recentJava) && findInstalled('mvn')
  if (maven === undefined) {
    const programs = await fetchJavaAndMaven()
    maven = join(programs, 'mvn')
    env['JAVA_HOME'] = join(programs, '../lib/jvm')
  }
  return { maven, env }
}

function fetchJavaAndMaven(): Promise<string> {
  return condaPackages('java', ['openjdk=25', 'maven=3'])
}

/**
 * Returns a folder whose subfolder `lib` has the jars of these artifacts and of their dependencies.
 * An artifact is written as `group:name:version`. Rejects with a `MissingTool`.
 */
export function fetchMavenArtifacts(tool: string, artifacts: readonly string[]): Promise<string> {
  return fetchIntoCache({
    tool,
    key: ['maven', ...artifacts],
    // A missing Maven is fetched too.
    checkFetcher: () => {},
    fetch: async (folder) => {
      const { maven, env } = await findMaven()
      mkdirSync(folder)
      writeFileSync(join(folder, 'pom.xml'), formatProject(artifacts))
      const args = ['-B', '-q', copyGoal, '-DoutputDirectory=lib']
      await promisify(execFile)(maven, args, { cwd: folder, env, timeout: fetchTimeoutMs }).catch(
        (cause: Error & { readonly stdout: string }) => {
          // Maven prints the reason first and to stdout, and then only general advice.
          throw new Error(/\[ERROR].*/.exec(cause.stdout)?.[0] ?? cause.message, { cause })
        },
      )
    },
  })
}

export function formatDependency(artifact: string): string {
  return `<dependency>${formatArtifact(artifact)}</dependency>`
}

function formatArtifact(artifact: string): string {
  const [group, id, version] = artifact.split(':')
  return `<groupId>${group}</groupId><artifactId>${id}</artifactId><version>${version}</version>`
}

function formatProject(artifacts: readonly string[]): string {
  return [
    `<project><modelVersion>4.0.0</modelVersion>${formatArtifact('schedd:tools:1')}<dependencies>`,
    ...artifacts.map(formatDependency),
    '</dependencies></project>',
  ].join('\n')
}
