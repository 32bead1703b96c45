// The settings tab that exports a namespace's resources as YAML or JSON, and applies such a file.
// Changes are applied only after the user has seen them as a diff.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { buildActionKey, forgetRequest, runAction } from '#web/api/actions'
import { ApiError, failureText, path, post } from '#web/api/api'
import { callout, card, commandLine, sideBySide } from '#web/controls/controls'
import { download } from '#web/controls/download'
import { count } from '#web/text/format'
import type { Message } from '#web/messages'
import { listAll } from '#web/resources/resource-list'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { plural } from '#web/text/wording'
import { useKeptInput } from '#web/browser/kept-input'
import { describeLeftOut, findDeletionObstacles, renderChange } from './resource-changes.ts'
import type * as ResourceFile from './resource-file.ts'

type Change = Message<'ResourceChange'>
type Format = 'yaml' | 'json'

interface Input {
  readonly text: string
  /**
   * A label selector. Matching resources that are missing from the file are deleted. If it is
   * empty, nothing is deleted.
   */
  readonly prune: string
}

interface Outcome {
  readonly tone: string
  readonly text: string
  readonly note?: string
  readonly changes?: readonly Change[]
  readonly awaitsConfirmation?: true
}

type Editor = ReturnType<typeof useEditor>

/**
 * Loads the file parser on demand. Its YAML library is larger than all the settings pages.
 */
const loadFileParser = (): Promise<typeof ResourceFile> =>
  import('./resource-file.ts').catch(() => {
    throw new Error('The part of the page that reads files did not load. Reload the page.')
  })

export function ExportAndApply({ route: { namespace }, session }: PageProps): ComponentChildren {
  const at = path`/v1/namespaces/${namespace}/resources`
  const editor = useEditor(namespace)
  const { button, write } = editor
  const exported = async (format: Format): Promise<string> =>
    (await loadFileParser()).formatResourceFile(await listAll(at, 'resources'), format)
  const save = (format: Format): ComponentChildren =>
    button(`Download ${format.toUpperCase()}`, async () =>
      download(`${namespace}.${format}`, await exported(format)),
    )
  const exporting = card(
    { title: 'Export', actions: [save('yaml'), save('json')] },
    h(
      'p',
      null,
      'Queues, schedules, calendars, connections and rules, ' +
        'for version control or another cluster. Secrets stay behind.',
    ),
    commandLine(`${schedctl('export', [], { namespace })} > resources.yaml`),
  )
  if (!session.mayCall('ConfigService/ApplyResources', namespace)) return exporting
  const load = button('Load the current state', async () => write({ text: await exported('yaml') }))
  const editing = card({ title: 'Apply', actions: load }, renderInputs(editor, at, namespace))
  return [exporting, sideBySide(editing, card('Changes', renderChanges(editor, at, namespace)))]
}

function renderInputs(
  { input, write, run, button }: Editor,
  at: string,
  namespace: string,
): ComponentChildren {
  const open = ({ currentTarget }: Event): void => {
    const control = currentTarget as HTMLInputElement
    const chosen = [...(control.files ?? [])]
    // Only the editor's text is applied. If the control kept the files, the browser would report no
    // change when the user corrects them on disk and chooses them again.
    control.value = ''
    if (chosen.length > 0)
      run(async () => write({ text: await (await loadFileParser()).readFiles(chosen) }))
  }
  const bound = (name: keyof Input) => ({
    value: input[name],
    spellcheck: false,
    onInput: ({ currentTarget }: Event) =>
      write({ [name]: (currentTarget as HTMLInputElement).value }),
  })
  const picker = { type: 'file', accept: '.yaml,.yml,.json', multiple: true } as const
  const help =
    'Only kinds that the file has, and only with these labels. Empty: nothing is deleted.'
  return h(
    'div',
    { class: 'stack' },
    h('input', { ...picker, 'aria-label': 'Open files', onChange: open }),
    h('textarea', {
      class: 'resource-file',
      'aria-label': 'Resources as YAML or JSON',
      ...bound('text'),
      placeholder: 'resources:\n  - queue:\n      queueId: mail',
    }),
    h(
      'div',
      { class: 'field' },
      h('label', { for: 'prune' }, 'Delete what the file leaves out'),
      h('input', {
        id: 'prune',
        type: 'text',
        placeholder: 'from=git',
        'aria-describedby': 'prune-help',
        ...bound('prune'),
      }),
      h('p', { id: 'prune-help', class: 'note' }, help),
    ),
    h(
      'div',
      { class: 'actions' },
      button('Show changes', () => preview(namespace, at, input)),
    ),
  )
}

function renderChanges({ input, outcome, button }: Editor, at: string, namespace: string) {
  const deletedCount = countChanges(outcome?.changes ?? [], 'DELETE')
  const [label, look] =
    deletedCount === 0
      ? ['Apply', 'main']
      : [`Apply, and delete ${count(deletedCount)}`, 'main dangerous']
  const accept = outcome?.awaitsConfirmation && button(label, () => apply(at, input, outcome), look)
  const pruning = { prune: input.prune.trim(), maxDeletions: deletedCount || undefined }
  return h(
    'div',
    { class: 'stack' },
    h(
      'div',
      { role: 'status', style: { whiteSpace: 'pre-line' } },
      outcome
        ? callout(outcome.tone, outcome.text, accept)
        : 'Nothing changes before you have seen it here.',
    ),
    outcome?.note && h('p', { class: 'note' }, outcome.note),
    outcome?.changes?.map(renderChange),
    commandLine(schedctl('apply', [], { file: 'resources.yaml', ...pruning, namespace })),
  )
}

