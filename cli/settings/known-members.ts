// Remembers the members of each context's cluster, so that a context still works when the nodes
// that it names are down or have been replaced. They are kept in a file next to the configuration,
// which stays as the user wrote it and readable for older versions. The file is only a cache, so
// errors in reading and writing it are ignored.
//   CONTEXT-1. A context's own endpoints come first, because they may be a load balancer or a
//       tunnel. A remembered address is used only if it answers with the remembered cluster's name.

import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SchedulerClient } from '#sdk'
import { configPath } from './config-file.ts'
import type { Settings } from './settings.ts'

export interface KnownMembers {
  /** The endpoints that the context had. If they change, it may mean another cluster. */
  readonly endpoints: readonly string[]
  readonly cluster: string
  /** The client addresses of the cluster's nodes. */
  readonly members: readonly string[]
  /** The file in which a node on this machine lists the members, if there is such a node. */
  readonly nodeFile?: string
}

/** How long the context's own endpoints may take to answer before the others are asked too. */
const headStartMs = 500
/** The timeout of the search for a node that answers, unless --timeout is shorter. */
const searchMsMax = 5_000
/** The timeout of the call that asks for the members after a command. */
const learnMsMax = 1_000
/** The number of remembered addresses that are asked, each over its own connection. */
const askedMax = 16

const cachePath = (): string => `${configPath()}.members`

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

function readCache(): Readonly<Record<string, KnownMembers>> {
  try {
    return { ...(JSON.parse(readOrEmpty(cachePath())) as Record<string, KnownMembers>) }
  } catch {
    return {}
  }
}

export function rememberMembers(contextName: string, known: KnownMembers): void {
  const cache = readCache()
  if (JSON.stringify(cache[contextName]) === JSON.stringify(known)) return
  const temporary = `${cachePath()}.${process.pid}.tmp`
  try {
    writeFileSync(temporary, JSON.stringify({ ...cache, [contextName]: known }), { mode: 0o600 })
    renameSync(temporary, cachePath())
  } catch {
    // The configuration may be in a read-only folder, for example in a container.
  }
}

const usesContext = ({ origins, contextName }: Settings): boolean =>
  origins.endpoints.origin === `context ${contextName}`

function findKnownMembers(settings: Settings): KnownMembers | undefined {
  const known = usesContext(settings) ? readCache()[settings.contextName] : undefined
  const isValid =
    Array.isArray(known?.members) && String(known.endpoints) === String(settings.endpoints)
  return isValid ? known : undefined
}

/** Asks the cluster for its members, and remembers them if the endpoints came from a context. */
export async function learnMembers(settings: Settings, client: SchedulerClient): Promise<void> {
  if (!usesContext(settings)) return
  const answer = await client.call('GetShardMap', {}, { deadlineMs: learnMsMax }).catch(() => {})
  const { clusterId: cluster = '', nodes = [] } = answer?.shardMap ?? {}
  if (nodes.length === 0) return
  const { contextName, endpoints } = settings
  const members = nodes.map(({ clientAddress }) => clientAddress)
  rememberMembers(contextName, { ...findKnownMembers(settings), endpoints, cluster, members })
}

/**
 * Opens a client for the context's endpoints, or for a remembered member if they do not answer
 * (CONTEXT-1). One member is enough, because the client learns the others from it.
 */
export async function connectToAnyMember(
  settings: Settings,
  open: (endpoints: readonly string[]) => SchedulerClient,
): Promise<SchedulerClient> {
  const own = open(settings.endpoints)
  const known = findKnownMembers(settings)
  const others = known === undefined ? [] : listOtherAddresses(known)
  if (others.length === 0) return own
  const opened = [own]
  const search = new AbortController()
  const call = { deadlineMs: Math.min(settings.timeoutMs, searchMsMax), signal: search.signal }
  const askOwn = async (): Promise<SchedulerClient> => {
    await own.call('GetShardMap', {}, call)
    return own
  }
  const askOther = async (address: string): Promise<SchedulerClient> => {
    await sleep(Math.min(headStartMs, call.deadlineMs / 2), undefined, { signal: search.signal })
    const client = open([address])
    opened.push(client)
    const { shardMap } = await client.call('GetShardMap', {}, call)
    if (shardMap?.clusterId === known?.cluster) return client
    throw new Error(`${address} belongs to another cluster`)
  }
  // If nobody answers, the command goes on with its own endpoints and reports what fails there.
  const chosen = await Promise.any([askOwn(), ...others.map(askOther)]).catch(() => own)
  search.abort()
  for (const client of opened) if (client !== chosen) client.close()
  return chosen
}

function listOtherAddresses({ endpoints, members, nodeFile }: KnownMembers): string[] {
  const ofNode = nodeFile === undefined ? [] : readOrEmpty(nodeFile).split('\n')
  const all = [...new Set([...ofNode, ...members])]
  return all.filter((one) => one !== '' && !endpoints.includes(one)).slice(0, askedMax)
}
