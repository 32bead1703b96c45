// Applies `https_proxy` to the global `fetch`, which asks the identity provider for keys and tokens.
// Node does that itself, but Node 26 cannot reach an `https://` proxy by its IP address.

/** Does nothing unless the operator has told Node to use the environment's proxy. */
export async function useEnvironmentProxy(): Promise<void> {
  const { NODE_USE_ENV_PROXY: variable, NODE_OPTIONS: options = '' } = process.env
  // The last flag wins, and any flag overrides the variable.
  const flag = [...options.split(/\s+/), ...process.execArgv].findLast((word) =>
    /^--(no-)?use-env-proxy$/.test(word),
  )
  if (flag === undefined ? variable !== '1' : flag.startsWith('--no-')) return
  const { setGlobalDispatcher } = await import('undici')
  const { createEnvironmentProxyAgent } = await import('#engine/kernel/proxy-agent')
  setGlobalDispatcher(createEnvironmentProxyAgent())
}
