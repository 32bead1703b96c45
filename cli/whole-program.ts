// The whole command tree of schedctl, for the tools that list or check every command. Importing
// this file loads all commands, which schedctl itself avoids.

import type { Command } from 'commander'
import { commandList } from './command-list.ts'
import { buildProgram, loadCommands } from './program.ts'

const commands = await loadCommands(commandList)

export function createProgram(): Command {
  return buildProgram(commands)
}
