// Declares `schedd init`, `schedd join` and `schedd join-token`, which set up a cluster with one
// command on each machine. They are implemented in cli/setup/.

import { command } from '../session/command.ts'
import { directoryOption, initOptions, machineOptions } from '../setup/options.ts'

const rerunNote =
  'It can be run again at any time: it finishes what is missing and replaces nothing.'

export const setupCommands = [
  command({
    usage: 'init',
    summary: 'create a cluster on this machine, with TLS, access control and a secrets key',
    options: initOptions,
    examples: ['init --zone a --address 10.0.0.1'],
    notes: rerunNote,
    async run({ out }, options) {
      const { init } = await import('../setup/init.ts')
      await init(out, options)
    },
  }),
  command({
    usage: 'join <token>',
    summary: 'add this machine to a cluster; "-" reads the token from standard input',
    options: machineOptions,
    examples: ['join TOKEN --zone b'],
    notes: rerunNote,
    async run({ out }, options, token) {
      const { join } = await import('../setup/join.ts')
      await join(out, options, token)
    },
  }),
  command({
    usage: 'join-token',
    summary: 'on a machine of the cluster: print a token that lets one more machine join',
    options: {
      '--expires-in <duration>': { help: 'lifetime of the token, at most 24h', default: '1h' },
      ...directoryOption,
    },
    async run({ out }, options) {
      const { printToken } = await import('../setup/tokens.ts')
      printToken(out, options)
    },
  }),
]
