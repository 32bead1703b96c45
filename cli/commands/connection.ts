// `schedctl connection …`: create, update, get, list, delete, test.

import { spanToMs } from '../input/times.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { command } from '../session/command.ts'
import { connectionKind } from '../views/resource-kinds.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('Connection', connectionKind)

export const connectionCommands = [
  standard.create({
    examples: ['connection create orders --kind rabbitmq --address mq.internal:5672'],
  }),
  standard.update({ sampleOption: '--address', sampleClear: 'option' }),
  standard.get(),
  standard.list(),
  command({
    usage: 'test <id>',
    summary: 'connect to the broker from a node without publishing',
    async run({ call, out, namespace }, _, connectionId) {
      const request = { namespace, connectionId }
      const { error, serverVersion, duration } = await call('TestConnection', request)
      if (error !== null) {
        out.line(`connection/${connectionId} fails: ${error.message}`)
        process.exitCode = exitCodes.failed
        return
      }
      const version = serverVersion === '' ? '' : `, version ${serverVersion}`
      out.line(`connection/${connectionId} works (${Math.round(spanToMs(duration))} ms${version})`)
    },
  }),
  standard.delete({ summary: 'delete an unused connection' }),
]
