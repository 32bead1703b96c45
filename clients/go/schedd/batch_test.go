// If a test in here fails, a batch creates a task twice, or says the wrong thing about one.

package schedd

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func countTasks(t *testing.T, client *Client) int64 {
	count, _, err := client.Tasks.Count(t.Context(), TaskFilter{})
	check(t, err, nil)
	return count
}

func TestBatchIsSplitAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	// Under the race detector, a busy machine needs many seconds just to encode these requests.
	config := nodeConfig(t)
	config.Timeout, config.AttemptTimeout = 5*time.Minute, 5*time.Minute
	client := newTestClient(t, config)
	tasks := make([]Task, batchTasksMax+20)
	for i := range tasks {
		tasks[i] = Task{Target: ToWorker("job"), ScheduleTime: later}
		if i >= batchTasksMax {
			tasks[i].Payload = make([]byte, 200<<10)
		}
	}
	tasks[3].Priority = 99
	for _, isRepeated := range []bool{false, true} {
		results, err := client.Tasks.CreateBatch(t.Context(), tasks, WithRequestID("import"))
		check(t, err, ErrInvalidArgument)
		for i, result := range results {
			equal(t, result.Err != nil, i == 3)
			equal(t, result.Existing, isRepeated && i != 3)
		}
		contains(t, results[3].Err.Violations[0].Field, "priority")
		equal(t, countTasks(t, client), int64(len(tasks)-1))
	}
}

func TestBatchOutlastsALostAnswerAndARefusedItem(t *testing.T) {
	t.Parallel()
	const overloaded = `{"results":[{"taskId":"a"},{"error":{"details":[
		{"reason":"OVERLOADED","metadata":{"try_again":"yes"}},{"retryDelay":"WAIT"}]}}]}`
	for wait, want := range map[string]error{"0.01s": nil, "3600s": ErrOutcomeUnknown} {
		config, tries := nodeConfig(t), 0
		node := &http.Transport{TLSClientConfig: config.TLS}
		config.TLS = nil
		config.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			response, err := node.RoundTrip(r)
			if err != nil || !strings.HasSuffix(r.URL.Path, ":batchCreate") {
				return response, err
			}
			switch tries++; tries {
			case 1:
				response.Body.Close()
				return nil, errors.New("the connection was cut")
			case 2:
				response.Body.Close()
				response.Body = io.NopCloser(strings.NewReader(strings.Replace(overloaded, "WAIT", wait, 1)))
			}
			return response, nil
		})
		client, task := newTestClient(t, config), Task{Target: ToWorker("job")}
		results, err := client.Tasks.CreateBatch(t.Context(), []Task{task, task})
		check(t, err, want)
		equal(t, results[0].Err, nil)
		if want != nil {
			equal(t, must(client.Tasks.Create(t.Context(), task, WithRequestID(results[1].Err.RequestID))).Existing, true)
			var failure *Error
			equal(t, errors.As(err, &failure), true)
			equal(t, failure.TryAgain, TryAgainSameRequestID)
			must(client.Tasks.CreateBatch(t.Context(), []Task{task, task}, WithRequestID(failure.RequestID)))
		}
		equal(t, countTasks(t, client), 2)
	}
}

func TestBatchOfSchedules(t *testing.T) {
	t.Parallel()
	client := newTestClient(t, nodeConfig(t))
	var schedules []Schedule
	for id, cron := range []string{"0 0 1 1 *", "never", "0 0 2 1 *"} {
		schedule := Schedule{ID: string(rune('a' + id)), Spec: ScheduleSpec{Cron: []string{cron}}}
		schedule.Task.Target = ToWorker("job")
		schedules = append(schedules, schedule)
	}
	for try, option := range []Option{WithRequestID("import"), WithRequestID("import"), AllowExisting()} {
		results, err := client.Schedules.CreateBatch(t.Context(), schedules, option)
		check(t, err, ErrInvalidArgument)
		contains(t, results[1].Err.Violations[0].Field, "spec.cron[0]")
		equal(t, results[2], BatchResult{ID: "c", Existing: try > 0})
	}
	_, err := client.Schedules.Create(t.Context(), schedules[2], WithRequestID("import/2"))
	check(t, err, nil)
	_, err = client.Schedules.CreateBatch(t.Context(), schedules[:1])
	check(t, err, ErrScheduleExists)
}
