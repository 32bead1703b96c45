// A button that changes all tasks that match a filter. It counts the tasks, asks for confirmation,
// and starts a bulk operation on the server, whose progress is shown by progress.ts. The count is
// proposed as the operation's bound (`maxAffected`): if more tasks match, nothing is changed.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { type ButtonLook, buildButtonAttributes } from '#web/controls/action'
import { assertSucceeded, type Outcome } from '#web/api/actions'
import { failureText, get, path, post } from '#web/api/api'
import { type Field, FieldError, Form, type FormProps, type Values } from '#web/controls/form'
import type { Message } from '#web/messages'
import { notify } from '#web/elements/notices'
import type { Route } from '#web/browser/route'
import { type Filter, toTaskFilterOptions, toTaskQuery } from '../tasks/parts/filter.ts'
import { parseNumberField } from '#web/controls/form-input'
import { describeFilter } from '#web/text/filter-words'
import { plural } from '#web/text/wording'
import { cancel, type FilterKind, fixFields, retry, unfinished } from './bulk-kinds.ts'
import { forceField } from '../tasks/parts/task-actions.ts'
import { countSnoozed } from '../tasks/parts/state-chips.ts'
import { describeEnd, formatNotes } from './operation-words.ts'
import { rerun } from './policy-kinds.ts'
import { watchOperation } from './progress.ts'

const describeUndo = (kind: FilterKind): string =>
  ` Undoing it needs "schedctl op undo"${kind === cancel ? '' : ' and continuous backup'}.`

interface BulkProps extends ButtonLook {
  readonly route: Route
  readonly kind: FilterKind
  readonly filter: Filter
  /** A description of the filter, for pages that do not show the filter itself. */
  readonly subject?: string
  /** Replaces the dialog's title, and proposes no bound, because the action means "all of them". */
  readonly wholeTitle?: string
  readonly after?: (() => unknown) | undefined
}

interface Counted {
  /** The sentences in which a dry run says what it would leave out. */
  readonly notes?: readonly string[]
  /** True if `force` would include tasks that the dry run has left out. */
  readonly offersForce?: boolean
  readonly amount: number
  readonly isLowerBound: boolean
  /** The filter that was used for the count. The page's filter may have changed since. */
  readonly filter: Filter
}

/**
 * The bound to send if the user sets none. An operation with a bound counts its tasks first, so its
 * progress can be shown against a total.
 */
const noBound = Number.MAX_SAFE_INTEGER

export function BulkButton(props: BulkProps): ComponentChildren {
  const [found, setFound] = useState<Counted>()
  const [isCounting, setCounting] = useState(false)
  const open = (answer: Counted): void => {
    if (answer.amount > 0 || answer.isLowerBound || answer.offersForce) setFound(answer)
    else
      notify(
        [`No matching ${props.kind.noun} can be ${props.kind.done}.`, ...(answer.notes ?? [])].join(
          ' ',
        ),
      )
  }
  const onClick = (): void => {
    if (isCounting) return
    setCounting(true)
    void countMatchingTasks(props)
      .then(open, (error: unknown) => notify(failureText(error), true))
      .finally(() => setCounting(false))
  }
  return [
    h(
      'button',
      { ...buildButtonAttributes(props), 'aria-disabled': isCounting, onClick },
      props.label,
    ),
    found && h(Form, { ...buildConfirmationForm(props, found), close: () => setFound(undefined) }),
  ]
}

/** A dry run reads every task, and so would hold up the cancel of a large backlog for seconds. */
const triedCancelsMax = 1_000

