// The script that checks a job's input. run-job.ts loads it on demand, and the bundler can split
// off only a file of this folder's tree.

export { findInputProblems } from '#cli/job-input'
