// Tunes the site's search for whole questions. VitePress sends these functions to the browser as
// text, so they must not use anything outside their own bodies.

/** Drops the filler words of a question, and reduces "retries" and "retrying" to one stem. */
function processTerm(term) {
  const word = term.toLowerCase()
  const fillers =
    'a an and are can do does for how i if in is it my of on the to what when why with'
  if (fillers.split(' ').includes(word)) return null
  // Readers also write these as one word. The values are the stems of what the manual writes.
  const compounds = { cronjob: 'cron job', shutdown: 'shut down', timezone: 'tim zon' }
  const singular = word.replace(/s$/, '')
  if (Object.hasOwn(compounds, singular)) return compounds[singular].split(' ')
  return word.replace(/(?<=..)ie[sd]$/, 'y').replace(/(?<=...)(ing|ed|es|e|(?<!s)s)$/, '')
}

/** Ranks recipes first, then guides, then lists and rare cases, and the table of contents last. */
function boostDocument(id) {
  if (id.includes('/recipes/')) return 1.3
  if (id.includes('/contents.')) return 0.3
  return /\/reference\/(methods|schedctl|limits|\w+-rules)|\/from-|\/migrate\./.test(id) ? 0.5 : 1
}

export const search = {
  provider: 'local',
  options: {
    detailedView: true,
    miniSearch: {
      options: { processTerm },
      searchOptions: { boostDocument, fuzzy: (term) => (term.length > 5 ? 1 : 0) },
    },
  },
}
