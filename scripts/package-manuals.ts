// Writes the `share/` folder of the release packages: man pages, shell completions, documentation
// and licences. The man pages are generated from the commands' help texts.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { Command, Option } from 'commander'
import { parsePackageName, readLock, selectShippedPackages } from './package-dependencies.ts'
import { type Architecture, copy, dist, runTool, type Target, write } from './package-files.ts'
import { root } from './steps.ts'

const completions = {
  bash: 'bash-completion/completions/schedctl',
  zsh: 'zsh/vendor-completions/_schedctl',
  fish: 'fish/vendor_completions.d/schedctl.fish',
} as const

export async function writeManuals({ home, architecture }: Target): Promise<string> {
  const share = join(home, 'share')
  for (const [shell, place] of Object.entries(completions)) {
    const tool = join(dist, 'bin', 'schedctl.js')
    write(join(share, place), await runTool(process.execPath, [tool, 'completion', shell]))
  }
  const { createProgram } = (await import(join(dist, 'cli', 'whole-program.js'))) as {
    readonly createProgram: () => Command
  }
  const program = createProgram()
  const serve = program.commands.find((command) => command.name() === 'serve')
  const pages = {
    'man/man1/schedctl.1.gz': manualPage(program, { name: 'schedctl', section: 1 }),
    'man/man8/schedd.8.gz': manualPage(serve ?? program, { name: 'schedd', section: 8 }),
  }
  for (const [place, page] of Object.entries(pages)) {
    write(join(share, place), gzipSync(page, { level: 9 }))
  }
  const documents = join(share, 'doc', 'schedd')
  const manual = globSync(['*.md', 'docs/**/*.{md,svg,png}'], { cwd: root })
  for (const file of manual) copy(join(root, file), join(documents, file))
  // Debian expects the licence in a file named "copyright".
  write(join(documents, 'copyright'), copyright(architecture))
  return `${manual.length} documents`
}

function copyright(architecture: Architecture): string {
  const bundled = Object.entries(selectShippedPackages(readLock(), architecture)).map(
    ([path, { version, license }]) =>
      `  ${parsePackageName(path)} ${version}: ${license ?? 'see its folder'}`,
  )
  return [
    readFileSync(join(root, 'LICENSE'), 'utf8'),
    'schedd comes with Node.js, whose licences are in /usr/lib/schedd/node, and the',
    'packages below. Their notices are in their folders in /usr/lib/schedd/node_modules.',
    'Debian has the Apache License 2.0 in /usr/share/common-licenses/Apache-2.0.',
    '',
    ...new Set(bundled),
    '',
  ].join('\n')
}

export function manualPage(
  command: Command,
  { name, section }: { readonly name: string; readonly section: number },
): string {
  return [
    `.TH ${name.toUpperCase()} ${section} "" schedd`,
    '.SH NAME',
    `${name} \\- ${escapeRoff(command.description())}`,
    '.SH SYNOPSIS',
    `${escapeRoff(`${name} ${command.usage()}`)}`,
    '.SH OPTIONS',
    ...command.options.flatMap(optionLines),
    ...(command.commands.length === 0 ? [] : ['.SH COMMANDS']),
    ...listVisibleCommands(command).flatMap((each) => commandLines(each, [])),
    '.SH SEE ALSO',
    `${section === 1 ? 'schedd(8)' : 'schedctl(1)'}, /usr/share/doc/schedd`,
    '',
  ].join('\n')
}

/** Lists the subcommands that `--help` shows, except the `help` command that Commander adds. */
function listVisibleCommands(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command)
  return command.commands.filter((each) => visible.includes(each))
}

function commandLines(command: Command, above: readonly string[]): string[] {
  const path = [...above, command.name()]
  if (command.commands.length > 0) {
    return listVisibleCommands(command).flatMap((each) => commandLines(each, path))
  }
  return [
    `.SS ${escapeRoff([...above, command.name(), command.usage()].join(' '))}`,
    escapeRoff(command.description()),
    ...command.options.flatMap(optionLines),
  ]
}

function optionLines({ flags, description }: Option): string[] {
  return ['.TP', `.B ${escapeRoff(flags)}`, escapeRoff(description)]
}

/**
 * Escapes text for roff, which reads a line that begins with a dot or an apostrophe as a command.
 */
function escapeRoff(text: string): string {
  return text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replace(/^[.']/gm, '\\&$&')
}
