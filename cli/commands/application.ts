// `schedctl application delete`.

import { toProtoJson } from '../output/output.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { command } from '../session/command.ts'

export const applicationCommands = [
  command({
    usage: 'delete <name>',
    summary: 'delete the jobs, schedules and unused queues that an application has declared',
    options: {
      '--dry-run': 'list what would be deleted, and change nothing',
      '--allow-missing': 'succeed if there is no such application',
    },
    examples: ['application delete quickstart --dry-run'],
    notes:
      'Stop its workers first. Tasks stay, except for runs that wait for their jitter.\n' +
      '"schedctl job list" shows the applications and their jobs.',
    async run({ call, out, namespace }, { dryRun = false, allowMissing = false }, application) {
      const request = { namespace, application, dryRun, allowMissing }
      const answer = await call('DeleteApplication', request)
      const { changes, revisions, workers } = answer
      if (changes.some(({ error }) => error !== null)) process.exitCode = exitCodes.failed
      if (workers.length > 0) {
        out.note(`the deletion is refused until these workers have stopped: ${workers.join(', ')}`)
      }
      if (await out.printDocument(await toProtoJson('DeleteApplicationResponse', answer))) return
      const deleted = dryRun ? 'would be deleted' : 'deleted'
      for (const { kind, resourceId, action, error, warnings } of changes) {
        const name = `${kind.replace('RESOURCE_KIND_', '').toLowerCase()}/${resourceId}`
        if (error !== null) out.line(`${name} was not deleted: ${error.message}`)
        else if (action === 'CHANGE_ACTION_DELETE') out.line(`${name} ${deleted}`)
        for (const warning of warnings) out.line(`${name}: ${warning}`)
      }
      for (const revision of revisions) out.line(`declaration/${revision} ${deleted}`)
      if (changes.length + revisions.length === 0)
        out.note(`there is no application ${application}`)
    },
  }),
]
