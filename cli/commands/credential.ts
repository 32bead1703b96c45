// `schedctl credential …`: the credentials that webhooks and broker connections authenticate with.

import { snakeCase } from '../input/values.ts'
import {
  type Definition,
  findOptionOfOtherKind,
  type GivenOptions,
  readDefinition,
} from '../options/resource-options.ts'
import { UsageError } from '../process/failure.ts'
import { credentialKind, credentialKinds } from '../views/secret-kinds.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('Credential', credentialKind)

/**
 * These kinds consist of a secret, so they need a flag. The other kinds are selected by an option
 * that sets one of their fields, such as `--basic <user>`.
 */
const kindOptions = {
  '--bearer': 'a bearer token',
  '--nats': 'a NATS credentials file or NKey seed',
}

export const credentialCommands = [
  standard.create({
    examples: ['credential create api --bearer --allow-host api.example.com < token.txt'],
    options: kindOptions,
    read(options) {
      if (findKind(options) !== undefined) return readCredential(options)
      const why = `the kinds are --${credentialKinds.join(', --')}`
      throw new UsageError('a credential needs a kind', why, 'give one of them')
    },
  }),
  standard.update({
    options: kindOptions,
    sampleOption: '--basic',
    sampleClear: 'description',
    read: readCredential,
  }),
  standard.get({ summary: 'show a credential, without its secret' }),
  standard.list(),
  standard.delete({
    summary: 'delete a credential that no channel uses; deliveries that use it will fail',
  }),
]

function findKind(options: GivenOptions): string | undefined {
  const given = credentialKinds.filter(
    (kind) => Object.hasOwn(options, kind) || (kind === 'aws' && 'awsNodeRole' in options),
  )
  if (given.length <= 1) return given[0]
  const both = given.map((one) => `--${one}`).join(' and ')
  throw new UsageError(`${both} are two kinds`, 'a credential has one', 'give one of them')
}

/**
 * Builds a credential from the options. If they name a kind, an update replaces all of the
 * credential's authentication data.
 */
async function readCredential(options: GivenOptions): Promise<Definition> {
  const kind = findKind(options) ?? 'none'
  assertOptionsFitKind(kind, options)
  const given = 'awsNodeRole' in options ? options : { secretFile: '-', ...options }
  if (options['sessionTokenFile'] === '-' && given['secretFile'] === '-') {
    const what = 'the secret key and the session token both come from stdin'
    throw new UsageError(what, 'it can hold only one', 'name a file for one of them')
  }
  const { message } = await readDefinition('Credential', given, { kind, secretUser: `--${kind}` })
  return { message, paths: Object.keys(message).map(snakeCase) }
}

function assertOptionsFitKind(kind: string, options: GivenOptions): void {
  const other = findOptionOfOtherKind('Credential', options, kind)
  if (other !== undefined) {
    throw new UsageError(
      `--${other.option} needs --${other.owner}`,
      `it is an option of ${other.owner} credentials`,
      `leave it out, or give --${other.owner} with all of its options`,
    )
  }
  if (kind === 'none' && 'secretFile' in options) {
    throw new UsageError(
      '--secret-file needs a kind',
      'a new secret replaces all of the authentication data',
      `give one of --${credentialKinds.join(', --')}`,
    )
  }
}
