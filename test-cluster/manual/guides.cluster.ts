// Tests the examples of the guides by running them. A failure means that a reader who copies an
// example from a guide gets an error, or other output than the page shows.
// Run: alone

import { isGuide, testPages } from './page-suite.ts'
import { manualPages } from './page.ts'

testPages('the examples of the guides', manualPages().filter(isGuide))
