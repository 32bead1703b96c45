// Locates the cursor in a command line: the command, the options so far, and the word being typed.

import type { Command, Option } from 'commander'

export interface Cursor {
  readonly command: Command
  /** The names of the subcommands so far, such as `['schedule', 'list']`. */
  readonly path: readonly string[]
  readonly given: ReadonlyMap<Option, string | true>
  /** Positional arguments so far. */
  readonly operands: readonly string[]
  /** The option whose value is being typed, if any. */
  readonly option: Option | undefined
  /** True after `--`. */
  readonly isPastOptions: boolean
  /** The start of the word that completion leaves alone, such as `--output=`. */
  readonly prefix: string
  /** The rest of the word, which candidates must start with. */
  readonly typed: string
}

/** `words` follow the program name; the last one, possibly empty, is being typed. */
export function locateCursor(program: Command, words: readonly string[]): Cursor {
  let command = program
  let open: Option | undefined
  let isPastOptions = false
  const given = new Map<Option, string | true>()
  const operands: string[] = []
  for (const word of words.slice(0, -1)) {
    const isOption = !isPastOptions && /^-./.test(word)
    if (open !== undefined && !(open.optional && isOption)) {
      given.set(open, word)
      open = undefined
    } else if (word === '--') isPastOptions = true
    else if (isOption) open = takeOption(command, word, given)
    else {
      const below = operands.length === 0 ? findSubcommand(command, word) : undefined
      if (below !== undefined) command = below
      else if (!isHelp(command, word)) operands.push(word)
    }
  }
  const path = listCommandChain(command).map((one) => one.name())
  const cursor = { command, path: path.slice(1), given, operands, isPastOptions }
  return { ...cursor, ...parseCurrentWord(cursor, open, words.at(-1) ?? '') }
}

type Before = Pick<Cursor, 'command' | 'isPastOptions'>
type CurrentWord = Pick<Cursor, 'option' | 'prefix' | 'typed'>

function parseCurrentWord(
  { command, isPastOptions }: Before,
  open: Option | undefined,
  word: string,
): CurrentWord {
  const equals = word.indexOf('=')
  const isOption = !isPastOptions && word.startsWith('-')
  if (open !== undefined && !(open.optional && isOption)) {
    return { option: open, prefix: '', typed: word }
  }
  if (isOption && equals > 0) {
    const option = findOption(command, word.slice(0, equals))
    return { option, prefix: word.slice(0, equals + 1), typed: word.slice(equals + 1) }
  }
  return { option: undefined, prefix: '', typed: word }
}

/** Records an option in `given`, and returns the option if the next word is its value. */
function takeOption(
  command: Command,
  word: string,
  given: Map<Option, string | true>,
): Option | undefined {
  const [name = '', ...value] = word.split('=')
  const option = findOption(command, name)
  if (option === undefined) return undefined
  given.set(option, value.length === 0 ? true : value.join('='))
  const takesNext = (option.required || option.optional) && value.length === 0
  return takesNext ? option : undefined
}

/** Returns the chain of commands from the program down to this command. */
export function listCommandChain(command: Command): readonly Command[] {
  return command.parent === null ? [command] : [...listCommandChain(command.parent), command]
}

function findOption(command: Command, name: string): Option | undefined {
  return listCommandChain(command)
    .flatMap(({ options }) => options)
    .findLast(({ short, long }) => name === short || name === long)
}

function findSubcommand({ commands }: Command, word: string): Command | undefined {
  return commands.find((one) => one.name() === word || one.aliases().includes(word))
}

/** In `schedctl help task`, the words after `help` are still commands. */
const isHelp = ({ commands }: Command, word: string): boolean =>
  word === 'help' && commands.length > 0
