// Lists the programs behind the npm scripts that take a name as their first argument, as in
// `npm run find-bugs -- chaos`. Each program parses its remaining arguments itself.

export interface Program {
  /** Node's arguments. Paths are relative to the repository. */
  readonly args: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

export interface Script {
  readonly subcommands: Readonly<Record<string, Program & { readonly summary: string }>>
  /** Gets all arguments if the first names no subcommand. */
  readonly otherwise?: Program
}

export const scripts: Readonly<Record<string, Script>> = {
  'find-bugs': {
    subcommands: {
      'new-seeds': {
        summary: 'runs the randomized tests with seeds that they have not had',
        args: ['scripts/test-runner/seeds-main.ts'],
      },
      simulation: {
        summary: 'simulates a whole cluster under faults, for each given seed',
        args: ['test-cluster/sim/main.ts'],
      },
      'raft-states': {
        summary: 'model-checks the Raft core in every order of events',
        args: ['test-cluster/search/explore/main.ts'],
      },
      'option-pairs': {
        summary: 'plays one combination of options and events',
        args: ['test-cluster/search/pairs/main.ts'],
      },
      'cache-budget': {
        summary: 'checks that a small cache of records changes no result',
        args: ['test-cluster/search/budget/main.ts'],
      },
      'schedule-times': {
        summary: 'compares times around clock changes with a model and other libraries',
        args: ['test-cluster/search/time-peers/fuzz-times.ts'],
      },
      chaos: {
        summary: 'kills, partitions and misleads real nodes',
        args: ['test-cluster/search/chaos/main.ts'],
      },
      'sick-machine': {
        summary: 'leaves one machine of a real cluster half working',
        args: ['test-cluster/operations/zones/main.ts'],
      },
      soak: {
        summary: 'plays half an hour of ordinary use on three nodes',
        args: ['test-cluster/operations/soak/main.ts'],
      },
      'emulated-servers': {
        summary: "follows the operator's pages in Debian under QEMU; needs root",
        args: ['test-cluster/operations/guests/main.ts'],
      },
      mutants: {
        summary: 'injects deliberate bugs, which the tests must notice',
        args: ['test-cluster/search/mutants/main.ts'],
      },
      coverage: {
        summary: 'reports which code the unit tests do not reach',
        args: ['node_modules/c8/bin/c8.js', 'node', 'scripts/test-runner/main.ts', '.test.ts'],
        // Nodes must run from the sources, because c8 cannot map a bundle back to them.
        env: { SCHEDD_TEST_BUNDLE: '' },
      },
    },
  },
  bench: {
    subcommands: {
      simulated: {
        summary: 'puts loads on simulated clusters of any size',
        args: ['bench/simulated.ts'],
      },
      'cost-curves': {
        summary: "counts a task's writes and messages as a cluster grows",
        args: ['bench/counting/curves.ts'],
      },
      record: {
        summary: 'measures all figures of the manual, in about two hours',
        args: ['bench/record/main.ts'],
      },
      'write-tables': {
        summary: "rewrites the manual's tables from the recorded figures",
        args: ['bench/record/pages.ts'],
      },
    },
    otherwise: { args: ['bench/main.ts'] },
  },
  release: {
    subcommands: {
      check: {
        summary: 'runs everything that a release must pass',
        args: ['scripts/release/check-main.ts'],
      },
      record: {
        summary: "stores the last release's data as a fixture for the tests",
        args: ['test-cluster/released/record/main.ts'],
      },
    },
    otherwise: { args: ['scripts/release/main.ts'] },
  },
}

export function formatUsage(name: string, { subcommands }: Script): string {
  const rows = Object.entries(subcommands).map(
    ([subcommand, { summary }]) => `  ${subcommand.padEnd(18)}${summary}\n`,
  )
  return `usage: npm run ${name} -- NAME [ARGUMENT...]\n${rows.join('')}`
}
