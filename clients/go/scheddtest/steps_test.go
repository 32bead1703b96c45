// If this fails, a test cannot run a job that sleeps, or a step's result loses its type.

package scheddtest_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
)

// This has a cluster of its own, because the retries that other cases leave would run for days.
func TestFortnight(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "trials"}
	bill, trial := schedd.Define[time.Time, int]("bill-days"), schedd.Define[none, int]("trial")
	bill.Handle(app, func(_ context.Context, _ *schedd.Job, since time.Time) (int, error) {
		return int(cluster.Now().Sub(since) / day), nil
	})
	trial.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (int, error) {
		began, err := schedd.RunStep(ctx, job, "begin", func(context.Context, *schedd.Job) (time.Time, error) {
			return cluster.Now(), nil
		})
		if err != nil {
			return 0, err
		}
		if err := job.SleepUntil(ctx, "trial", began.Add(14*day)); err != nil {
			return 0, err
		}
		return bill.Call(ctx, job, "bill", began)
	})
	cluster.Work(app)
	began := time.Now()
	handle := must(trial.Enqueue(t.Context(), app.Client, none{}))
	catchUp(t, cluster, func() bool { return must(app.Client.Tasks.Get(t.Context(), handle.ID)).Snoozed })
	cluster.Advance(14 * day)
	expect(t, must(handle.Result(t.Context())), "14")
	t.Log("the fortnight took", time.Since(began))
}

type approval struct{ By string }

func (a approval) Validate() error {
	if a.By == "" {
		return errors.New("it names nobody")
	}
	return nil
}

func expectError(t *testing.T, err error, part string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), part) {
		t.Fatalf("got %v, want an error with %q", err, part)
	}
}

func TestSignals(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "reviews"}
	ctx, review := t.Context(), schedd.Define[none, string]("review")
	deadline := cluster.Now().Add(3 * day)
	review.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (string, error) {
		if answer, arrived, err := schedd.WaitForUntil[approval](ctx, job, "approval", deadline); arrived || err != nil {
			return answer.By, err
		}
		// The second round is a mistake, which only a timeout leads to.
		_, _, err := schedd.WaitFor[approval](ctx, job, "approval", day)
		return "", err
	})
	cluster.Work(app)
	approved, ignored := must(review.Enqueue(ctx, app.Client, none{})), must(review.Enqueue(ctx, app.Client, none{}))
	expectError(t, errorOf(approved.Signal(ctx, "approval", approval{})), "names nobody")
	expectError(t, errorOf(approved.Signal(ctx, "approval", (*approval)(nil))), "value")
	expect(t, must(approved.Signal(ctx, "approval", approval{"ada"})) == schedd.SignalOutcomeDelivered, "true")
	expect(t, must(approved.Signal(ctx, "approval", approval{"bob"})) == schedd.SignalOutcomeRepeated, "true")
	catchUp(t, cluster, func() bool { return must(app.Client.Tasks.Get(ctx, ignored.ID)).Snoozed })
	cluster.AdvanceToTimeout(ignored.ID)
	expect(t, cluster.Now().Equal(deadline), "true")
	expect(t, must(approved.Result(ctx)), "ada")
	expectError(t, errorOf(ignored.Result(ctx)), "a signal needs a name of its own")
}

// If this fails, a goroutine in a branch of Parallel does nothing until that branch has slept, or it
// does at once what belongs after the sleep, or each sleeping branch delays the replay.
func TestSleepingBranchKeepsItsGoroutines(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "nested"}
	run := func(ctx context.Context, job *schedd.Job, name string, work func()) error {
		return errorOf(schedd.RunStep(ctx, job, name, func(context.Context, *schedd.Job) (none, error) {
			work()
			return none{}, nil
		}))
	}
	nested, ends := schedd.Define[none, none]("nested"), make(chan error, 2)
	nested.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (none, error) {
		return none{}, job.Parallel(ctx, func(ctx context.Context) error {
			begun, left := make(chan none), make(chan none)
			defer close(left)
			go func() {
				// The branch's sleep begins during this slow step.
				_ = run(ctx, job, "first", func() { close(begun); time.Sleep(300 * time.Millisecond) })
				ends <- run(ctx, job, "beside the sleep", func() {})
				<-left
				ends <- run(ctx, job, "after the sleep", func() {})
			}()
			<-begun
			return job.Sleep(ctx, "rest", 30*day)
		})
	})

	// The branches take turns, so each halts while the stored steps of the later ones are still unclaimed.
	const branchCount = 40
	limited, replays := schedd.Define[none, none]("limited"), make(chan time.Duration, 1)
	limited.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (none, error) {
		var turn sync.Mutex
		var count int
		var isFirstPass bool
		branch := func(ctx context.Context) error {
			turn.Lock()
			defer turn.Unlock()
			count++
			if err := run(ctx, job, fmt.Sprint("send ", count), func() { isFirstPass = true }); err != nil {
				return err
			}
			return job.Sleep(ctx, fmt.Sprint("rest ", count), time.Duration(count)*day)
		}
		began := time.Now()
		err := job.Parallel(ctx, slices.Repeat([]func(context.Context) error{branch}, branchCount)...)
		if !isFirstPass {
			replays <- time.Since(began)
		}
		return none{}, err
	})
	cluster.Work(app)
	must(nested.Enqueue(t.Context(), app.Client, none{}))
	if err := <-ends; err != nil {
		t.Error("the step beside the sleep has not run:", err)
	}
	if err := <-ends; err != schedd.ErrSuspended {
		t.Error("the step after the sleep has run early:", err)
	}
	handle := must(limited.Enqueue(t.Context(), app.Client, none{}))
	catchUp(t, cluster, func() bool { return must(app.Client.Tasks.Get(t.Context(), handle.ID)).Snoozed })
	cluster.Advance(day + time.Hour)
	// A quarter of the grace for each branch would add up to five seconds or more.
	if took := <-replays; took > 3*time.Second {
		t.Error("the replay took", took)
	} else {
		t.Log("the replay took", took)
	}
}

