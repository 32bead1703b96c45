// `schedctl task signal`.

import { exitCodes } from '../process/exit-codes.ts'
import { command } from '../session/command.ts'
import { signalKind } from '../views/step-kinds.ts'

export const taskSignalCommand = command({
  usage: 'signal <id> <name>',
  summary: 'send a job the signal that it waits for, or will wait for',
  options: { '--value <json>': 'the value that the job gets (default: true)' },
  examples: [`task signal payout-7 approval --value '{"by":"ada"}'`],
  notes:
    'The first signal of a name stays, and a value that the job cannot read makes it fail, so ' +
    'give --value unless it expects true. A repeat succeeds, and one that is too late exits ' +
    'with 4. A dead letter gets its signal after "dlq redrive".',
  async run({ write, done, namespace }, { value = 'true' }, taskId, name) {
    const response = await write('SignalTask', { namespace, taskId, name, value })
    const codes = response.warnings.map(({ code }) => code)
    const summaries: Readonly<Record<string, string>> = {
      SIGNAL_OUTCOME_DELIVERED: codes.includes('REDRIVE_NEEDED')
        ? `gets the signal ${name} after a redrive`
        : `has got the signal ${name}`,
      SIGNAL_OUTCOME_REPEATED: `already had the signal ${name}, whose first value stays`,
      SIGNAL_OUTCOME_TOO_LATE: `did not get the signal ${name}: the wait or the job had ended`,
    }
    await done(signalKind, response, `task/${taskId} ${summaries[response.outcome]}`)
    if (response.outcome === 'SIGNAL_OUTCOME_TOO_LATE') process.exitCode = exitCodes.conflict
  },
})
