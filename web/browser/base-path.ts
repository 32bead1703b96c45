// The path at which the browser sees the dashboard: `/` at a node, or a path such as `/schedd/`
// behind a proxy that removes it. The node does not know that path, so the page takes it from its
// own address. Routes are in the URL's fragment, so it is the same on every page.

export const basePath: string = new URL('.', location.href).pathname

/** Converts a path of the node, such as `/v1/caller`, to the one that the browser must request. */
export const toBrowserPath = (nodePath: string): string => basePath + nodePath.slice(1)

/**
 * Returns the name under which the browser stores an item. All paths of an origin share storage,
 * so with equal names, a sign-in at `/staging/` would end the session at `/prod/`.
 */
export const toStorageKey = (name: string): string =>
  basePath === '/' ? `schedd-${name}` : `schedd-${name}:${basePath}`
