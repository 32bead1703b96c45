// The signed-in user's API key. Tabs share it over a BroadcastChannel and never write it to disk,
// so it is gone with the last tab. Signing out in one tab signs out in all.

const storageKey = 'schedd-api-key'

type TabMessage =
  | { readonly type: 'wanted' | 'left' }
  | { readonly type: 'key'; readonly key: string }

/** Reaches only pages from the same node. */
const tabs = new BroadcastChannel(storageKey)

/** Fires when another tab signs in or out. */
export const keyChanges = new EventTarget()

export const apiKey = (): string => sessionStorage.getItem(storageKey) ?? ''

export function storeKey(key: string): void {
  if (key === '') sessionStorage.removeItem(storageKey)
  else sessionStorage.setItem(storageKey, key)
}

/** Call once the cluster has accepted the key. */
export function shareKey(): void {
  if (apiKey() !== '') broadcast({ type: 'key', key: apiKey() })
}

export function leave(): void {
  storeKey('')
  broadcast({ type: 'left' })
}

function broadcast(message: TabMessage): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel takes none
  tabs.postMessage(message)
}

tabs.addEventListener('message', ({ data }: MessageEvent<TabMessage>) => {
  if (data.type === 'wanted') {
    shareKey()
    return
  }
  const key = data.type === 'key' ? data.key : ''
  if (key === apiKey()) return
  storeKey(key)
  keyChanges.dispatchEvent(new Event('change'))
})

if (apiKey() === '') broadcast({ type: 'wanted' })
