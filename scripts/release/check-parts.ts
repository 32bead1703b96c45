// Lists what a release must pass. A part is the unit that is repeated after an interruption or a
// fix, so the long commands are divided.

export interface Part {
  /** The parts of one command share their first word, such as `zones` in `zones-3`. */
  readonly name: string
  readonly command: readonly [program: string, ...words: string[]]
  readonly env?: Readonly<Record<string, string>>
}

const mutantSliceCount = 3

const npmRun = (script: string, ...words: string[]): Part['command'] =>
  words.length === 0 ? ['npm', 'run', script] : ['npm', 'run', script, '--', ...words]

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
      command: npmRun('mutants', '--reach', 'record', '--slice', slice, '--jobs', String(jobs)),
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
    { name: 'zones-3', command: npmRun('zones', '--nodes', '3') },
    { name: 'zones-5', command: npmRun('zones', '--nodes', '5') },
    { name: 'machine', command: npmRun('machine') },
    { name: 'small-server', command: npmRun('small-server') },
  ]
}

export const isNamedBy = (word: string, { name }: Part): boolean =>
  name === word || name.startsWith(`${word}-`)

export function formatCommand({ command, env = {} }: Part): string {
  return [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...command].join(' ')
}
