// `schedctl job list|get|run`.

import type { MessageOutputs } from '#proto'
import { readPayload } from '../input/values.ts'
import { chooseNewIds } from '../options/new-id.ts'
import { flags } from '../options/request-options.ts'
import { parseTaskOptions } from '../options/task-options.ts'
import { type Output, toProtoJsonList } from '../output/output.ts'
import { UsageError } from '../process/failure.ts'
import { command } from '../session/command.ts'
import { jobKind } from '../views/job-kinds.ts'
import { formatAttemptError, object, text } from '../views/task-kinds.ts'
import { reportDue } from './task.ts'

const whichApplication = {
  '--application <name>': 'choose among applications that have a job of this name',
}

export const jobCommands = [
  command({
    usage: 'list',
    summary: 'list the declared jobs, their tasks and their workers',
    options: { '--application <name>': 'only the jobs of this application', ...flags.limit('0') },
    examples: ['job list -o wide'],
    run: ({ list, namespace }, { application = '' }) =>
      list(jobKind, 'ListJobs', 'jobs', { namespace, application }),
  }),
  command({
    usage: 'get <id>',
    summary: "show a job's policy and its recent failures",
    options: whichApplication,
    async run({ call, show, namespace, out }, { application = '' }, jobId) {
      const { job, recentFailures } = await call('GetJob', { namespace, jobId, application })
      const failures = (await toProtoJsonList('Task', recentFailures)).map((task) => {
        const error = formatAttemptError(object(task['lastError']))
        return `${text(task['taskId'])}, ${out.show.time(task['endTime'])}: ${error}`
      })
      const lines = failures.map((one, at) => [at === 0 ? 'recent failures' : '', one] as const)
      await show(
        { ...jobKind, details: (...args) => [...(jobKind.details?.(...args) ?? []), ...lines] },
        job,
      )
    },
  }),
  command({
    usage: 'run <id>',
    summary: 'create a task of a job, with the policy that it declares',
    options: {
      '--data <json>': "the job's input: JSON, @file, or - for stdin",
      '--id <id>': 'task id (default: generated)',
      ...flags.due,
      ...whichApplication,
      ...flags.requestId,
    },
    examples: [`job run send-receipt --data '{"order":7}'`],
    notes:
      'The input has to fit the JSON Schema that the job declares, if it has one.\n' +
      'To skip that check, or to set other options, use "task create --worker JOB".',
    async run({ call, out, namespace }, { application = '', data, ...options }, jobId) {
      const payload = await readInput(data)
      const { task: due } = await parseTaskOptions(options, { isNew: true })
      const { job } = await call('GetJob', { namespace, jobId, application })
      if (job === null || job.removed) {
        const why = 'its application no longer declares it'
        throw new UsageError(`the job ${jobId} cannot be run`, why, 'see "schedctl job list"')
      }
      await checkInput(out, job, payload)
      const { requestId, id } = await chooseNewIds(options.requestId)
      const task = {
        ...due,
        namespace,
        taskId: options.id ?? id,
        queue: job.queue,
        target: { worker: { handler: jobId } },
        payload,
        priority: job.declaration?.taskTemplate?.priority ?? 0,
      }
      const { task: created, existing } = await call('CreateTask', { task }, { requestId })
      const outcome = existing ? 'already exists from an earlier request' : 'created'
      await reportDue(out, created, `task/${task.taskId} ${outcome} for ${job.application}`)
      if (job.workerCount === 0) out.note(`no connected worker has the job ${jobId}, so it waits`)
    },
  }),
]

async function checkInput(
  out: Output,
  { jobId, declaration }: MessageOutputs['DeclaredJob'],
  payload: Buffer,
): Promise<void> {
  if (!declaration?.inputSchema) return
  const { findInputProblems } = await import('../input/job-input.ts')
  const problems = findInputProblems(declaration.inputSchema, payload.toString())
  if (problems === undefined) {
    out.note("the input is not checked, because schedctl cannot use the job's schema")
  } else if (problems.length > 0) {
    throw new UsageError(
      `the input does not fit the job ${jobId}`,
      problems.join('; '),
      `correct --data; "schedctl job get ${jobId} -o json" shows the schema`,
    )
  }
}

async function readInput(data: string | undefined): Promise<Buffer> {
  const { decodeInput } = await import('../input/decode-input.ts')
  const text = decodeInput(await readPayload(data ?? ''), '--data')
  try {
    if (text !== '') JSON.parse(text)
    return Buffer.from(text)
  } catch {
    throw new UsageError(
      '--data is not JSON',
      "a job's input is always JSON",
      `put a text into double quotes, as in --data '"hello"'`,
    )
  }
}
