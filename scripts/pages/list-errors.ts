// Generates docs/reference/errors.md from the error table, its comments, and the mappings to HTTP
// statuses and exit codes.

import { status } from '@grpc/grpc-js'
import { errorAnswer } from '#engine/api/rest/rest-error'
import { errorTable, type TryAgain } from '#engine/kernel/errors'
import { exitCodeOf } from '../../cli/process/exit-codes.ts'
import { code, type GeneratedPage, readSource, table, writePage } from './generated-page.ts'

export const errorsPage: GeneratedPage = {
  path: 'reference/errors.md',
  generator: 'list-errors.ts',
  render: () => `
# Errors

Every error has a stable code. It is the \`reason\` of the \`ErrorInfo\` detail over gRPC and REST
([format](api.md#errors)), \`error.code\` in the SDK, and the first word after \`why:\` in schedctl.

| retry | meaning | \`try_again\` |
|---|---|---|
| yes | Nothing was done. Repeat the call after the delay in \`RetryInfo\`, if any. | \`yes\` |
| same id | It may have taken effect. Repeat it with the same request id. | \`sameRequestId\` |
| no | The same call would fail again. | \`no\` |

The SDK and schedctl retry automatically until their deadline. If any try of a write may have been
applied, they report \`OUTCOME_UNKNOWN\` unless a later try gets a definite answer.

## From the server

${serverErrors()}

The last column is the [exit code of schedctl](schedctl.md#exit-codes).

## From the SDK and schedctl

${clientErrors()}
`,
}

const retryWords: Readonly<Record<TryAgain, string>> = {
  yes: 'yes',
  no: 'no',
  sameRequestId: 'same id',
}

function serverErrors(): string {
  const meanings = errorMeanings()
  const rows = Object.entries(errorTable).map(([name, { grpc, tryAgain }]) => [
    code(name),
    meanings.get(name) ?? '',
    retryWords[tryAgain],
    code(status[grpc]),
    errorAnswer({ code: grpc, message: '', details: [] }).status,
    exitCodeOf(name, false),
  ])
  return table(['code', 'meaning', 'retry', 'gRPC', 'HTTP', 'exit'], rows)
}

/** The comment above each code of the error table. */
export function errorMeanings(): ReadonlyMap<string, string> {
  const commented = /^ {2}\/\*\* (?<meaning>.+) \*\/\n {2}(?<name>[A-Z_]+):/gm
  const found = [...readSource('engine/kernel/errors.ts').matchAll(commented)]
  return new Map(found.map(({ groups = {} }) => [groups['name'] ?? '', groups['meaning'] ?? '']))
}

function clientErrors(): string {
  const exitOf = (name: string): number => exitCodeOf(name, false)
  const cancelled = `${exitOf('CANCELLED')} or ${exitCodeOf('CANCELLED', true)}`
  const rows = [
    ['UNAVAILABLE', 'No node could be reached.', 'yes'],
    ['DEADLINE_EXCEEDED', 'A read took too long, or a task was not sent in time.', 'yes'],
    ['RESOURCE_EXHAUSTED', 'The request or the response is too large for gRPC.', 'no'],
    ['CANCELLED', 'Your signal or Ctrl-C ended the call.', 'yes; same id if a write was sent'],
    ['CLOSED', 'The client is closed, or the worker was stopped.', 'with another client'],
  ].map(([name = '', ...rest]) => [
    code(name),
    ...rest,
    { CANCELLED: cancelled, CLOSED: '' }[name] ?? exitOf(name),
  ])
  return table(['code', 'meaning', 'retry', 'exit'], rows)
}

if (import.meta.main) writePage(errorsPage)
