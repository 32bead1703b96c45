// The namespace and the queue that always exist.

export const defaultNamespace = 'default'
export const defaultQueue = 'default'

/** Completes a suggested schedctl command, so that it acts on this namespace when it is pasted. */
export const addNamespaceOption = (command: string, namespace: string): string =>
  namespace === defaultNamespace ? command : `${command} -n ${namespace}`