const noInput: Input = { text: '', prune: '' }

function useEditor(namespace: string) {
  const [input, setInput] = useKeptInput(`apply ${namespace}`, noInput)
  // Store each diff with the input that produced it, so that editing the input hides the diff.
  const [shown, setShown] = useState<{
    readonly of: Input
    readonly outcome: Outcome | undefined
  }>()
  const [isBusy, setBusy] = useState(false)
  const run = (act: () => Promise<Outcome | undefined>): void => {
    if (isBusy) return
    setBusy(true)
    void act()
      .catch((error: unknown) => ({ tone: 'bad', text: failureText(error) }))
      .then((outcome) => setShown({ of: input, outcome }))
      .finally(() => setBusy(false))
  }
  const write = (change: Partial<Input>): undefined => {
    setInput((before) => ({ ...before, ...change }))
  }
  const button = (label: string, act: () => Promise<Outcome | undefined>, look = '') =>
    h(
      'button',
      { type: 'button', class: look, 'aria-disabled': isBusy, onClick: () => run(act) },
      label,
    )
  return { input, write, run, button, outcome: shown?.of === input ? shown.outcome : undefined }
}

async function send(at: string, { text, prune }: Input, fields: object): Promise<Change[]> {
  const { resourcesIn, placeOf, refuseDoubts } = await loadFileParser()
  const written = resourcesIn(text)
  const resources = written.map(({ value }) => value)
  try {
    const request = { resources, pruneLabelSelector: prune.trim(), ...fields }
    const { changes = [] } = await post<'ApplyResourcesResponse'>(`${at}:apply`, request)
    // The page applies only what a dry run has shown.
    if ('dryRun' in fields) refuseDoubts(written, changes)
    // List deletions first, because they most need the user's review.
    return changes
      .filter(({ action }) => action !== 'CHANGE_ACTION_NONE')
      .toSorted((a, b) => countChanges([b], 'DELETE') - countChanges([a], 'DELETE'))
  } catch (error) {
    if (!(error instanceof ApiError) || error.violations.length === 0) throw error
    const lines = error.violations.map(
      (one) => `${placeOf(one.field, written)}: ${one.description}`,
    )
    throw new Error(lines.join('\n'), { cause: error })
  }
}

const resources = (amount: number): string => plural(amount, 'resource')
const countChanges = (changes: readonly Change[], action: 'CREATE' | 'UPDATE' | 'DELETE'): number =>
  changes.filter((change) => change.action === `CHANGE_ACTION_${action}`).length

async function plan(at: string, input: Input): Promise<Outcome> {
  const changes = await send(at, input, { dryRun: true })
  if (changes.length === 0) return { tone: 'good', text: 'The cluster matches the file.' }
  const parts = (['CREATE', 'UPDATE', 'DELETE'] as const)
    .filter((action) => countChanges(changes, action) > 0)
    .map((action) => `${count(countChanges(changes, action))} ${action.toLowerCase()}d`)
  const text = `${resources(changes.length)} would change: ${parts.join(', ')}.`
  const tone = countChanges(changes, 'DELETE') > 0 ? 'warn' : 'busy'
  return { tone, text, changes, awaitsConfirmation: true }
}

/** Adds to the plan what a dry run does not tell: which resources stay, and which cannot go. */
async function preview(namespace: string, at: string, input: Input): Promise<Outcome> {
  const planned = await plan(at, input)
  const { changes = [] } = planned
  const obstacles = await findDeletionObstacles(namespace, changes)
  if (obstacles.length > 0) return { tone: 'bad', text: obstacles.join('\n'), changes }
  const written = (await loadFileParser()).resourcesIn(input.text).map(({ value }) => value)
  const note = describeLeftOut(await listAll(at, 'resources'), written, changes)
  if (note === '') return planned
  return { ...planned, note, ...(changes.length === 0 && { text: 'Nothing would change.' }) }
}

/**
 * Applies the changes that the user confirmed. A file has no etags, so this detects concurrent
 * changes by computing the diff again and comparing it.
 */
async function apply(at: string, input: Input, agreed: Outcome): Promise<Outcome> {
  const now = await plan(at, input)
  if (now.changes === undefined) return now
  if (JSON.stringify(now.changes) !== JSON.stringify(agreed.changes)) {
    const news = 'Somebody changed these resources meanwhile. Nothing was applied.'
    return { ...now, tone: 'warn', text: `${news} Now ${now.text}` }
  }
  // Never delete more than the diff showed. If it showed no deletions, turn pruning off, because
  // the server would replace a limit of 0 with its default.
  const maxDeletions = countChanges(now.changes, 'DELETE')
  const bounded = maxDeletions === 0 ? { ...input, prune: '' } : input
  let changes: Change[] = []
  const act = async (requestId: string): Promise<string> => {
    changes = await send(at, bounded, { maxDeletions, requestId })
    return ''
  }
  // The plan that was just made has shown what an earlier attempt without an answer has changed.
  const key = buildActionKey('Apply')
  forgetRequest(key)
  await runAction({ key, name: 'Apply', act })
  const failedCount = changes.filter(({ error }) => error !== undefined).length
  if (failedCount === 0)
    return { tone: 'good', text: `Changed ${resources(changes.length)}.`, changes }
  return { tone: 'bad', text: `${failedCount} of ${resources(changes.length)} failed.`, changes }
}
