// What a system knows an installed program by: manual pages, completion, documents, licence.
// Owns: their places below `share/`, and the form of a manual page.  Does not: write any text: the
// commands describe themselves, and the documents are those of the repository.

import { cpSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { Command, Option } from 'commander'
import { root, runCommand, type StepResult } from './steps.ts'

const completions = {
  bash: 'bash-completion/completions/schedctl',
  zsh: 'zsh/vendor-completions/_schedctl',
  fish: 'fish/vendor_completions.d/schedctl.fish',
} as const

/** `dist`: the built program, which is asked. */
export async function writeManuals(dist: string, share: string): Promise<StepResult> {
  for (const [shell, place] of Object.entries(completions)) {
    const tool = join(dist, 'bin', 'schedctl.js')
    const { code, output } = await runCommand(process.execPath, [tool, 'completion', shell])
    if (code !== 0) return { ok: false, output }
    write(join(share, place), output)
  }
  const { createProgram } = (await import(join(dist, 'cli', 'commands', 'program.js'))) as {
    readonly createProgram: () => Command
  }
  const program = createProgram()
  const serve = program.commands.find((command) => command.name() === 'serve')
  const pages = {
    'man/man1/schedctl.1.gz': manualPage(program, { name: 'schedctl', section: 1 }),
    'man/man8/schedd.8.gz': manualPage(serve ?? program, { name: 'schedd', section: 8 }),
  }
  for (const [place, page] of Object.entries(pages)) write(join(share, place), gzipSync(page))
  const documents = join(share, 'doc', 'schedd')
  for (const file of [
    'README.md',
    ...globSync('docs/{,guides/,operate/,reference/}*.{md,svg}', { cwd: root }),
  ]) {
    cpSync(join(root, file), join(documents, file))
  }
  // Under the name by which Debian looks for it.
  cpSync(join(root, 'LICENSE'), join(documents, 'copyright'))
  return { ok: true }
}

function write(file: string, content: string | Uint8Array): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, content)
}

export function manualPage(
  command: Command,
  { name, section }: { readonly name: string; readonly section: number },
): string {
  return [
    `.TH ${name.toUpperCase()} ${section} "" schedd`,
    '.SH NAME',
    `${name} \\- ${escaped(command.description())}`,
    '.SH SYNOPSIS',
    `${escaped(`${name} ${command.usage()}`)}`,
    '.SH OPTIONS',
    ...command.options.flatMap(optionLines),
    ...(command.commands.length === 0 ? [] : ['.SH COMMANDS']),
    ...command.commands.flatMap((each) => commandLines(each, [])),
    '.SH SEE ALSO',
    `${section === 1 ? 'schedd(8)' : 'schedctl(1)'}, /usr/share/doc/schedd`,
    '',
  ].join('\n')
}

function commandLines(command: Command, above: readonly string[]): string[] {
  const path = [...above, command.name()]
  if (command.commands.length > 0) {
    return command.commands.flatMap((each) => commandLines(each, path))
  }
  return [
    `.SS ${escaped([...above, command.name(), command.usage()].join(' '))}`,
    escaped(command.description()),
    ...command.options.flatMap(optionLines),
  ]
}

function optionLines({ flags, description }: Option): string[] {
  return ['.TP', `.B ${escaped(flags)}`, escaped(description)]
}

/** A line that begins with a dot or an apostrophe would be a request. */
function escaped(text: string): string {
  return text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replace(/^[.']/gm, '\\&$&')
}
