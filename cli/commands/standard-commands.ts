// Builds `create`, `update`, `get`, `list` and `delete` for a resource of proto/resources.ts.
// The options of `create` and `update` come from the resource's rows in proto/fields.ts.

import type { MessageOutputs } from '#proto'
import {
  type DefinedMessage,
  type OfferedField,
  offeredFields,
  type ResourceName,
  type ResourceNames,
  resources,
} from '#proto/fields'
import type { MethodName } from '#sdk'
import { clearOption, addClearedPaths } from '../options/clear-option.ts'
import {
  applyListEdit,
  type Entry,
  type ListEdit,
  listEditOptions,
  parseListEdits,
  retryLostRaces,
} from '../options/list-edits.ts'
import { assertChanges, flags } from '../options/request-options.ts'
import {
  type Definition,
  type GivenOptions,
  listClearablePaths,
  readDefinition,
} from '../options/resource-options.ts'
import { tableOptions } from '../options/table-options.ts'
import type { Json, MessageKind } from '../output/output.ts'
import { command, type Options, type OptionTable, type Registration } from '../session/command.ts'
import type { Session } from '../session/session.ts'

interface Help {
  readonly summary?: string
  readonly examples?: readonly string[]
  readonly notes?: string
}

interface WriteSpec<Table> extends Help {
  /** Additional options, which the field table does not declare. */
  readonly options?: Table
  readonly hasDryRun?: boolean
  /** Replaces the usual reading of the options, for rules that involve several of them. */
  readonly read?: (
    options: Options<Table> & GivenOptions,
    session: Session,
    id: string,
  ) => Promise<Definition>
}

interface CreateSpec<Table> extends WriteSpec<Table> {
  /** Returns a remark for the user, which is printed after a success. */
  readonly advise?: (options: GivenOptions, namespace: string, id: string) => string | undefined
}

interface UpdateSpec<Table> extends WriteSpec<Table> {
  /** The option that is suggested to a user who gave none. */
  readonly sampleOption: string
  /** The example in the help of `--clear`. Without it, the command has no `--clear`. */
  readonly sampleClear?: string
}

/** Prints the outcome of a `create` or an `update`. */
type Report<Resource> = (session: Session, resource: Resource, summary: string) => Promise<void>

/**
 * The commands of a resource that has rows in the field table. Webhook secrets have none, so they
 * cannot use the standard `create` and `update`.
 */
type Editable = StandardCommands<ResourceName & DefinedMessage>

export class StandardCommands<Name extends ResourceName> {
  private readonly name: Name
  private readonly names: ResourceNames
  private readonly view: MessageKind
  private readonly report: Report<never>

  constructor(name: Name, view: MessageKind, report?: Report<MessageOutputs[Name] | null>) {
    this.name = name
    this.names = resources[name]
    this.view = view
    this.report = report ?? (({ done }, resource, summary) => done(view, resource, summary))
  }

  create<Table extends OptionTable>(this: Editable, spec: CreateSpec<Table>): Registration {
    const { noun, field } = this.names
    return command({
      usage: 'create <id>',
      summary: `create a ${noun}`,
      ...spec,
      options: listWriteOptions(spec, offeredFields(this.name)),
      run: async (session, options: GivenOptions, id) => {
        const { message } = await (spec.read?.(options as never, session, id) ??
          readDefinition(this.name, options, { isNew: true }))
        const created = await this.send(session, 'Create', {
          [field]: { ...message, ...this.identify(session, id) },
        })
        if (session.given.dryRun)
          return session.out.note(`${noun} ${id} would be created (dry run)`)
        await this.report(session, created as never, `${noun}/${id} created`)
        const advice = spec.advise?.(options, session.namespace, id)
        if (advice !== undefined) session.out.note(advice)
      },
    })
  }

