// Turns Kubernetes CronJobs into schedules for workers. schedd runs no containers, so the pod
// template, with its variables and secrets, is not copied.

import { z } from 'zod'
import { apiLimits } from '#proto'
import { readDuration } from '#proto/read'
import { count, isObject, parseEntries, labelEntry, validateShape } from './documents.ts'
import {
  chooseFallbackZone,
  clampDuration,
  type Draft,
  translateEntry,
  toValidId,
  type Imported,
} from './draft.ts'
import { type ImportOptions, intervalTiming, longestAttempt, longestWindow } from './draft.ts'
import { refuse, type Timing } from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'
import { repairManifests } from './manifests.ts'

const cronJob = z.object({
  metadata: z.object({ name: z.string().min(1), namespace: z.string().nullish() }),
  spec: z.object({
    schedule: z.string(),
    timeZone: z.string().nullish(),
    concurrencyPolicy: z.enum(['Allow', 'Forbid', 'Replace']).nullish(),
    startingDeadlineSeconds: count.nullish(),
    suspend: z.boolean().nullish(),
  }),
})

const overlapPolicies = {
  Allow: 'OVERLAP_POLICY_ALLOW_ALL',
  // Kubernetes starts the newest run that it held back as soon as the running one ends.
  Forbid: 'OVERLAP_POLICY_BUFFER_ONE',
  Replace: 'OVERLAP_POLICY_CANCEL_OTHER',
} as const

export function importKubernetes(text: string, options: ImportOptions): Imported {
  const repeated = new Set<string>()
  const items = parseEntries(repairManifests(text), ['items'], {
    onRepeatedKey: (line, name) =>
      repeated.add(`Line ${line} repeats the key "${name}". As in kubectl, the last one counts.`),
  })
  const isOther = (item: unknown): boolean =>
    isObject(item) && typeof item['kind'] === 'string' && item['kind'] !== 'CronJob'
  const entries = items
    .filter((item) => !isOther(item))
    .map((item, at) =>
      translateEntry(labelEntry(isObject(item) ? item['metadata'] : item, ['name'], at), (notes) =>
        translateCronJob(
          validateShape(cronJob, item, '"kubectl get cronjobs -o yaml"'),
          options,
          notes,
        ),
      ),
    )
  const notes = [
    'schedd runs no containers. Each schedule needs a worker that starts the Job and waits.',
    'backoffLimit and activeDeadlineSeconds stay with the Job. schedd waits for it for 24 hours.',
    'Without startingDeadlineSeconds and with "Allow", runs add up while no worker is connected.',
    ...repeated,
  ]
  const otherCount = items.length - entries.length
  if (otherCount > 0) notes.push(`Objects that are not CronJobs were passed over: ${otherCount}.`)
  return { notes, entries }
}

type CronJob = z.infer<typeof cronJob>

function translateCronJob(
  { metadata, spec }: CronJob,
  options: ImportOptions,
  notes: string[],
): Draft {
  const id = toValidId(`${metadata.namespace || 'default'}.${metadata.name}`)
  const { catchupWindowMsMin, catchupWindowMsMax } = apiLimits
  const limits = [catchupWindowMsMin, catchupWindowMsMax] as const
  const seconds = spec.startingDeadlineSeconds ?? undefined
  const deadline =
    seconds === undefined
      ? seconds
      : clampDuration('The starting deadline', seconds * 1_000, limits, notes)
  return {
    id,
    timing: translateTiming(spec, options, notes),
    wasDisabled: spec.suspend === true,
    schedule: {
      overlapPolicy: overlapPolicies[spec.concurrencyPolicy ?? 'Allow'],
      catchup: { mode: 'CATCHUP_MODE_ONCE', window: deadline ?? longestWindow },
    },
    template: {
      target: { worker: { handler: id } },
      retryPolicy: { maxAttempts: 1 },
      startDeadline: deadline,
      attemptTimeout: longestAttempt,
    },
  }
}

function translateTiming(spec: CronJob['spec'], options: ImportOptions, notes: string[]): Timing {
  const [, zone, expression = ''] =
    /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(spec.schedule.trim()) ?? []
  if (expression.startsWith('@every ')) {
    const every = readDuration(expression.slice('@every '.length))
    if (!every.ok) refuse(every.wrong, every.howToFix)
    notes.push('@every counted from the last run; here it counts from 1970, so the times shift.')
    return intervalTiming(every.value, 0)
  }
  return {
    ...translateCron(splitCronFields(expression, [5]), dialects.kubernetes, notes),
    timeZone:
      zone ?? (spec.timeZone || chooseFallbackZone('kube-controller-manager', options, notes)),
    gap: 'SKIP',
    overlap: 'BOTH',
  }
}
