// Provides an example of each schedctl command for the reference page. It takes the first example
// in the command's --help, or else builds one from the tables below.

import type { Command } from 'commander'

/** The id that examples use for each noun. */
const ids: Readonly<Record<string, string>> = {
  task: 'order-1',
  schedule: 'report',
  queue: 'mail',
  calendar: 'holidays',
  connection: 'orders',
  target: 'https://example.com/hook',
  ns: 'shop',
  key: 'KEY_ID',
  secret: 'default',
  credential: 'api',
  op: 'op-jxiv32pvhg',
  node: '2',
  shard: '7',
  context: 'prod',
  backup: '20261127T132600Z-1a2b3c4d',
}

/** The arguments for commands that need more than an id. */
const endings: Readonly<Record<string, string>> = {
  'task create': '--id order-1 --url https://example.com/hook --in 10s',
  'task update': 'order-1 --priority 9',
  'task report': 'TOKEN --result done',
  'schedule list': '--filter failures=3',
  'queue update': 'mail --rate 100',
  'queue purge': 'mail --dry-run',
  'queue key pause': 'mail customer-7 --for 1h',
  'queue key resume': 'mail customer-7',
  'queue key limit': 'mail customer-7 --concurrency 2',
  'calendar update': 'holidays --ics holidays.ics',
  'certificate authority': '--cluster prod',
  'certificate node': '2 --cluster prod --host node2.example.com',
  'certificate client': 'alice',
  'connection update': 'orders --tls',
  'ns update': 'shop --max-tasks 100000',
  'key create': '--grant shop=editor --expires-in 90d',
  'key update': 'KEY_ID --grant shop=viewer',
  'subject set': 'alice --grant shop=editor',
  'secret rotate': 'default --overlap 2d',
  'credential update': 'api --bearer --secret-file token.txt',
  'node update': '2 --zone b',
  'backup list': '-d /mnt/backups/schedd',
  'backup verify': '20261127T132600Z-1a2b3c4d -d /mnt/backups/schedd --wait',
  'context set': 'prod -e node1.example.com:7400,node2.example.com:7400 -n shop',
  'config view': '--show-origin',
  diff: '-f cluster.yaml',
  events: '--task order-1',
  audit: '--resource queues/mail',
  'join-token': '--expires-in 10m',
  serve: '-c schedd.yaml',
}

/** Returns an example command line, without the leading `schedctl`. */
export function buildCommandExample(command: Command): string {
  const path = formatCommandPath(command)
  const own = captureHelp(command).match(/(?<=^ {2}sched(?:ctl|d) ).*[^\\\n]$/m)?.[0]
  if (own !== undefined) {
    return own.replace(/ +# .*/, '').replace('https://…', 'https://example.com/hook')
  }
  const id = ids[path.split(' ')[0] ?? ''] ?? 'ID'
  const values = command.registeredArguments.filter(({ required }) => required).map(() => id)
  return [path, ...(endings[path] === undefined ? values : [endings[path]])].join(' ')
}

export function formatCommandPath(command: Command): string {
  const { parent } = command
  return parent === null ? '' : `${formatCommandPath(parent)} ${command.name()}`.trim()
}

/**
 * Captures a command's full help. Commander adds the text after the options only when it prints.
 */
function captureHelp(command: Command): string {
  let text = ''
  const writeOut = (part: string): void => {
    text += part
  }
  command.configureOutput({ writeOut }).outputHelp()
  return text
}
