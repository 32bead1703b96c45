// `npm run find-bugs -- soak` runs soak.cluster.ts for half an hour, or for the minutes given as
// its argument.

process.env['SOAK_MINUTES'] = process.argv[2] ?? '30'
await import('./soak.cluster.ts')
