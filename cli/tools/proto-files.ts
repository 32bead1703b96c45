// Prepares the public .proto files for `schedctl proto export`. It changes their paths and adds
// package options for Go, Java and C#, but no name on the wire changes. The source files cannot
// have these options, because adding one would rename code that users have already generated.

import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

export interface Packages {
  /**
   * The user's Go module. If it is undefined, the Go package is a subfolder of the output folder.
   */
  readonly goModule: string | undefined
  readonly javaPackage: string
  readonly csharpNamespace: string
}

export interface ProtoFile {
  /** The path by which other .proto files import this one. */
  readonly path: string
  readonly text: string
  readonly isGoogles: boolean
}

type FileOptions = Readonly<Record<string, string | boolean>>

const sources = join(import.meta.dirname, '..', '..', 'proto')

/**
 * Replaces `sched/v1`, because Python names modules after the folder, and its standard library
 * already has a module `sched`.
 */
export const apiFolder = 'schedd_api/v1'

/** The first line of each file, by which a later export knows that it may replace it. */
export const heading = '// Written by "schedctl proto export". The next export replaces this file.'

export function buildProtoFiles(packages: Packages): ProtoFile[] {
  const paths = globSync('{sched/v1,google/*}/*.proto', { cwd: sources }).sort()
  return paths.map((found) => {
    const path = found.replaceAll('\\', '/')
    const isGoogles = path.startsWith('google/')
    const source = readFileSync(join(sources, path), 'utf8')
    const moved = source.replaceAll('\nimport "sched/v1/', `\nimport "${apiFolder}/`)
    const text = withOptions(moved, isGoogles ? googlesOptions(path) : ownOptions(packages))
    return { path: path.replace('sched/v1', apiFolder), text: `${heading}\n\n${text}`, isGoogles }
  })
}

function ownOptions({ goModule = '.', javaPackage, csharpNamespace }: Packages): FileOptions {
  return {
    csharp_namespace: csharpNamespace,
    go_package: `${goModule}/schedv1`,
    java_multiple_files: true,
    java_package: javaPackage,
  }
}

/**
 * Returns the options with which Google publishes a file, so that generated code uses the classes
 * that come with grpc-java.
 */
function googlesOptions(path: string): FileOptions {
  const words = basename(path, '.proto').split('_')
  const name = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('')
  return {
    java_multiple_files: true,
    java_outer_classname: `${name}Proto`,
    java_package: `com.google.${path.split('/')[1]}`,
  }
}

/** Inserts options after the file's last `package`, `import` or `option` line. */
function withOptions(text: string, options: FileOptions): string {
  const last = [...text.matchAll(/^(?:package|import|option) .*;\n/gm)].at(-1)
  if (last === undefined) throw new Error('a .proto file of schedd names no package')
  const end = last.index + last[0].length
  const lines = Object.entries(options).map(
    ([name, value]) => `option ${name} = ${JSON.stringify(value)};\n`,
  )
  return `${text.slice(0, end)}\n${lines.join('')}${text.slice(end)}`
}
