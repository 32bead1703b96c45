// The form in which `schedctl worker exec` puts a command's output into an error or a progress
// report: a heading, a line break, and the output. Output is a result, which viewers may not read.
//
// The server stores these texts as they are, and quotes them in the errors of groups and schedules,
// without the error's type. So it finds the output by its heading, which is thus a stored format.

export type OutputHeading =
  | `exit code ${number}`
  | `ended by ${string}`
  | `stopped at the timeout of ${number}s`
  | `stopped: ${string}`
  | 'running'

const heading =
  /(?:exit code \d+|ended by SIG\w+|stopped at the timeout of [\d.]+s|stopped: .*|^running)(?=\n)/

export function withCommandOutput(summary: OutputHeading, output: string): string {
  return `${summary}\n${output.toWellFormed()}`.trimEnd()
}

/** Cuts a text off where a command's output begins. */
export function withoutCommandOutput(text: string): string {
  const found = heading.exec(text)
  return found === null ? text : `${text.slice(0, found.index)}${found[0]} (output hidden)`
}
