// `schedctl proto export`: writes the API's .proto files for a code generator. Works offline.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { command, group } from '../session/command.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { apiFolder, heading, type ProtoFile, buildProtoFiles } from '../tools/proto-files.ts'

const dottedName = /^[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*$/

const forms = {
  '--go-module': { pattern: /^\w[\w.~-]*(?:\/[\w.~-]+)*$/, example: 'example.com/app' },
  '--java-package': { pattern: dottedName, example: 'com.example.schedd' },
  '--csharp-namespace': { pattern: dottedName, example: 'Example.Schedd' },
}

const exportCommand = command({
  usage: 'export',
  summary: 'write the .proto files of the API, ready for protoc',
  options: {
    '--directory <path>': { help: 'directory for the files', default: 'protos' },
    '--go-module <path>': 'your Go module; the code becomes its package schedv1',
    '--java-package <name>': { help: 'package of the Java classes', default: 'sched.v1' },
    '--csharp-namespace <name>': { help: 'namespace of the C# classes', default: 'Sched.V1' },
  },
  examples: ['proto export --go-module example.com/app'],
  async run({ out }, { directory, goModule, javaPackage, csharpNamespace }) {
    check('--go-module', goModule)
    check('--java-package', javaPackage)
    check('--csharp-namespace', csharpNamespace)
    const files = buildProtoFiles({ goModule, javaPackage, csharpNamespace })
    const written = files.filter((file) => tryWrite(file, directory))
    for (const { path } of files.filter((file) => !written.includes(file))) {
      out.note(`kept your own ${join(directory, path)}`)
    }
    if (await out.printDocument({ directory, files: written.map(({ path }) => path) })) return
    out.line(`wrote ${written.length} files; the API is in ${join(directory, apiFolder)}`)
  },
})

export const protoCommands = group(
  { usage: 'proto', summary: 'get the schema, to generate a gRPC client' },
  [exportCommand],
)

function check(option: keyof typeof forms, value: string | undefined): void {
  const { pattern, example } = forms[option]
  if (value === undefined || pattern.test(value)) return
  throw new UsageError(
    `${option}: ${JSON.stringify(value)} is not a valid name`,
    'nothing was written',
    `write it like ${example}`,
  )
}

/**
 * Writes one file, and returns whether it did. If the user's project has its own copy of one of
 * Google's files, that copy is kept, because ours contain only the parts that schedd needs.
 */
function tryWrite({ path, text, isGoogles }: ProtoFile, directory: string): boolean {
  const file = join(directory, path)
  try {
    const isKept = isGoogles && existsSync(file) && !readFileSync(file, 'utf8').startsWith(heading)
    if (isKept) return false
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text)
    return true
  } catch (error) {
    throw new UsageError(`cannot write ${file}`, errorMessage(error), 'check --directory')
  }
}