async function countMatchingTasks({ route, kind, ...props }: BulkProps): Promise<Counted> {
  if (kind === rerun) return await countByDryRun(route, kind, props.filter)
  const filter = await limitToExisting(route, kind, props.filter)
  const at = path`/v1/namespaces/${route.namespace}/tasks:count`
  const ofKind = kind.noun === 'dead letter' ? { 'filter.states': 'TASK_STATE_FAILED' } : {}
  // Without the cut-off, the server can often count without a scan.
  const answer = await get<'CountTasksResponse'>(at, { ...toTaskQuery(props.filter), ...ofKind })
  // A bulk cancel takes dead letters only if its filter names them.
  const states = kind === cancel && filter.states === undefined ? unfinished : kind.states
  const amount = (answer.byState ?? [])
    .filter(({ state = '' }) => states.test(state))
    .reduce((sum, { count = 0 }) => sum + Number(count), 0)
  if (kind === cancel && (amount <= triedCancelsMax || filter.scheduleId))
    return await countByDryRun(route, kind, props.filter)
  const snoozed = kind.states.test('TASK_STATE_RETRYING') ? countSnoozed(answer) : 0
  const notes =
    snoozed > 0 ? [`The filter matches ${plural(snoozed, 'snoozed or sleeping task')}.`] : []
  if (kind === cancel) notes.push('Matching buffered runs are not counted, but cancelled too.')
  const counted = { amount, isLowerBound: answer.lowerBound === true, filter, notes }
  return kind === retry && amount > 0
    ? { ...counted, ...(await checkHazards(route, filter)) }
    : counted
}

const hasForcible = ({ notes = [] }: Message<'Operation'>): boolean =>
  notes.some(({ code = '' }) => /^(?:COMPENSATED|OUTCOME_FORGOTTEN|CALL_CANCELLED)/.test(code))

/**
 * Asks a dry run what a retry leaves out. Its count is no bound, because the form can change that.
 */
async function checkHazards(route: Route, filter: Filter): Promise<Partial<Counted>> {
  const operation = await runDry(route, retry, filter)
  if (operation.state !== 'OPERATION_STATE_SUCCEEDED')
    return { notes: ['Not all could be checked in time. Any that would do harm are left out.'] }
  return { notes: formatNotes(operation), offersForce: hasForcible(operation) }
}

async function runDry(
  { namespace }: Route,
  kind: FilterKind,
  filter: Filter,
): Promise<Message<'Operation'>> {
  const at = path`/v1/namespaces/${namespace}/` + kind.all.path
  const request = { filter, options: { dryRun: true } }
  const { operation = {} } = await post<'BulkCancelTasksResponse'>(at, request)
  if (operation.error) assertSucceeded(operation)
  return operation
}

/**
 * Counts the affected tasks where the ordinary count would be wrong. A cancel also affects a
 * schedule's buffered runs, and a rerun leaves out some of the tasks that match. Tasks that
 * arrive or end after the dry run are left alone.
 */
async function countByDryRun(route: Route, kind: FilterKind, filter: Filter): Promise<Counted> {
  const operation = await runDry(route, kind, filter)
  const isLowerBound = operation.state !== 'OPERATION_STATE_SUCCEEDED'
  // The bound of a rerun also counts the children that the copies will start.
  const started = operation.notes?.find(({ code }) => code === 'STARTED_AGAIN')
  const amount = Number(operation.totalCount ?? 0) + Number(started?.count ?? 0)
  return {
    amount,
    isLowerBound,
    filter: cutOff(filter, kind === rerun ? 'endTime' : 'createTime', operation.createTime),
    notes: formatNotes(operation),
    offersForce: hasForcible(operation),
  }
}

/**
 * Restricts the filter to the tasks or dead letters that exist now. More may keep arriving, which
 * the user has not agreed to change, and which would exceed the bound. The cut-off is taken from
 * the newest one, because the browser's clock may be wrong.
 */
async function limitToExisting(route: Route, kind: FilterKind, filter: Filter): Promise<Filter> {
  const at = path`/v1/namespaces/${route.namespace}/`
  if (kind.noun === 'task') {
    const query = { orderBy: 'create_time desc', pageSize: '1' }
    // The server refuses this order while it builds its index. Then the bound alone protects.
    const page = await get<'ListTasksResponse'>(`${at}tasks`, query).catch(() => undefined)
    const newest = page?.tasks?.[0]?.createTime
    if (kind !== cancel || newest === undefined) return cutOff(filter, 'createTime', newest)
    // A buffered run counts as created when its schedule was last changed. Somebody who pauses a
    // schedule and then purges its queue would otherwise keep those runs.
    const byChange = { ...query, orderBy: 'update_time desc' }
    const { schedules } = await get<'ListSchedulesResponse'>(`${at}schedules`, byChange)
    const changed = schedules?.[0]?.updateTime ?? newest
    return cutOff(filter, 'createTime', Date.parse(changed) > Date.parse(newest) ? changed : newest)
  }
  const { states: _, retryingKinds: __, ...ofDeadLetters } = filter
  const query = { ...toTaskQuery(ofDeadLetters), pageSize: '1' }
  const { deadLetters } = await get<'ListDeadLettersResponse'>(`${at}deadLetters`, query)
  return cutOff(filter, 'endTime', deadLetters?.[0]?.task?.endTime)
}

