// Rewords the API's messages for dashboard users, by replacing the names of methods, fields and enum
// values, and character classes, with plain words. Messages also quote the user's own ids, such as
// `send_mail`, so a name is replaced only if its place or its form shows that it is ours.

import { capitalized } from '../text/wording.ts'

/** The path with which a line about one field begins, such as `schedule.spec.cron[0]: `. */
const leadingPath = /^[a-z]+(?:[._][a-z]+|\[\d+\])+(?=: )/gm

/** Matches the names of fields and enum values that the API's messages use within a sentence. */
const ownName = new RegExp(
  String.raw`(?<![\w"/.=?&-])(?:` +
    [
      '(?:max|min)_(?:age|attempts|backoff|catchup_runs|deletions|dispatches_per_second)',
      '(?:start|end|schedule|nominal)_time|time_zone|start_deadline|short_months|misfire_grace',
      'ics_(?:url|only|except)|exclude_(?:times|dates)|(?:task|schedule|queue|request)_id',
      'update_pending_tasks|new_idempotency_key|signing_secret|allowed_hosts|retry_policy',
      'backoff_multiplier|after_consecutive_failures|http_statuses|error_types|role_arn',
      '(?:ALLOW|BUFFER|CANCEL|TERMINATE)_(?:ALL|ONE|OTHER)|CONSECUTIVE_FAILURES|LAST_DAY|(?<=to )SKIP',
    ].join('|') +
    String.raw`)(?![\w"=-])`,
  'g',
)

const toWords = (name: string): string => name.replaceAll('_', ' ').toLowerCase()

/** The dashboard's words for the options and methods that messages recommend. */
const phrases: readonly (readonly [RegExp, string])[] = [
  [/ \((?:--[a-z-]+|only_settled)\)/g, ''],
  [/\bset force\b/g, 'force it'],
  [/\bgive the id and --force/g, 'force a retry on its own page'],
  [/\bneeds its id and --force/g, 'has to be forced on this page'],
  [/(?<= )--force\b/g, 'force'],
  [/(?<= )--new-key\b/g, 'a new idempotency key'],
  [/ with "task steps"/g, ' on its page'],
  [/; the retrying kind BACKOFF leaves these out/g, ''],
  [/(?<=more than )max_affected/g, 'the bound'],
  [/(?<=with )UndrainQueue/g, '"Accept tasks again"'],
  [/(?<=use )RunTask/g, '"Run now"'],
]

export function plainMessage(message = ''): string {
  const role = / may not call \w+\/\w+: it needs (.*)/.exec(message)?.[1]
  if (role !== undefined) return `This needs ${role}.`
  return phrases
    .reduce((text, [phrase, words]) => text.replace(phrase, words), message)
    .replace(leadingPath, (path) => (isOwnPath(path) ? formatFieldPath(path) : path))
    .replace(ownName, toWords)
    .replace(/(\d) (?:characters )?of \[(A-Z)?a-z0-9([^\]]*)\]/, describeCharacterClass)
}

/** A message may also begin with a host, as in `example.com: connection refused`. */
const isOwnPath = (path: string): boolean =>
  /[_[]|^(?:spec|schedule|task|queue|calendar|channel|rule|connection|credential|options)\./.test(
    path,
  )

/** Formats `task.retry_policy.max_attempts` as "Retry policy, max attempts". */
export function formatFieldPath(path: string): string {
  const steps = path.replaceAll(/\[\d+\]/g, '').split('.')
  const named = steps.filter((step) => !/^(?:schedule|task|spec|options|task_template)$/.test(step))
  return capitalized(toWords((named.length > 0 ? named : steps).slice(-2).join(', ')))
}

function describeCharacterClass(
  _: string,
  digit: string,
  upper: string | undefined,
  others: string,
): string {
  const letters = upper === undefined ? 'lower-case letters' : 'letters'
  return `${digit} characters: ${letters}, digits or ${others.split('').join(' ')}`
}
