// `schedctl import …`: prints the definitions of other schedulers as resources, without a cluster.

import { command, group, required } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { celeryScript } from '../import/celery-script.ts'
import type { GivenOptions, SourceName } from '../import/import-file.ts'
import type { Session } from '../session/session.ts'

const queue = {
  '--queue <queue>': 'an existing queue for the tasks (default: one named for the source)',
}
const zone = { '--tz, --time-zone <name>': 'time zone for entries that have none (default: UTC)' }
const cloud = { '--to-workers': 'turn targets that schedd cannot call into tasks for workers' }

const notes =
  'Prints paused schedules for "diff" and "apply", and changes nothing. The file - is stdin.\n' +
  'Exit code 1: some entries were not imported.'

const createImportAction =
  (source: SourceName) =>
  async (
    { out }: Session,
    options: GivenOptions & { readonly system?: boolean; readonly container?: boolean },
    file: string,
  ): Promise<void> => {
    const { importFile } = await import('../import/import-file.ts')
    const { system: isSystem, container: isContainer } = options
    await importFile(out, source, file, { ...options, isSystem, isContainer })
  }

export const importCommands = group(
  { usage: 'import', summary: 'translate the schedules of another scheduler for "apply"' },
  [
    command({
      usage: 'crontab <file>',
      summary: 'translate a crontab into schedules for "worker exec"',
      options: {
        ...queue,
        '--tz, --time-zone <name>': "time zone of the crontab's machine (default: the local one)",
        '--system': 'lines have a user field (default for /etc/crontab and /etc/cron.d)',
        '--no-system': 'lines have no user field, even if they seem to',
        '--container': 'as in busybox or supercronic: "%" is text, variables are inherited',
      },
      examples: ['import crontab jobs.cron > schedules.yaml'],
      notes,
      run: createImportAction('crontab'),
    }),
    command({
      usage: 'kubernetes <file>',
      summary: 'translate CronJobs, from manifests or "kubectl get -o yaml"',
      options: { ...queue, ...zone },
      examples: ['import kubernetes cronjobs.yaml'],
      notes,
      run: createImportAction('kubernetes'),
    }),
    command({
      usage: 'eventbridge <file>',
      summary: 'translate "aws scheduler get-schedule" or "aws events list-rules"',
      options: { ...queue, ...cloud, '--credential <name>': 'credential for SQS (default: aws)' },
      examples: ['import eventbridge schedules.json --to-workers'],
      notes,
      run: createImportAction('eventbridge'),
    }),
    command({
      usage: 'cloud-scheduler <file>',
      summary: 'translate "gcloud scheduler jobs list --format json"',
      options: {
        ...queue,
        ...cloud,
        '--credential <name>': "send this instead of Google's tokens",
      },
      examples: ['import cloud-scheduler jobs.json'],
      notes,
      run: createImportAction('cloud-scheduler'),
    }),
    command({
      usage: 'bullmq <file>',
      summary: 'translate the JSON of getJobSchedulers() or getRepeatableJobs()',
      options: { ...queue, ...zone },
      examples: ['import bullmq schedulers.json --queue mail'],
      notes,
      run: createImportAction('bullmq'),
    }),
    command({
      usage: 'quartz <file>',
      summary: "translate Quartz's XML, or its trigger tables as CSV or JSON",
      options: { ...queue, ...zone },
      examples: ['import quartz quartz_data.xml --time-zone Europe/Berlin'],
      notes,
      run: createImportAction('quartz'),
    }),
    command({
      usage: 'celery <file>',
      summary: 'translate the schedule of Celery beat, as "import celery-script" prints it',
      options: {
        '--queue <queue>': "an existing queue for Celery's default queue (default: default)",
        ...zone,
      },
      examples: ['import celery beat.json'],
      notes,
      run: createImportAction('celery'),
    }),
    command({
      usage: 'celery-script',
      summary: 'print the Python program that writes the file for "import celery"',
      examples: ['import celery-script | python - shop > beat.json'],
      notes:
        'Its argument is that of "celery -A". It imports your application as beat does,\n' +
        'and also reads the tables of django-celery-beat.',
      run: async ({ out }) => out.line(celeryScript),
    }),
    command({
      usage: 'vercel <file>',
      summary: 'translate the "crons" of vercel.json',
      options: {
        '--url <url>': required('address of the production deployment'),
        '--credential <name>': 'credential with CRON_SECRET (default: vercel-cron)',
        ...queue,
      },
      examples: ['import vercel vercel.json --url https://shop.example.com'],
      notes,
      run: createImportAction('vercel'),
    }),
    command({
      usage: 'github-actions <path>',
      summary: 'translate the "schedule" of a workflow, or of all in a folder or repository',
      options: {
        '--repository <owner/name>': required('repository of the workflows'),
        '--ref <branch>': 'its default branch (default: main)',
        '--credential <name>': 'credential with a GitHub token (default: github)',
        '--api-url <url>': 'for GitHub Enterprise (default: https://api.github.com)',
        ...queue,
      },
      examples: ['import github-actions . --repository acme/shop'],
      notes: notes.replace(' The file - is stdin.', ''),
      run(session, options, path) {
        if (/^[\w-]+\/[\w.-]+(?<!\.git)$/.test(options.repository)) {
          return createImportAction('github-actions')(session, options, path)
        }
        const what = `--repository: "${options.repository}" is not owner/name`
        throw new UsageError(what, 'it is part of the URL to call', 'write for example acme/shop')
      },
    }),
  ],
)
