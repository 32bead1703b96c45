// `schedctl cluster pause|resume`: nothing starts anywhere, until it is resumed.

import type { Command } from 'commander'
import { jsonOf } from '../message-json.ts'
import { pauseEndOf, type PauseOptions } from '../pause-options.ts'
import { runCommand, type Session } from '../session.ts'

const examples = `
Examples:
  schedctl cluster pause --reason "the database is down" --for 30m
  schedctl cluster resume`

export function registerPause(cluster: Command): void {
  cluster
    .command('pause')
    .description('start no task at all; tasks are taken in and wait')
    .option('--reason <text>', 'why, for those who look later')
    .option('--until <time>', 'it goes on by itself then')
    .option('--for <duration>', 'it goes on by itself after this long')
    .option('--request-id <id>', 'of an earlier run of this command')
    .addHelpText('after', examples)
    .action((options: PauseOptions, command: Command) =>
      runCommand(command, (s) => pause(s, options)),
    )
  cluster
    .command('resume')
    .description('start tasks again, slowly at first')
    .option('--request-id <id>', 'of an earlier run of this command')
    .action((options: { readonly requestId?: string }, command: Command) =>
      runCommand(command, (s) => resume(s, options.requestId)),
    )
}

async function pause(session: Session, options: PauseOptions): Promise<void> {
  const { out } = session
  const { until, words } = pauseEndOf(options)
  const { reason = '', requestId } = options
  const answer = await session.call('PauseCluster', { reason, until }, { requestId })
  if (await out.document(await jsonOf('PauseClusterResponse', answer))) return
  out.line(`cluster paused${words}; attempts under way go on`)
  const { unheardNodeIds: unheard } = answer
  if (unheard.length === 0) return
  out.note(
    `node ${unheard.join(', ')} did not say that it heeds the pause: one that still runs does as ` +
      'soon as it hears of it, and may start tasks until then',
  )
}

async function resume(session: Session, requestId: string | undefined): Promise<void> {
  const { out } = session
  await session.call('ResumeCluster', {}, { requestId })
  if (!(await out.document({})))
    out.line('cluster resumed; what has waited starts over some seconds')
}
