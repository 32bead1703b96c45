// If this fails, a job that is not strict refuses an input, or changes it without a warning.

package schedd

import (
	"log"
	"strings"
	"testing"
)

func TestAChangedInputWarnsOnceUnlessTheJobIsStrict(t *testing.T) {
	type user struct{ Name, password string }
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	warnedJobs.Clear()
	job, input := Define[user, None]("welcome"), user{"ada", "example"}
	for range 2 {
		equal(t, string(must(job.Task(input)).Payload), `{"Name":"ada"}`)
	}
	equal(t, strings.Count(logged.String(), "the job welcome: input.password: would be lost"), 1)
	check(t, errorOf(Define[user, None]("welcome", JobOptions{Strict: true}).Task(input)), ErrInvalidArgument)
	t.Setenv("SCHEDD_STRICT", "1")
	check(t, errorOf(job.Task(input)), ErrInvalidArgument)
}
