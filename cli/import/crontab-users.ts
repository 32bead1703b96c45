// Guesses whether a crontab has a user column, when neither --system nor --no-system was given. If
// a system crontab were read as an ordinary one, each line would run the user name as its command.

/**
 * The result of the guess. If a user column is `likely`, the file is refused until the user gives
 * --system or --no-system. If it is `possible`, the user only gets a note.
 */
export type UserColumn = 'likely' | 'possible' | 'none'

/** Matches a user name followed by a command that does not begin with a dash. */
export const userAndCommand: RegExp = /^(\w[\w.-]*\$?)[ \t]+([^\s-].*)$/s

const usualUsers = /^(root|www-data|nobody|apache|ubuntu|ec2-user|pi)$/
/** These user names are weaker evidence, because they are also the names of programs. */
const serviceUsers = /^(nginx|daemon)$/
const usualPrograms = new RegExp(
  String.raw`^(cd|test|sleep|source|export|command|umask|exec|if|for|env|echo|date|cat|cp|mv|rm|` +
    String.raw`touch|find|tar|rsync|curl|wget|flock|nice|timeout|chronic|sudo|run-parts|docker|` +
    String.raw`systemctl|service|logrotate|certbot|make|npm|(ba|z)?sh|node|ruby|perl|` +
    String.raw`(python|php)[\d.]*|.*\.(sh|py|php|rb|js|pl))$`,
)
/** Matches the column headings in the system crontabs of Debian and Red Hat. */
const header = /^[ \t]*#.*\buser(-?name)?[ \t]+command\b/im

/** `commands` holds the text after the time fields of each line. */
export function guessUserColumn(text: string, commands: readonly string[]): UserColumn {
  const parts = commands.map((command) => userAndCommand.exec(command) ?? [])
  const words = parts.map(([, word = '']) => word)
  // A single well-known user name is enough evidence for the whole file.
  if (words.some((word) => usualUsers.test(word))) return 'likely'
  // In a system crontab every line has a user.
  if (words.includes('')) return 'none'
  const hasHeader = header.test(text)
  if (words.some((word) => usualPrograms.test(word))) return hasHeader ? 'possible' : 'none'
  const isHinted = hasHeader || words.some((word) => serviceUsers.test(word))
  const hasProgram = parts.some(([, , rest = '']) => isProgram(rest.split(/\s/, 1)[0] ?? ''))
  return isHinted && hasProgram ? 'likely' : 'possible'
}

const isProgram = (word: string): boolean => word.startsWith('/') || usualPrograms.test(word)
