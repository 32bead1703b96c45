// Calls the REST API of a guest's node with curl, from inside the guest. Under emulation that is
// many times faster than starting schedctl.

import assert from 'node:assert/strict'
import type { Guest } from './guest.ts'

/** How to reach a node: its URL, and curl's options for TLS and the API key. */
export interface Door {
  readonly url: string
  readonly options: string
}

export class Api {
  readonly guest: Guest
  readonly #door: Door

  constructor(guest: Guest, door: Door = asRoot(guest)) {
    this.guest = guest
    this.#door = door
  }

  get<T>(path: string): Promise<T> {
    return this.#call(path, '')
  }

  post<T>(path: string, body: object = {}): Promise<T> {
    return this.#call(path, `--json '${JSON.stringify(body)}'`)
  }

  /** Sends an empty request to each path, over one connection. */
  async postToEach(paths: readonly string[]): Promise<void> {
    const { url, options } = this.#door
    const urls = paths.map((path) => url + path).join(' ')
    await this.guest.run(`curl -sS --fail-with-body --fail-early ${options} --json {} ${urls}`)
  }

  async waitUntilServing(): Promise<void> {
    const { url, options } = this.#door
    await this.guest.eventually(120, () => this.guest.run(`curl -fsS ${options} ${url}/servingz`))
  }

  /** Returns a line for each listed problem of the cluster. */
  async listProblems(): Promise<string[]> {
    type Answer = { problems?: Partial<Record<'title' | 'detail' | 'remedy', string>>[] }
    const { problems = [] } = await this.get<Answer>('/v1/namespaces/-/problems')
    return problems.map(({ title, detail, remedy }) => [title, detail, remedy].join(' '))
  }

  async expectProblem(expected: RegExp): Promise<void> {
    await this.guest.eventually(60, async () => {
      assert.match((await this.listProblems()).join('\n'), expected)
    })
  }

  async expectNoProblems(seconds: number): Promise<void> {
    await this.guest.eventually(seconds, async () =>
      assert.deepEqual(await this.listProblems(), []),
    )
  }

  async #call<T>(path: string, content: string): Promise<T> {
    const { url, options } = this.#door
    const command = `curl -sS --fail-with-body ${options} ${content} '${url}${path}'`
    return JSON.parse(await this.guest.run(command)) as T
  }
}

/** `key` is a shell expression that gives the API key. */
export const withKey = ({ address }: Guest, key: string): Door => ({
  url: `https://${address}:7402`,
  options: `--cacert /etc/schedd/authority.pem --oauth2-bearer "${key}"`,
})

const asRoot = (guest: Guest): Door => withKey(guest, '$(< /etc/schedd/root.key)')