// If this fails, a branch of Parallel that waits for its goroutines keeps back what its deferred calls
// release. The attempt then hangs until its timeout, or another branch misses the pass.
func TestSleepingBranchReleasesWhatOthersAwait(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "deferred"}
	deferred := schedd.Define[bool, none]("deferred", schedd.JobOptions{Timeout: 8 * time.Second})
	ends := map[bool]chan error{false: make(chan error, 9), true: make(chan error, 9)}
	deferred.Handle(app, func(ctx context.Context, job *schedd.Job, isBlocking bool) (none, error) {
		begun, left := make(chan none), make(chan none)
		sleeper := func(ctx context.Context) error {
			defer close(left)
			go func() {
				_, _ = schedd.RunStep(ctx, job, "watch", func(context.Context, *schedd.Job) (none, error) {
					if close(begun); isBlocking {
						<-left
					}
					return none{}, nil
				})
				_ = job.Sleep(ctx, "remind", day)
			}()
			<-begun
			return job.Sleep(ctx, "rest", day)
		}
		return none{}, job.Parallel(ctx, sleeper, func(ctx context.Context) error {
			<-left
			_, err := schedd.RunStep(ctx, job, "next", func(context.Context, *schedd.Job) (none, error) {
				return none{}, nil
			})
			ends[isBlocking] <- err
			return err
		})
	})
	cluster.Work(app)
	for isBlocking := range ends {
		must(deferred.Enqueue(t.Context(), app.Client, isBlocking))
	}
	for isBlocking, end := range ends {
		if err := <-end; err != nil {
			t.Errorf("the other branch's step has not run (isBlocking is %v): %v", isBlocking, err)
		}
	}
}

// A branch holds the semaphore for its new step, so the others cannot reach their stored waits.
func TestWaitsBehindSemaphore(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "reviews"}
	review := schedd.Define[none, int]("review", schedd.JobOptions{Timeout: 2 * time.Second})
	review.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (count int, _ error) {
		var turn sync.Mutex
		ask := func(name string) func(context.Context) error {
			return func(ctx context.Context) error {
				turn.Lock()
				defer turn.Unlock()
				if _, _, err := schedd.WaitFor[bool](ctx, job, name, time.Hour); err != nil {
					return err
				}
				one, err := schedd.RunStep(ctx, job, "thank-"+name, func(context.Context, *schedd.Job) (int, error) { return 1, nil })
				count += one
				return err
			}
		}
		err := job.Parallel(ctx, ask("ada"), ask("bob"), ask("cy"))
		return count, err
	})
	cluster.Work(app)
	handle := must(review.Enqueue(t.Context(), app.Client, none{}))
	read := func() *schedd.Task { return must(app.Client.Tasks.Get(t.Context(), handle.ID)) }
	catchUp(t, cluster, func() bool { return read().Snoozed })
	// If a stall has ended the first pass early, the remaining waits begin an hour later.
	catchUp(t, cluster, func() bool {
		cluster.Advance(time.Hour + 10*time.Second)
		return !read().EndTime.IsZero()
	})
	expect(t, must(handle.Result(t.Context())), "3")
}

// In a replay the winner's outcome is there at once, and would cancel the loser before its stored wait.
func TestCancelledLoserReachesItsWait(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "payouts"}
	read := func(id string) *schedd.Task { return must(app.Client.Tasks.Get(t.Context(), id)) }
	payout := schedd.Define[none, string]("payout")
	payout.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (string, error) {
		listening, stopListening := context.WithCancel(ctx)
		defer stopListening()
		go func() {
			select {
			case <-listening.Done():
			case <-time.After(50 * time.Millisecond):
				_, _, _ = schedd.WaitFor[bool](listening, job, "veto", 2*time.Hour)
			}
		}()
		_, err := schedd.RunStep(ctx, job, "work", func(context.Context, *schedd.Job) (none, error) {
			for read(job.Task.ID).Steps == nil {
				time.Sleep(10 * time.Millisecond)
			}
			return none{}, nil
		})
		if err != nil {
			return "", err
		}
		stopListening()
		if err := job.Sleep(ctx, "cooling-off", time.Hour); err != nil {
			return "", err
		}
		return schedd.RunStep(ctx, job, "pay", func(context.Context, *schedd.Job) (string, error) { return "paid", nil })
	})
	cluster.Work(app)
	handle := must(payout.Enqueue(t.Context(), app.Client, none{}))
	catchUp(t, cluster, func() bool { return read(handle.ID).Snoozed })
	cluster.Advance(time.Hour + time.Second)
	catchUp(t, cluster, func() bool { return !read(handle.ID).EndTime.IsZero() })
	expect(t, must(handle.Result(t.Context())), "paid")
}