/** Leaves out what comes after the time `last`. It never widens the filter. */
function cutOff(filter: Filter, field: 'createTime' | 'endTime', last?: string): Filter {
  if (last === undefined) return filter
  const untilMs = Math.min(Date.parse(last) + 1, Date.parse(filter[field]?.until ?? '') || Infinity)
  return { ...filter, [field]: { ...filter[field], until: new Date(untilMs).toISOString() } }
}

const rateField: Field = { name: 'rate', label: 'Per second', api: 'maxPerSecond', isHalf: true }
const maxField: Field = {
  name: 'max',
  label: 'Do nothing if matches exceed',
  hint: 'no bound',
  api: 'maxAffected',
  isHalf: true,
}

function parseBound(values: Values): number {
  const bound = parseNumberField('max', values['max']) ?? noBound
  // Reject 0, because the server would interpret it as "no bound".
  if (bound < 1) throw new FieldError('max', 'Write at least 1, or leave it empty for no bound.')
  return bound
}

function buildConfirmationForm(
  { route, kind, subject, wholeTitle, after }: BulkProps,
  found: Counted,
): Omit<FormProps, 'close'> {
  const { namespace } = route
  const { verb, noun, done, all, isDangerous = false } = kind
  const { amount, isLowerBound, filter } = found
  const many = `${isLowerBound ? 'At least ' : ''}${plural(amount, noun)}`
  const perSecond = String(all.perSecond ?? '')
  const send = async (values: Values, requestId: string): Promise<Outcome> => {
    const options = {
      maxPerSecond: parseNumberField('rate', values['rate']),
      maxAffected: String(parseBound(values)),
      reason: values['reason'],
      requestId,
    }
    const at = path`/v1/namespaces/${namespace}/` + all.path
    const request = { filter, options, ...all.request?.(values) }
    const { operation = {} } = await post<'BulkRunTasksResponse'>(at, request)
    watchOperation(operation, subject)
    await after?.()
    return { operations: [operation], done: describeEnd(kind) }
  }
  return {
    title: wholeTitle ?? `${verb} all matching ${noun}s`,
    // Keep a separate draft for each filter, so that a new URL that was typed for one set of tasks
    // does not reappear for another.
    subject: subject ?? JSON.stringify(route.query),
    button: `${verb} ${many.toLowerCase()}`,
    intro: [
      subject && [h('strong', null, subject), h('br', null)],
      h('p', null, h('strong', null, describeFilter(namespace, toTaskFilterOptions(filter)))),
      `${many} will be ${done}.${isDangerous ? describeUndo(kind) : ''}`,
      kind.groupNote && ` ${kind.groupNote}`,
      kind.all.note && ` ${kind.all.note}`,
      found.notes?.map((note) => ` ${note}`),
    ],
    isDangerous,
    fields: [
      // The dry run has refused these tasks.
      { ...forceField, offeredAfter: () => found.offersForce === true },
      ...(kind.fields ?? []),
      { ...rateField, hint: perSecond || 'no limit' },
      maxField,
      ...(kind === retry ? fixFields : []),
    ],
    initial: {
      rate: perSecond,
      max: isLowerBound || wholeTitle || amount === 0 ? '' : String(amount),
    },
    command(values) {
      const { rate, max, reason } = values
      return all.command({ namespace, ...toTaskFilterOptions(filter), rate, max, reason }, values)
    },
    send,
  }
}
