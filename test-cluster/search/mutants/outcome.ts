// Classifies the result of running a detector (a test or simulation) against a mutant (a deliberate
// bug). It distinguishes a failed check from all other ways in which a run can fail.
//   MUTANT-4. A mutant counts as noticed only if its file was loaded and a test, a checker or an
//       assertion in the product failed. A hang, a crash or a failure to load does not count.

import { type Result, resultMark } from './reporter.ts'

export interface Outcome {
  readonly type:
    | 'noticed'
    | 'passed'
    | 'skipped'
    | 'timed out'
    | 'out of memory'
    /**
     * The mutant is not a valid program: it is stale, does not parse, or uses an undefined name.
     */
    | 'broken'
    /** The run ended with a runtime or system error, rather than a failed check. */
    | 'crashed'
    | 'never loaded'
    /** The detector fails without the mutant too (MUTANT-3). */
    | 'fails anyway'
  readonly said: string
  /** The test or the seed that failed. */
  readonly part?: string | undefined
}

export interface Ended {
  readonly stdout: string
  readonly stderr: string
  readonly code: number | null
  readonly isOverdue: boolean
  /** The lines that hook.ts logged, or undefined in a run without a mutant. */
  readonly log: readonly string[] | undefined
}

const saidCharsMax = 160

/**
 * Errors that are not failed checks. They are matched by their text, because checkers and property
 * tests wrap the errors that they catch.
 */
const accidents: readonly (readonly [Outcome['type'], RegExp])[] = [
  ['broken', /\b(Reference|Syntax)Error( \[\w+\])?: |\w is not defined|Cannot find module/],
  ['out of memory', /heap out of memory|ERR_WORKER_OUT_OF_MEMORY|allocation failed/],
  ['timed out', /\bTimeoutError\b|Property timeout|unsettled top-level await/],
  ['crashed', /\b(Type|Range)Error( \[\w+\])?: | is not a function|Cannot read propert/],
  ['crashed', /^Error: E[A-Z]+: /],
]

const timeouts: readonly (string | undefined)[] = ['testTimeoutFailure', 'cancelledByParent']

export function classifyRun(ended: Ended): Outcome {
  const { stdout, stderr, code, isOverdue, log } = ended
  const death = findIncidentalError(log?.join('\n') ?? '')
  if (death?.type === 'broken') return death
  const results = parseResults(stdout)
  const skip = results.find(({ type }) => type === 'skip')
  if (code === 0 && skip !== undefined && results.every(({ type }) => type === 'skip')) {
    return { type: 'skipped', said: skip.text }
  }
  const failures = parseFailures(stdout)
  const failure = failures.find(({ type }) => type === 'noticed') ?? failures[0]
  const outcome = failure ?? classifyExit({ stderr, code, isOverdue })
  const isUnloaded = log !== undefined && !log.includes('loaded')
  return isUnloaded && !isOverdue ? { type: 'never loaded', said: outcome.said } : outcome
}

/** Parses the failures of tests, the simulation or the model checker from complete output lines. */
export function parseFailures(stdout: string): readonly Outcome[] {
  const failed = parseResults(stdout).filter(({ type }) => type === 'fail')
  if (failed.length > 0) return failed.map(classifyFailure)
  const violation = /^(?: {2}violation|violated:) (.+)\n/m.exec(stdout)?.[1]
  if (violation === undefined) return []
  return [{ ...judge(violation), part: /^(seed \d+): FAILED$/m.exec(stdout)?.[1] }]
}

function parseResults(stdout: string): readonly Result[] {
  const lines = stdout.split('\n').slice(0, -1)
  return lines
    .filter((line) => line.startsWith(resultMark))
    .map((line) => JSON.parse(line.slice(resultMark.length)) as Result)
}

function classifyFailure({ test, failureType, text }: Result): Outcome {
  if (timeouts.includes(failureType))
    return { type: 'timed out', said: abbreviate(text), part: test }
  return { ...judge(text), part: test }
}

/** Classifies the exit of a process that reported no failure. */
function classifyExit({ stderr, code, isOverdue }: Omit<Ended, 'stdout' | 'log'>): Outcome {
  if (isOverdue) return { type: 'timed out', said: 'it did not end' }
  if (code === 0) return { type: 'passed', said: '' }
  const assertion = /^Assertion(Failure|Error)\b.*/m.exec(stderr)?.[0]
  if (assertion !== undefined) return findIncidentalError(stderr) ?? judge(assertion)
  return (
    findIncidentalError(stderr) ?? {
      type: 'crashed',
      said: abbreviate(`exit code ${code} ${stderr}`),
    }
  )
}

function judge(text: string): Outcome {
  return findIncidentalError(text) ?? { type: 'noticed', said: abbreviate(text) }
}

function findIncidentalError(text: string): Outcome | undefined {
  for (const line of text.split('\n')) {
    const found = accidents.find(([, pattern]) => pattern.test(line))
    if (found !== undefined) return { type: found[0], said: abbreviate(line) }
  }
  return undefined
}

function abbreviate(text: string): string {
  const words = text.replaceAll(/^\s+at .*$| \[ERR_ASSERTION\]/gm, '').replaceAll(/\s+/g, ' ')
  return words.length > saidCharsMax ? `${words.slice(0, saidCharsMax)}…` : words.trim()
}
