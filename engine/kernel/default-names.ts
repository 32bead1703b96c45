// The namespace and the queue that always exist.

export const defaultNamespace = 'default'
export const defaultQueue = 'default'
