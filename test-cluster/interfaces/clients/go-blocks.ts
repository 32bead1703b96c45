// Extracts the code blocks of the manual, and combines the blocks that consist only of statements
// into one program.

export interface Block {
  readonly code: string
  /** False for a block that is only compiled. */
  readonly isRun: boolean
  /** A shell command to run while the block is running. */
  readonly trigger: string
  readonly output: string
}

const blockPattern = new RegExp(
  [
    '(?<skipped><!-- not run: .*-->\\n)?',
    '^```(?<language>\\w+)\\n(?<code>[^]*?)^```\\n+',
    '(?:<!-- meanwhile: (?<trigger>.*) -->\\n)?',
    '(?:<!-- output -->\\n```text\\n(?<output>[^]*?)^```)?',
  ].join(''),
  'gm',
)

export function parseBlocks(page: string, language: string): Block[] {
  return [...page.matchAll(blockPattern)].flatMap(({ groups = {} }) => {
    const { skipped, code = '', trigger = '', output = '' } = groups
    if (skipped !== undefined && !skipped.includes('only compiled')) return []
    return groups['language'] === language ? [{ code, isRun: !skipped, trigger, output }] : []
  })
}

const imports = {
  context: 'context',
  sha256: 'crypto/sha256',
  tls: 'crypto/tls',
  x509: 'crypto/x509',
  sql: 'database/sql',
  errors: 'errors',
  fmt: 'fmt',
  net: 'net',
  http: 'net/http',
  os: 'os',
  signal: 'os/signal',
  strings: 'strings',
  syscall: 'syscall',
  time: 'time',
  schedd: 'schedd.invalid/schedd.git/clients/go/schedd',
  webhook: 'schedd.invalid/schedd.git/clients/go/webhook',
}

/** Builds the source of a program that takes the index of the block to run. */
export function buildProgram(blocks: readonly Block[]): string {
  const functions = blocks.map(
    ({ code }, at) =>
      `"${at}": func(ctx context.Context, client *schedd.Client, db *sql.DB) error {
        ${code}
        return nil
      },`,
  )
  const body = `
    var blocks = map[string]func(context.Context, *schedd.Client, *sql.DB) error{
      ${functions.join('\n')}
    }
    func main() {
      config := schedd.ConfigFromEnv()
      config.Timeout = time.Minute
      client, err := schedd.NewClient(config)
      if err == nil {
        err = blocks[os.Args[1]](context.Background(), client, nil)
      }
      if err != nil {
        panic(err)
      }
    }`
  const used = Object.entries(imports).filter(([name]) => body.includes(`${name}.`))
  return `package main\n${used.map(([, path]) => `import "${path}"\n`).join('')}${body}\n`
}
