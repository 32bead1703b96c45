// Declares `schedd init`, `join`, `restore` and their helpers, which set up or bring back a cluster
// with one command on each machine. They are implemented in cli/setup/.

import { exitOnInterrupt } from '../process/stop-requests.ts'
import { command } from '../session/command.ts'
import {
  clusterRestoreOptions,
  directoryOption,
  initOptions,
  machineOptions,
} from '../setup/options.ts'
import { withScratch } from './backup-offline.ts'

const rerunNote =
  'It can be run again at any time: it finishes what is missing and replaces nothing.'

export const setupCommands = [
  command({
    usage: 'init',
    program: 'schedd',
    summary: 'create a cluster on this machine, with TLS, access control and a secrets key',
    options: initOptions,
    examples: [
      'init --zone a --address 10.0.0.1 --backup /mnt/backups/schedd',
      'init --memory 512MiB --backup s3://backups/schedd',
    ],
    notes: rerunNote,
    async run({ out }, options) {
      const { init } = await import('../setup/init.ts')
      await init(out, options)
    },
  }),
  command({
    usage: 'join <token>',
    program: 'schedd',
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
    program: 'schedd',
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
  command({
    usage: 'recovery-file [file]',
    program: 'schedd',
    summary: 'on a machine of the cluster: write the file with all that a restore needs',
    options: {
      '-i, --identity <file>': 'age key or earlier recovery file that opens the encrypted backups',
      '--without-identity': 'write the file even if it cannot open the encrypted backups',
      ...directoryOption,
    },
    notes:
      'Run it after each change of settings or keys. The default file is\n' +
      'recovery.yaml in --directory.',
    async run({ out }, options, file) {
      const { rewriteRecoveryFile } = await import('../setup/recovery-file.ts')
      await rewriteRecoveryFile(out, options, file)
    },
  }),
  command({
    usage: 'restore <recovery-file>',
    program: 'schedd',
    summary: 'create a paused cluster on this machine from the backups of a lost one',
    options: clusterRestoreOptions,
    examples: ['restore recovery.yaml --zone a --stopped-at 2026-11-27T13:26:30Z'],
    notes: 'Stop the old cluster first. Afterwards, run "schedd join" on the other machines.',
    async run({ out, signal }, options, file) {
      const { rehearseRestore, restoreCluster } = await import('../setup/restore.ts')
      if (options.dryRun === true) {
        return await withScratch(options, (scratch) =>
          rehearseRestore(out, options, { file, scratch }),
        )
      }
      exitOnInterrupt(signal)
      await restoreCluster(out, options, file)
    },
  }),
]
