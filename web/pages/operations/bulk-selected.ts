// The buttons that apply a bulk action to the selected tasks, a few API calls at a time. Closing
// the form stops the action.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { ApiError, failureText } from '#web/api/api'
import { meter, selectionBar, type useSelection } from '#web/controls/controls'
import { Form, type Values } from '#web/controls/form'
import { count } from '#web/text/format'
import type { Task } from '#web/messages'
import type { PageProps } from '#web/api/session'
import { plural } from '#web/text/wording'
import { forceField, isRepairRefused } from '../tasks/parts/task-actions.ts'
import type { BulkKind } from './bulk-kinds.ts'

const callsAtOnceMax = 4
/** These error statuses mean that the task has changed or was deleted since it was listed. */
const conflictStatuses = ['ABORTED', 'FAILED_PRECONDITION', 'NOT_FOUND']

interface SelectedProps extends PageProps {
  readonly kinds: readonly BulkKind[]
  readonly rows: readonly Task[]
  readonly selection: ReturnType<typeof useSelection>
  readonly after: () => Promise<void>
}

/** The tasks as they were when the form opened, and the ids of the tasks processed so far. */
interface Batch {
  readonly kind: BulkKind
  readonly tasks: readonly Task[]
  readonly changed: Set<string>
  readonly unchanged: Set<string>
  isStopped: boolean
}

export function SelectedActions(props: SelectedProps): ComponentChildren {
  const { route, session, kinds, rows, selection, after } = props
  const [batch, setBatch] = useState<Batch>()
  const selected = rows.filter(({ taskId = '' }) => selection.has(taskId))
  const buttons = kinds.map((kind) => {
    const tasks = selected.filter(
      (task) => kind.states.test(task.state ?? '') && !kind.leavesOut?.(task),
    )
    if (tasks.length === 0 || !session.mayCall(kind.each.method, route.namespace)) return null
    const onClick = (): void =>
      setBatch({
        kind,
        tasks,
        changed: new Set(),
        unchanged: new Set(),
        isStopped: false,
      })
    const look = { type: 'button', class: kind.isDangerous ? 'dangerous' : '' } as const
    return h('button', { ...look, onClick }, `${kind.verb} ${count(tasks.length)}`)
  })
  const close = (): void => {
    if (batch === undefined) return
    batch.isStopped = true
    selection.set([...batch.changed, ...batch.unchanged], false)
    setBatch(undefined)
    void after()
  }
  // Render the form outside the selection bar, which disappears when the changed rows leave the
  // list.
  return [
    selectionBar(selection, ...buttons),
    batch && h(BatchForm, { batch, namespace: route.namespace, close }),
  ]
}

function BatchForm(props: {
  readonly batch: Batch
  readonly namespace: string
  readonly close: () => void
}): ComponentChildren {
  const { batch, namespace, close } = props
  const { kind, tasks } = batch
  const { verb, noun, done, isDangerous = false } = kind
  const [doneCount, setDoneCount] = useState(0)
  const many = plural(tasks.length, noun)
  const ids = tasks.map(({ taskId = '' }) => taskId)
  const progress = [
    h('p', null, `${count(doneCount)} of ${many} done.`),
    meter(doneCount, tasks.length, 'Progress'),
  ]
  const hasGroups = tasks.some(({ awaited, started }) => awaited ?? started)
  const note = hasGroups && kind.groupNote ? ` ${kind.groupNote}` : ''
  const warning = isDangerous ? ' This cannot be undone.' : ''
  return h(Form, {
    title: `${verb} the selected ${noun}s`,
    subject: ids.join(),
    button: `${verb} ${many}`,
    intro: doneCount > 0 ? progress : `${many} will be ${done}.${warning}${note}`,
    isDangerous,
    fields: [forceField, ...(kind.fields ?? [])],
    command: (values) => kind.each.command(ids, namespace, values),
    send: (values, requestId) => changeEach(batch, { values, requestId }, setDoneCount),
    close,
  })
}

/**
 * Stops at the first error, but not at a refused retry. Sending the form again continues with the
 * tasks that are left.
 */
async function changeEach(
  batch: Batch,
  { values, requestId }: { readonly values: Values; readonly requestId: string },
  onProgress: (doneCount: number) => void,
): Promise<string> {
  const { kind, tasks, changed, unchanged } = batch
  const left = tasks.filter(({ taskId = '' }) => !changed.has(taskId) && !unchanged.has(taskId))
  const errors: unknown[] = []
  const refusals: string[] = []
  const work = async (): Promise<void> => {
    for (let task = left.shift(); task && !batch.isStopped && !errors[0]; task = left.shift()) {
      const { taskId = '' } = task
      try {
        const isChanged = await kind.each.change(
          task,
          values,
          `${requestId}-${tasks.indexOf(task)}`,
        )
        ;(isChanged ? changed : unchanged).add(taskId)
      } catch (error) {
        if (isRepairRefused(error)) refusals.push(failureText(error))
        else if (error instanceof ApiError && conflictStatuses.includes(error.status))
          unchanged.add(taskId)
        else errors.push(error)
      }
      onProgress(changed.size + unchanged.size)
    }
  }
  await Promise.all(Array.from({ length: callsAtOnceMax }, work))
  const summary = `${plural(changed.size, kind.noun)} ${kind.done}.`
  if (errors.length > 0) {
    const [cause] = errors
    throw changed.size === 0 ? cause : new Error(`${summary} ${failureText(cause)}`, { cause })
  }
  if (refusals.length > 0) {
    const refusal = new ApiError('FAILED_PRECONDITION', [summary, ...refusals].join(' '))
    throw Object.assign(refusal, { reason: 'REPAIR_REFUSED' })
  }
  if (unchanged.size === 0) return summary
  return `${summary} ${count(unchanged.size)} had changed meanwhile: left out.`
}
