// `schedctl completion <shell>`, and the hidden command that the completion scripts call.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Argument, type Command } from 'commander'

const shells = ['bash', 'zsh', 'fish'] as const

const help = `
To enable it:
  source <(schedctl completion bash)       # in ~/.bashrc
  source <(schedctl completion zsh)        # in ~/.zshrc, after compinit
  schedctl completion fish | source        # in ~/.config/fish/config.fish`

export function registerCompletion(program: Command): void {
  program
    .command('completion')
    .description('print a shell script that completes commands, options and ids')
    .addArgument(new Argument('<shell>', 'the shell').choices(shells))
    .addHelpText('after', help)
    .action((shell: string) => {
      const file = join(import.meta.dirname, `schedctl.${shell}`)
      process.stdout.write(readFileSync(file))
    })
  program
    .command('__complete', { hidden: true })
    .argument('[words...]')
    .action(async (words: readonly string[]) => {
      const { findCandidates } = await import('./candidates.ts')
      const found = await findCandidates(program, words)
      const lines =
        found === 'files' ? [':files'] : found.map(({ text, about }) => `${text}\t${about}`)
      process.stdout.write(lines.map((line) => `${line}\n`).join(''))
    })
}
