// `schedctl certificate …`: creates a private CA and the certificates that it signs. Works offline.

import { isIP } from 'node:net'
import { command, repeatable, required } from '../session/command.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { Output } from '../output/output.ts'

const daysMax = 36_500
/** Apple's systems refuse a server certificate that is valid for longer, whoever has signed it. */
const browserDaysMax = 825
const nodeIdMax = 8_191

const clusterOption = { '--cluster <name>': required("cluster.name in the nodes' configuration") }

const fileOptions = (days: string) => ({
  '--directory <path>': { help: 'directory for the files', default: 'certificates' },
  '--days <number>': { help: 'validity in days', default: days },
})

export const certificateCommands = [
  command({
    usage: 'authority',
    summary: 'create the CA; keep its key off the nodes',
    options: { ...clusterOption, ...fileOptions('3650') },
    async run({ out }, { directory, cluster, days }) {
      const subject = { cluster: parseClusterName(cluster), days: parseDays(days) }
      const { makeCa } = await import('#engine')
      issue(out, () => makeCa(directory, subject))
      out.note('this key can impersonate every node and every client: keep it off the nodes')
    },
  }),
  command({
    usage: 'node <id>',
    summary: 'issue the certificate of a node',
    options: {
      ...clusterOption,
      '--host <name or address…>': { ...repeatable('host that clients connect to'), default: [] },
      ...fileOptions('365'),
    },
    async run({ out }, { directory, cluster, days, host }, id) {
      const hosts = host.map(parseHost)
      const subject = {
        node: parseNodeId(id),
        hosts,
        cluster: parseClusterName(cluster),
        days: parseDays(days),
      }
      const { makeNodeCertificate } = await import('#engine')
      issue(out, () => makeNodeCertificate(directory, subject))
      if (subject.days > browserDaysMax) {
        out.note(`macOS and iOS refuse a certificate of more than ${browserDaysMax} days`)
      }
      if (hosts.length > 0) return
      out.note('without --host only other nodes accept it: clients verify the host name')
    },
  }),
  command({
    usage: 'client <name>',
    summary: 'issue a client certificate',
    options: fileOptions('365'),
    async run({ out }, { directory, days }, name) {
      if (!/^[A-Za-z0-9][A-Za-z0-9._@-]{0,62}$/.test(name)) {
        throw invalid(`"${name}" is not a valid name`, 'names have 1 to 63 of [A-Za-z0-9._@-]')
      }
      const subject = { name, days: parseDays(days) }
      const { makeClientCertificate } = await import('#engine')
      issue(out, () => makeClientCertificate(directory, subject))
    },
  }),
]

function issue(out: Output, create: () => { certificateFile: string; keyFile: string }): void {
  try {
    const { certificateFile, keyFile } = create()
    out.line(`${certificateFile}\n${keyFile}`)
  } catch (error) {
    const [what = '', remedy = 'check the directory'] = errorMessage(error).split(': ')
    throw new UsageError(what, 'nothing was created', remedy)
  }
}

const invalid = (what: string, rule: string): UsageError => new UsageError(what, rule, 'correct it')

function parseNodeId(id: string): number {
  const node = Number(id)
  if (Number.isInteger(node) && node >= 1 && node <= nodeIdMax) return node
  throw new UsageError(`"${id}" is not a node id`, `ids are 1 to ${nodeIdMax}`, 'see node.id')
}

function parseHost(host: string): string {
  if (isIP(host) !== 0 || /^[A-Za-z0-9*.-]{1,253}$/.test(host)) return host
  throw invalid(`--host: "${host}" is not a host`, 'a host has no port and no scheme')
}

function parseClusterName(cluster: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,62}$/.test(cluster)) return cluster
  throw new UsageError(
    `--cluster: "${cluster}" is not a cluster name`,
    'names have 1 to 63 of [a-z0-9-]',
    "use cluster.name from the nodes' configuration",
  )
}

function parseDays(days: string): number {
  const count = Number(days)
  if (Number.isInteger(count) && count >= 1 && count <= daysMax) return count
  throw invalid(`--days: "${days}" is not a number of days`, `it must be 1 to ${daysMax}`)
}
