// `schedctl key …`, `subject …` and `whoami`: who may do what.

import type { Command } from 'commander'
import { callerKind, grantOf, keyKind, subjectKind } from '../access-kinds.ts'
import { collect, orEmpty } from '../collect.ts'
import { UsageError } from '../failure.ts'
import { jsonOf } from '../message-json.ts'
import { pagesOf } from '../pages.ts'
import { runCommand, type Session } from '../session.ts'
import { parseDuration } from '../times.ts'

interface KeyOptions {
  readonly grant: readonly string[]
  readonly description?: string
  readonly expiresIn?: string
  readonly requestId?: string
}

const grantHelp = 'namespace=role, or a role in all of them; repeatable'

export function registerKey(program: Command): void {
  const key = program.command('key').description('API keys: who may do what')
  key
    .command('create')
    .description('create a key; it is shown this once')
    .option('--grant <role>', grantHelp, collect, [])
    .option('--description <text>', 'for people', orEmpty)
    .option('--expires-in <duration>', 'it ends after this, for example 90d')
    .option('--request-id <id>', 'of an earlier run of this command: it shows the same key again')
    .action((options: KeyOptions, command: Command) =>
      runCommand(command, (s) => create(s, options)),
    )
  key
    .command('update <id>')
    .description('change what is named, and nothing else')
    .option('--grant <role>', `${grantHelp}; takes the place of all roles`, collect, [])
    .option('--description <text>', 'for people', orEmpty)
    .option('--expires-in <duration>', 'from now on')
    .action((id: string, options: KeyOptions, command: Command) =>
      runCommand(command, (s) => update(s, id, options)),
    )
  key
    .command('get <id>')
    .description('show what is known of a key, not the key')
    .action((id: string, _: object, command: Command) =>
      runCommand(command, async (s) => {
        const { apiKey } = await s.call('GetApiKey', { apiKeyId: id })
        await s.out.one(keyKind, await jsonOf('ApiKey', apiKey))
      }),
    )
  key
    .command('list')
    .description('list keys')
    .action((_: object, command: Command) => runCommand(command, list))
  key
    .command('delete <ids...>')
    .description('revoke keys; within a second no node takes them')
    .action((ids: readonly string[], _: object, command: Command) =>
      runCommand(command, async (s) => {
        for (const apiKeyId of ids) {
          await s.call('DeleteApiKey', { apiKeyId })
          s.out.line(`key/${apiKeyId} deleted`)
        }
      }),
    )
  registerSubject(program)
  program
    .command('whoami')
    .description('who you are to the cluster, and what you may do')
    .action((_: object, command: Command) =>
      runCommand(command, async (s) => {
        await s.out.one(
          callerKind,
          await jsonOf('GetCallerResponse', await s.call('GetCaller', {})),
        )
      }),
    )
}

function registerSubject(program: Command): void {
  const subject = program
    .command('subject')
    .description('what clients with a certificate may do, by the name in it')
  subject
    .command('set <name>')
    .description('say what it may do, instead of before; without --grant: nothing')
    .option('--grant <role>', grantHelp, collect, [])
    .action((name: string, options: Pick<KeyOptions, 'grant'>, command: Command) =>
      runCommand(command, async (s) => {
        const grants = options.grant.map(grantOf)
        await s.call('SetSubjectGrants', { subject: name, grants })
        s.out.line(`subject/${name} ${grants.length === 0 ? 'may do nothing' : 'updated'}`)
      }),
    )
  subject
    .command('list')
    .description('list subjects')
    .action((_: object, command: Command) =>
      runCommand(command, async (s) => {
        const pages = pagesOf(async (page) => {
          const { subjects, nextPageToken } = await s.call('ListSubjectGrants', page)
          const items = await Promise.all(subjects.map((one) => jsonOf('SubjectGrants', one)))
          return { items, nextPageToken }
        })
        await s.out.list(subjectKind, pages)
      }),
    )
}

async function create(session: Session, options: KeyOptions): Promise<void> {
  if (options.grant.length === 0) {
    throw new UsageError('--grant is needed', 'a key without a role may do nothing', grantHelp)
  }
  const { requestId } = options
  const answer = await session.call('CreateApiKey', { apiKey: fieldsOf(options) }, { requestId })
  const apiKey = await jsonOf('ApiKey', answer.apiKey)
  const id = String(apiKey['apiKeyId'])
  const told = `key/${id} created; this is it, shown only now:\n${answer.key}`
  await session.out.done(keyKind, { ...apiKey, key: answer.key }, told)
}

async function update(session: Session, apiKeyId: string, options: KeyOptions): Promise<void> {
  const apiKey = { apiKeyId, ...fieldsOf(options) }
  if (Object.keys(apiKey).length === 1) {
    throw new UsageError('nothing to change', 'no option was given', 'see --help for what there is')
  }
  const answer = await session.call('UpdateApiKey', { apiKey })
  await session.out.done(keyKind, await jsonOf('ApiKey', answer.apiKey), `key/${apiKeyId} updated`)
}

function fieldsOf({ grant, description, expiresIn }: KeyOptions) {
  const ms = expiresIn === undefined ? undefined : parseDuration(expiresIn, '--expires-in')
  return {
    ...(grant.length === 0 ? {} : { grants: grant.map(grantOf) }),
    ...(description === undefined ? {} : { description }),
    ...(ms === undefined
      ? {}
      : { expireTime: { seconds: Math.ceil((Date.now() + ms) / 1_000), nanos: 0 } }),
  }
}

async function list(session: Session): Promise<void> {
  const pages = pagesOf(async (page) => {
    const { apiKeys, nextPageToken } = await session.call('ListApiKeys', page)
    return { items: await Promise.all(apiKeys.map((key) => jsonOf('ApiKey', key))), nextPageToken }
  })
  await session.out.list(keyKind, pages)
}
