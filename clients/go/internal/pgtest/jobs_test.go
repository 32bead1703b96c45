// If this test fails, the writes of a job that is handled once outlive an attempt that failed.

package pgtest

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
)

func TestAJobCommitsOnlyWithItsSuccess(t *testing.T) {
	store := open(t)
	if _, err := store.DB.Exec("create table shares (people float8)"); err != nil {
		t.Fatal(err)
	}
	app, split := &schedd.Application{Name: "shop"}, schedd.Define[float64, float64]("split")
	split.HandleOnce(app, store, func(ctx context.Context, job *schedd.Job, tx *sql.Tx, people float64) (float64, error) {
		_, err := tx.ExecContext(ctx, "insert into shares values ($1)", people)
		if job.Attempt == 1 {
			err = errors.New("not yet")
		}
		return 12 / people, err // JSON cannot hold the result for 0.
	})
	cluster := scheddtest.Start(t)
	cluster.Work(app)
	runs, err := split.EnqueueMany(t.Context(), cluster.Client, []float64{4, 0})
	if err != nil {
		t.Fatal(err)
	}
	cluster.Advance(time.Hour)
	if share, err := runs[0].Result(t.Context()); share != 3 {
		t.Errorf("got %v, %v", share, err)
	}
	if _, err := runs[1].Result(t.Context()); !errors.Is(err, schedd.ErrInvalidResult) {
		t.Errorf("got %v", err)
	}
	if rows := count(t, store.DB, "shares"); rows != 2 {
		t.Errorf("%d rows were committed", rows)
	}
}