  update<Table extends OptionTable>(this: Editable, spec: UpdateSpec<Table>): Registration {
    const { noun } = this.names
    const mutable = offeredFields(this.name).filter(({ isImmutable }) => !isImmutable)
    return command({
      usage: 'update <id>',
      summary: `change the given fields of a ${noun}`,
      ...spec,
      options: {
        ...listWriteOptions(spec, mutable),
        ...listEditOptions(mutable),
        ...(spec.sampleClear !== undefined && clearOption(spec.sampleClear)),
        ...flags.etag,
      },
      run: async (session, options, id) => {
        const given = await (spec.read?.(options as never, session, id) ??
          readDefinition(this.name, options))
        const edits = parseListEdits(mutable, options)
        const set = [...new Set([...given.paths, ...edits.map(({ path }) => path)])]
        const clearable = { of: `a ${noun}`, paths: listClearablePaths(this.name) }
        const paths = addClearedPaths(set, options.clear, clearable)
        assertChanges(paths, spec.sampleOption)
        const change = { ...given.message, ...this.identify(session, id), etag: options.etag ?? '' }
        const write = (resource: object) =>
          this.send(session, 'Update', { [this.names.field]: resource, updateMask: { paths } })
        const updated = await (edits.length === 0
          ? write(change)
          : retryLostRaces(options, async () =>
              write(await this.editLists(session, id, change, edits)),
            ))
        if (session.given.dryRun)
          return session.out.note(`${noun} ${id} would be changed (dry run)`)
        await this.report(session, updated as never, `${noun}/${id} changed: ${paths.join(', ')}`)
      },
    })
  }

  get(help: Help = {}): Registration {
    return command({
      usage: 'get <id>',
      summary: `show a ${this.names.noun}`,
      ...help,
      run: async (session, _, id) => {
        await session.show(this.view, await this.send(session, 'Get', this.identify(session, id)))
      },
    })
  }

  list(help: Help = {}): Registration {
    const { noun, listField, isOfCluster } = this.names
    const method: `List${ResourceName}s` = `List${this.name}s`
    return command({
      usage: 'list',
      summary: `list ${noun}s`,
      ...help,
      run: ({ list, namespace }) =>
        list(this.view, method, listField as never, isOfCluster ? {} : { namespace }),
    })
  }

  delete(spec: Help & { readonly summary: string; readonly hasEtag?: boolean }): Registration {
    return command({
      usage: 'delete <id>',
      ...spec,
      options: { ...flags.ifExists, ...(spec.hasEtag && flags.etag), ...flags.requestId },
      run: async (session, { ifExists: allowMissing = false, etag = '' }, id) => {
        await this.send(session, 'Delete', { ...this.identify(session, id), etag, allowMissing })
        session.out.line(`${this.names.noun}/${id} deleted`)
      },
    })
  }

  /** Completes a change with the edited lists, and with the etag of the version that they are of. */
  private async editLists(
    session: Session,
    id: string,
    change: Json,
    edits: readonly ListEdit[],
  ): Promise<object> {
    const read = await session.callQuietly(
      `Get${this.name}` as MethodName,
      this.identify(session, id),
    )
    const stored = (read as Json)[this.names.field] as Json
    const isRepeat = session.given.requestId !== undefined
    const lists = edits.map((edit) => {
      const { path } = edit.field
      // An uploaded iCalendar file replaces a calendar's dates, and the options add to the file's.
      const isReplaced = change['ics'] !== undefined && path !== 'weekdays'
      return [
        path,
        applyListEdit(isReplaced ? [] : (stored[path] as Entry[]), edit, isRepeat),
      ] as const
    })
    return { ...change, ...Object.fromEntries(lists), etag: change['etag'] || stored['etag'] }
  }

  /** The fields by which a request names one resource. */
  private identify({ namespace }: Session, id: string): object {
    return { namespace, [this.names.idField]: id }
  }

  /** Calls a standard method, and returns the resource in its response. */
  private async send(session: Session, verb: string, request: object): Promise<object | null> {
    const whole: object = session.given.dryRun ? { ...request, validateOnly: true } : request
    const response = (await session.write(`${verb}${this.name}` as MethodName, whole)) as Json
    return response[this.names.field] ?? null
  }
}

function listWriteOptions(
  { options, hasDryRun }: Omit<WriteSpec<OptionTable>, 'read'>,
  fields: readonly OfferedField[],
) {
  return {
    ...options,
    ...tableOptions(fields),
    ...flags.requestId,
    ...(hasDryRun && flags.validate),
  }
}
