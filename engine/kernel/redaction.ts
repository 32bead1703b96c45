// Hides the parts of URLs and error texts that only editors may read. A receiver that cannot take a
// token in a header often takes it in the query, under any name, and a command may print anything.

import { withoutCommandOutput } from '#proto'

/** Keeps the parameters' names. A parameter without a name is hidden whole. */
export function withoutQueryValues(url: string): string {
  return url.replace(/\?.*/s, (query) => query.replaceAll(/([?&])([^&=]*=)?[^&]*/g, '$1$2(hidden)'))
}

/** An error of an HTTP library may quote only the path and the query, so no scheme is required. */
const quotedQuery = /\?[\w.%[\]-]{1,200}=[^\s"'<>]*/g

/** Hides a command's output, and the values of all queries that the text quotes. */
export function redactText(text: string): string {
  return withoutCommandOutput(text).replaceAll(quotedQuery, (query) => {
    // The sentence goes on after the URL.
    const [end = ''] = /(?<!\(hidden)\)?[:,.]?$/.exec(query) ?? []
    return withoutQueryValues(query.slice(0, query.length - end.length)) + end
  })
}
