// Generates docs/reference/job-options.md from the list in proto/job-options.ts.

import { internalRoot, type JobOption, listJobOptions, snakeCase } from '#proto'
import { toExportedName } from '../../clients/go/generate-models.ts'
import { code, type GeneratedPage, table, writePage } from './generated-page.ts'

function formatOptions(scope: JobOption['scope']): string {
  const rows = listJobOptions(internalRoot())
    .filter((option) => option.scope === scope)
    .map(({ names, message, field }) => [
      code(names.typescript),
      code(snakeCase(names.python)),
      code(toExportedName(names.go)),
      code(`${message}.${snakeCase(field)}`),
    ])
  return table(['TypeScript', 'Python', 'Go', 'field of the API'], rows)
}

const render = (): string => `# Options of jobs

A [job](../guides/jobs.md) can set the same fields of [tasks](../guides/tasks.md) and
[schedules](../guides/schedules.md) in every language. This page lists their names. Each option's
meaning and default are in its documentation comment.

## In the definition, or in one call

An option of a call replaces the job's, except that labels are merged. Once a job is declared, the
server also fills in its metadata and the fields of its retry policy. In Go, a zero value means
"not set", so it cannot override the job's option. If only a call names a queue, add it to the
application's queues, so that its workers poll it.

${formatOptions('job')}

## Only in one call

${formatOptions('call')}

## For a schedule

A schedule needs exactly one of \`cron\`, \`every\`, \`rrule\` and \`monthly\`, which stands for a
cron expression. \`cron\` takes several expressions as a list, or in Go as one on each line. The
schedule gets the job's labels. For other fields, such as jitter, create a plain schedule.

${formatOptions('schedule')}`

export const jobOptionsPage: GeneratedPage = {
  path: 'reference/job-options.md',
  generator: 'list-job-options.ts',
  render,
}

if (import.meta.main) writePage(jobOptionsPage)
