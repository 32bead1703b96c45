// Lists what a release must pass. A part is the unit that is repeated after an interruption or a
// fix, so the long commands are divided.

export interface Part {
  /** The parts of one command differ only in a suffix, as `mutants-1` and `mutants-2` do. */
  readonly name: string
  readonly command: readonly [program: string, ...words: string[]]
  readonly env?: Readonly<Record<string, string>>
}

const mutantSliceCount = 3

const npmRun = (script: string, ...words: string[]): Part['command'] =>
  words.length === 0 ? ['npm', 'run', script] : ['npm', 'run', script, '--', ...words]

const findBugs = (...words: string[]): Part['command'] => npmRun('find-bugs', ...words)

export function listParts(options: {
  /** How many mutants are tried at once. */
  readonly jobs: number
  /** The source of Node for the packages, if it is not the default. */
  readonly node?: string | undefined
}): Part[] {
  const { jobs, node } = options
  const mutants = Array.from({ length: mutantSliceCount }, (_, at): Part => {
    const slice = `${at + 1}/${mutantSliceCount}`
    return {
      name: `mutants-${at + 1}`,
      // A wider search for a surviving mutant takes hours, and would hold up the other parts.
      command: findBugs('mutants', '--reach', 'record', '--slice', slice, '--jobs', String(jobs)),
    }
  })
  return [
    // This part is first because it is short, and fails at once if the machine lacks a tool.
    {
      name: 'release',
      command: npmRun('release', ...(node === undefined ? [] : ['--node', node])),
    },
    {
      name: 'ci',
      command: ['.ci/run'],
      env: { RELEASED_ALL: '1', GIT_INSTALL: '1', JAVA_ALL: '1' },
    },
    ...mutants,
    { name: 'sick-machine-3', command: findBugs('sick-machine', '--nodes', '3') },
    { name: 'sick-machine-5', command: findBugs('sick-machine', '--nodes', '5') },
    { name: 'emulated-servers', command: findBugs('emulated-servers') },
    { name: 'small-server', command: npmRun('small-server') },
  ]
}

export const isNamedBy = (word: string, { name }: Part): boolean =>
  name === word || name.startsWith(`${word}-`)

export function formatCommand({ command, env = {} }: Part): string {
  return [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...command].join(' ')
}
