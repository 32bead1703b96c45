// Recognises file formats that define schedules but have no importer, so that the error can name
// the format and suggest what to do instead.

import { refuse } from './draft.ts'

const deployed =
  'import what is deployed: give "import eventbridge" the output of "aws scheduler get-schedule" ' +
  'or "aws events list-rules"'

const formats: readonly (readonly [marks: RegExp, name: string, nearest: string])[] = [
  [/\bAWS::Serverless\b/, 'a SAM template', deployed],
  [
    /\bAWSTemplateFormatVersion\b|\bAWS::(Events|Scheduler)::/,
    'a CloudFormation template',
    deployed,
  ],
  [
    /^(?=[^]*^service:)(?=[^]*^functions:)/my,
    "the Serverless Framework's serverless.yml",
    deployed,
  ],
  [
    /^resource\s+"\w+"\s+"|"terraform_version"/m,
    'a file of Terraform',
    `${deployed}, or "import cloud-scheduler" that of "gcloud scheduler jobs list --format json"`,
  ],
  [
    /^cron:\s*^ *- /m,
    "App Engine's cron.yaml",
    'write each job as "schedctl schedule create --cron … --url …"',
  ],
]

/**
 * Refuses the text if it is in one of these formats. Call it only if nothing could be imported,
 * because a payload in a valid file may match the patterns too.
 */
export function refuseOtherFormat(text: string): void {
  for (const [marks, name, nearest] of formats) {
    if (text.search(marks) >= 0) refuse(`it is ${name}, which has no importer`, nearest)
  }
}
