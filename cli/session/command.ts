// Declares commands as data. The types of a command's arguments and options are inferred from its
// usage line and its flags, so each is written once.

import { type Command, Option } from 'commander'
import { collect, orEmpty } from '../input/argument-guards.ts'
import { runCommand, Session } from './session.ts'

export interface OptionSpec {
  readonly help: string
  readonly isRepeatable?: true
  readonly isRequired?: true
  /** Empty values are refused unless this allows them (argument-guards.ts). */
  readonly empty?: 'always' | 'in update'
  readonly default?: string | readonly string[]
}

/** Maps flags, such as `-l, --selector <labels>`, to a help text or a spec, in --help order. */
export type OptionTable = Readonly<Record<string, string | OptionSpec>>

export const repeatable = (help: string) =>
  ({ help: `${help} (repeatable)`, isRepeatable: true }) as const
export const required = (help: string) => ({ help, isRequired: true }) as const
export const mayBeEmpty = (help: string) => ({ help, empty: 'always' }) as const

type CamelCase<Text> = Text extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Text & string

/** Commander's name for an option: `--tz, --time-zone <name>` → `timeZone`. */
type OptionName<Flags> = Flags extends `${string}, ${infer Long}`
  ? OptionName<Long>
  : Flags extends `--${infer Name} ${string}`
    ? CamelCase<Name>
    : Flags extends `--${infer Name}`
      ? CamelCase<Name extends `no-${infer Negated}` ? Negated : Name>
      : never

type OptionValue<Flags, Spec> = Spec extends { isRepeatable: true }
  ? string[]
  : Flags extends `${string}>`
    ? string
    : Flags extends `${string}]`
      ? string | true
      : boolean

type IfAlwaysSet<Spec, Name> = Spec extends { isRequired: true } | { default: unknown }
  ? Name
  : never

/** The parsed values of an option table. */
export type Options<T> = { readonly [F in keyof T as OptionName<F>]?: OptionValue<F, T[F]> } & {
  readonly [F in keyof T as IfAlwaysSet<T[F], OptionName<F>>]: OptionValue<F, T[F]>
}

/** The parsed arguments of a usage line: `pause <queue> <key>` → `[string, string]`. */
type Arguments<Usage> = Usage extends `${string}...${'>' | ']'}`
  ? [string[]]
  : Usage extends `${string}>${infer Rest}`
    ? [string, ...Arguments<Rest>]
    : Usage extends `${string}]`
      ? [string | undefined]
      : []

interface Heading<Usage extends string> {
  readonly usage: Usage
  readonly alias?: string
  readonly summary: string
}

interface CommandSpec<Usage extends string, Table> extends Heading<Usage> {
  readonly options?: Table
  /** The program that --help names. Both programs have all commands. The default is `schedctl`. */
  readonly program?: 'schedd'
  /** Command lines for --help, without the name of the program. */
  readonly examples?: readonly string[]
  /** Printed at the end of --help. */
  readonly notes?: string
  readonly run: (
    session: Session,
    options: Options<Table>,
    ...values: Arguments<Usage>
  ) => Promise<void>
}

/** Adds a command to its parent. */
export type Registration = (parent: Command) => void

export function command<Usage extends string, Table extends OptionTable>(
  spec: CommandSpec<Usage, Table>,
): Registration {
  return (parent) => {
    const { examples = [], notes, program = 'schedctl' } = spec
    const added = addCommand(parent, spec)
    if (spec.program !== undefined) {
      const commandUsage = (): string => `${program} ${added.name()} ${added.usage()}`
      added.configureHelp({ ...added.configureHelp(), commandUsage })
    }
    for (const [flags, option] of Object.entries(spec.options ?? {})) {
      addOption(added, flags, typeof option === 'string' ? { help: option } : option)
    }
    if (examples.length > 0) {
      const title = examples.length === 1 ? '\nExample:' : '\nExamples:'
      added.addHelpText('after', [title, ...examples].join(`\n  ${program} `))
    }
    if (notes !== undefined) added.addHelpText('after', `\n${notes}`)
    added.action(() => {
      const values = added.processedArgs as Arguments<Usage>
      return runCommand(added, (session) => spec.run(session, added.opts(), ...values))
    })
  }
}

export function group(heading: Heading<string>, commands: readonly Registration[]): Registration {
  return (parent) => {
    const added = addCommand(parent, heading)
    for (const register of commands) register(added)
  }
}

function addCommand(parent: Command, { usage, alias, summary }: Heading<string>): Command {
  const added = parent.command(usage).description(summary)
  return alias === undefined ? added : added.alias(alias)
}

function addOption(to: Command, flags: string, spec: OptionSpec): void {
  const option = new Option(flags, spec.help).default(spec.default)
  const allowsEmpty =
    spec.empty === 'always' || (spec.empty === 'in update' && to.name() === 'update')
  if (spec.isRepeatable) option.argParser(collect)
  else if (allowsEmpty) option.argParser(orEmpty)
  to.addOption(option.makeOptionMandatory(spec.isRequired === true))
}
