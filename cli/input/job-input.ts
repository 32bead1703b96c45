// Checks an input that a person has typed against a job's JSON Schema, for `schedctl job run` and
// the dashboard. Both load this file on demand, because zod is large.
//
// The schema only approximates what the job's worker accepts, and the worker checks every input
// anyway. So where this check is in doubt, it lets the input pass.

import { config, fromJSONSchema, type ZodType } from 'zod'

const problemsMax = 5

/**
 * Returns what is wrong with the input, which is valid JSON or empty. Returns undefined if the
 * schema cannot be used.
 */
export function findInputProblems(schemaJson: string, inputJson: string): string[] | undefined {
  // Otherwise zod tries `new Function`, which the dashboard's content security policy forbids.
  config({ jitless: true })
  try {
    const schema = fromJSONSchema(JSON.parse(schemaJson, dropUnreliableRule))
    if (inputJson !== '') return listProblems(schema, JSON.parse(inputJson))
    return listProblems(schema, null).length === 0 ? [] : ['the job needs an input']
  } catch {
    return undefined
  }
}

/**
 * Languages disagree about formats. For example, Python's `date-time` need not have an offset. A
 * pattern has lost its flags, such as `i`, and a bad one can take minutes for a short text.
 */
function dropUnreliableRule(key: string, value: unknown): unknown {
  return typeof value === 'string' && (key === 'format' || key === 'pattern') ? undefined : value
}

/** The schema does not say whether the job trims a text before it checks the length. */
function mayPassIfTrimmed({ code, input }: { code: string; input?: unknown }): boolean {
  return code === 'too_big' && typeof input === 'string' && input !== input.trim()
}

function listProblems(schema: ZodType, input: unknown): string[] {
  // Workers read no input as an object without fields.
  if (input === null && schema.safeParse({}).success) return []
  const issues = schema.safeParse(input, { reportInput: true }).error?.issues ?? []
  // zod refuses integers above 2^53, which jobs in Python and Go can take.
  const real = issues
    .filter((issue) => !('origin' in issue && issue.origin === 'int'))
    .filter((issue) => !mayPassIfTrimmed(issue))
  return real.slice(0, problemsMax).map(({ path, message, input: found }) => {
    const text = found === undefined ? 'is required' : message.replace(/^Invalid input: /, '')
    return path.length === 0 ? text : `${path.join('.')}: ${text}`
  })
}
