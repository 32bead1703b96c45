// Creates a sample through a job of the Node SDK. The names of the options are stated here again,
// instead of being taken from the generator, so that the test notices a mistake there.

import { application, job, type SchedulerClient } from '#sdk'

type Fields = Readonly<Record<string, unknown>>

const names: Readonly<Record<string, string>> = {
  taskId: 'id',
  delayMs: 'in',
  attemptTimeoutMs: 'timeout',
  maxAttempts: 'attempts',
  waitsMs: 'after',
}

/** `definition` and `input` are written as inputs of the plain client. Returns the new id. */
export async function createByJob(
  client: SchedulerClient,
  definition: Fields,
  input: Fields,
): Promise<string> {
  const sample = job('sample', toOptions(definition))
  application({ name: 'every-field', jobs: [sample], client })
  const { scheduleId, ...fields } = input
  if (typeof scheduleId !== 'string') return (await sample.enqueue(undefined, toOptions(fields))).id
  await sample.schedule(scheduleId, toOptions(fields), undefined)
  return scheduleId
}

const toOptions = (input: Fields): object => Object.fromEntries(Object.entries(input).map(toOption))

function toOption([name, value]: [string, unknown]): [string, unknown] {
  if (name === 'deliveryGuarantee') return ['atMostOnce', value === 'AT_MOST_ONCE']
  if (name === 'intervals') return ['every', (value as Fields[])[0]?.['everyMs']]
  if (name === 'rrules') return ['rrule', (value as string[])[0]]
  if (name === 'retry' || name === 'catchup') return [name, toOptions(value as Fields)]
  const option = names[name] ?? name.replace(/Ms$/, '')
  if (name.endsWith('Ms') && typeof value === 'number') return [option, `${value}ms`]
  const isChoice = typeof value === 'string' && /^[A-Z_]+$/.test(value)
  return [option, isChoice ? value.toLowerCase().replaceAll('_', '-') : value]
}
