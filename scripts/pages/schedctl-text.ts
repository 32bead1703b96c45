// The hand-written introduction of docs/reference/schedctl.md. list-commands.ts adds the commands.

import { exitCodes } from '../../cli/process/exit-codes.ts'
import { table } from './generated-page.ts'

const exitMeanings: Readonly<Record<keyof typeof exitCodes, string>> = {
  ok: 'Done.',
  failed: 'The operation failed, or a check came out negative.',
  usage: 'Wrong arguments or settings, or the server refused a field.',
  notFound: 'Not found.',
  conflict: 'The resource already exists, has ended or has changed.',
  denied: 'Not authenticated, or not allowed.',
  unavailable: 'No node is reachable, there is no leader, or the cluster is overloaded.',
  deadline: 'The deadline passed, and nothing was changed.',
  unknownOutcome: 'A write was not confirmed. Repeat it with the printed `--request-id`.',
  interrupted: 'Interrupted by Ctrl-C, and nothing was changed.',
}

const exitRows = Object.entries(exitCodes).map(([name, value]) => [
  value,
  exitMeanings[name as keyof typeof exitCodes],
])

export const schedctlText: string = `
# schedctl

The command line of schedd. \`--help\` after any command lists its options.

## Connecting

| option | environment | default |
|---|---|---|
| \`-e, --endpoint\` | \`SCHEDCTL_ENDPOINTS\` | ports 7400, 7410 and 7420 of 127.0.0.1 |
| \`-n, --namespace\` | \`SCHEDCTL_NAMESPACE\` | \`default\` |
| \`--timeout\` | \`SCHEDCTL_TIMEOUT\` | \`10s\` per call, including retries |
| \`--authority\` | \`SCHEDCTL_AUTHORITY\` | no TLS; give a CA certificate or \`system\` |
| \`--api-key-file\` | \`SCHEDCTL_API_KEY_FILE\`, or the key in \`SCHEDCTL_API_KEY\` | none |
| \`--certificate\` | \`SCHEDCTL_CERTIFICATE\` | none |
| \`--certificate-key\` | \`SCHEDCTL_CERTIFICATE_KEY\` | none |
| \`--context\` | \`SCHEDCTL_CONTEXT\` | the current one |

An option overrides the environment, which overrides the [context](#context). Contexts are saved in
\`$XDG_CONFIG_HOME/schedctl/config.yaml\`, or in the file that \`SCHEDCTL_CONFIG\` names.

## Output

Data goes to stdout, everything else to stderr. \`-o\` or \`SCHEDCTL_OUTPUT\` chooses the format:

| format | prints |
|---|---|
| \`table\`, \`wide\` | Columns, chosen by \`--columns\`; \`--no-headers\` omits the first row. |
| \`json\`, \`yaml\` | The [JSON of the API](api.md#json). A list is an array, even if empty. |
| \`jsonl\` | The same, one item per line as it arrives. |
| \`name\` | \`task/ID\`, one per line. Commands accept ids in this form. |

\`--time-format\` or \`SCHEDCTL_TIME_FORMAT\` is \`relative\` (the default), \`iso\`, \`local\` or
\`unix\`. Colours follow \`NO_COLOR\` and \`FORCE_COLOR\`. \`-v\` logs each call.

## Exit codes

${table(['code', 'meaning'], exitRows)}

An error has three lines: what happened, why (with its [code](errors.md)), and what to try.

## Values

- **Times** are RFC 3339, seconds since 1970, \`now\`, or relative to the server's clock:
  \`"in 5m"\`, \`+90s\`, \`"2h ago"\`. You can also write \`"tomorrow 09:00 Europe/Berlin"\` or
  \`"3pm today New York"\`. A time without an offset or a zone needs \`--tz Europe/Berlin\`,
  except in \`schedule update\`, which reads it in the schedule's zone.
- **A date** is its whole day in a schedule's \`--end\` and \`--exclude-time\`. As a bound it is the
  start of that day, so \`--from 2027-01-01 --until 2027-02-01\` is January. A stored schedule's
  \`backfill\`, \`occurrences\` and \`times\` read dates in its zone.
- **Durations** have units: \`500ms\`, \`1m30s\`, \`2h\`, \`7d\`, \`2w\`, \`PT10M\`.
- **\`--data\`** takes text, \`@file\`, or \`-\` for stdin. JSON is sent as \`application/json\`,
  other text as UTF-8 \`text/plain\`. With \`--content-type\` the bytes are sent unchanged.
- **An \`update\`** changes only the given fields. \`--label team-\` removes a label, and
  \`--header "x-key:"\` a header. A list option, such as \`--day\` or \`--exclude-time\`, gives the
  whole list. \`--add-day\`, \`--remove-day\` and their like change single days and times.
- **Filters** must all match; within a list, such as \`--status 429,5xx\`, any value may.

## In scripts

Name the \`--columns\` that you read, because a release may add others.
There are no prompts. An empty value is refused, so \`--queue "$Q"\` with \`Q\` unset never means
every queue; only \`--data\`, \`--description\` and the fields that an \`update\` can clear may be
empty. An option given twice is refused too, unless it is repeatable. So is 0 for attempts, runs, a rate,
a concurrency or \`--max\`. To remove a limit, use \`--clear\`.

A bulk command needs a filter or \`--all\`, and prints its number of matches before it starts.
\`--dry-run\` changes nothing, and \`--max\` caps the change. Writes take \`--request-id\` and
\`--etag\` ([API conventions](api.md#writes)). \`--etag\` needs ids, while \`--max\` and \`--rate\` need a filter.

## Completion

Tab completes commands, options and the ids in the cluster. The Debian package sets this up.
Otherwise add \`source <(schedctl completion bash)\` to \`~/.bashrc\`, the same with \`zsh\` to
\`~/.zshrc\`, or \`schedctl completion fish | source\` to \`config.fish\`. Ids are left out if
the cluster takes longer than 700 ms; \`SCHEDCTL_COMPLETION_TIMEOUT=3s\` waits longer.

## Commands
`
