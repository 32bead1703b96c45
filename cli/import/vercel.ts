// Turns the "crons" of vercel.json into schedules that call the same paths.

import { z } from 'zod'
import { isObject, parseEntries, labelEntry, validateShape } from './documents.ts'
import { type Draft, translateEntry, type Imported, type ImportOptions } from './draft.ts'
import { refuse, singleCall } from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'
import { createIdCounter } from './schedule-id.ts'

const cron = z.object({ path: z.string().startsWith('/'), schedule: z.string() })

/** The usual upper limit on the duration of a Vercel function. */
const functionTimeout = '800s'

export function importVercel(text: string, options: ImportOptions): Imported {
  if (!/^\s*[{[]/.test(text)) {
    refuse('it is not JSON', 'give vercel.json, or .vercel/output/config.json after "vercel build"')
  }
  const { url = '', credential = 'vercel-cron' } = options
  const site = URL.parse(url)
  if (site === null || !/^https?:$/.test(site.protocol) || site.href !== `${site.origin}/`) {
    refuse('--url is not the address of a site', 'write for example --url https://shop.example.com')
  }
  // One path may have several schedules.
  const nextId = createIdCounter()
  const items = parseEntries(text, []).flatMap((file) => (isObject(file) && file['crons']) || [])
  const entries = items.map((item, at) =>
    translateEntry(labelEntry(item, ['path'], at).replace(/\?.+/s, '?…'), (notes) => {
      const given = validateShape(cron, item, 'vercel.json')
      const id = nextId(`${site.hostname}${given.path.replaceAll('/', '.')}`)
      return { id, ...translateCronEntry(given, { origin: site.origin, credential }, notes) }
    }),
  )
  const notes = [
    `Put CRON_SECRET into the credential: schedctl credential create ${credential} --bearer --allow-host ${site.hostname} …`,
    'Requests have the User-Agent of schedd, not vercel-cron. Redirects are failures.',
    'Deployment Protection and the firewall treat them as any request from outside.',
    'Runs start in their minute; on the Hobby plan they started at any time within the hour.',
    'Only "crons" is read. Remove it when you resume the schedules, or each job runs twice.',
  ]
  return { notes, entries }
}

function translateCronEntry(
  { path, schedule }: z.infer<typeof cron>,
  { origin, credential }: { readonly origin: string; readonly credential: string },
  notes: string[],
): Omit<Draft, 'id'> {
  const fields = splitCronFields(schedule, [5])
  if (fields[2] !== '*' && fields[4] !== '*') {
    refuse(
      'it has both a day of month and a day of week, which Vercel does not deploy',
      'write "*" for one of them',
    )
  }
  // Users' handlers read this header to distinguish several schedules of the same path.
  const headers = { 'x-vercel-cron-schedule': schedule.trim().replaceAll(/\s/g, ' ') }
  const webhook = { url: origin + path, method: 'HTTP_METHOD_GET', headers, credential }
  return {
    timing: { ...translateCron(fields, dialects.posix, notes), timeZone: 'UTC' },
    schedule: { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL', catchup: { mode: 'CATCHUP_MODE_SKIP' } },
    template: { target: { webhook }, retryPolicy: singleCall, attemptTimeout: functionTimeout },
  }
}
