// If a test in here fails, a receiver with PostgreSQL applies a task twice, or half of it.

package pgtest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	_ "github.com/lib/pq"

	"schedd.invalid/schedd.git/clients/go/internal/postgres"
	"schedd.invalid/schedd.git/clients/go/internal/storetest"
	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

func open(t *testing.T) *webhook.PostgresStore {
	address := os.Getenv("SCHEDD_TEST_POSTGRES")
	if address == "" {
		t.Skip("SCHEDD_TEST_POSTGRES is not set; npm test -- clients/go starts a server")
	}
	db, err := sql.Open("postgres", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	store := &webhook.PostgresStore{DB: db}
	if err := store.CreateTable(t.Context()); err != nil {
		t.Fatal(err)
	}
	return store
}

func count(t *testing.T, db *sql.DB, rows string, args ...any) (n int) {
	if err := db.QueryRow("select count(*) from "+rows, args...).Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestContract(t *testing.T) {
	db := open(t).DB
	storetest.Run(t, func(keep time.Duration) webhook.Store {
		return &webhook.PostgresStore{DB: db, Keep: keep}
	})
}

func TestWritesCommitWithTheKeyOrNotAtAll(t *testing.T) {
	store := open(t)
	if _, err := store.DB.Exec("create table effects (name text)"); err != nil {
		t.Fatal(err)
	}
	type ending func(tx *sql.Tx, cancel func()) (isFinal bool, err error)
	for name, end := range map[string]ending{
		"error":     func(*sql.Tx, func()) (bool, error) { return true, errors.New("broken") },
		"not final": func(*sql.Tx, func()) (bool, error) { return false, nil },
		"timeout":   func(_ *sql.Tx, cancel func()) (bool, error) { cancel(); return true, nil },
		"ignored SQL error": func(tx *sql.Tx, _ func()) (bool, error) {
			_, _ = tx.Exec("select 1/0")
			return true, nil
		},
		"lost connection": func(tx *sql.Tx, _ func()) (bool, error) {
			_, _ = tx.Exec("select pg_terminate_backend(pg_backend_pid())")
			return true, nil
		},
	} {
		attempt := func(end ending) error {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			_, err := store.Once(ctx, name, 1, func(tx *sql.Tx) (string, bool, error) {
				if _, err := tx.Exec("insert into effects values ($1)", name); err != nil {
					t.Error(err)
				}
				isFinal, err := end(tx, cancel)
				return "answer", isFinal, err
			})
			return err
		}
		if err := attempt(end); (err == nil) != (name == "not final") {
			t.Errorf("%s: the first attempt returns %v", name, err)
		}
		// The server may take a moment to end the first transaction.
		succeed := func(*sql.Tx, func()) (bool, error) { return true, nil }
		for errors.Is(attempt(succeed), webhook.ErrBusy) {
		}
		if err := attempt(succeed); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if n := count(t, store.DB, "effects where name = $1", name); n != 1 {
			t.Errorf("%s: %d effects", name, n)
		}
	}
}

func TestExpiredKeysAreDeleted(t *testing.T) {
	store := &webhook.PostgresStore{DB: open(t).DB, Table: "public.brief", Keep: time.Nanosecond}
	if err := store.CreateTable(t.Context()); err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		if _, err := store.Once(t.Context(), fmt.Sprint(i), 1, storetest.Answering("a")); err != nil {
			t.Fatal(err)
		}
	}
	if n := count(t, store.DB, "brief"); n != 1 {
		t.Errorf("%d keys are left", n)
	}
}

func TestTableHasToBeAPlainName(t *testing.T) {
	store := &webhook.PostgresStore{DB: open(t).DB, Table: "a (b int); --"}
	if err := store.CreateTable(t.Context()); err == nil {
		t.Error("it was accepted")
	}
}

func mustExec(t *testing.T, db *sql.DB, statements string) {
	if _, err := db.Exec(statements); err != nil {
		t.Fatal(err)
	}
}

func TestCreatingTablesWaitsForNoTransaction(t *testing.T) {
	store := open(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	outbox := schedd.Outbox{Table: "started"}
	if err := outbox.CreateTable(ctx, store.DB); err != nil {
		t.Fatal(err)
	}
	_, err := store.Once(ctx, "long", 1, func(tx *sql.Tx) (string, bool, error) {
		_, err := outbox.Enqueue(ctx, tx, schedd.Task{Target: schedd.ToWorker("a")})
		return "a", true, errors.Join(err, store.CreateTable(ctx), outbox.CreateTable(ctx, store.DB))
	})
	if err != nil {
		t.Error(err)
	}
}

func TestHandlerMaySwitchRoleOrSchema(t *testing.T) {
	store := open(t)
	store.DB.SetMaxOpenConns(1)
	mustExec(t, store.DB, "create role guest; create schema acme; create table acme.schedd_done (like schedd_done including all)")
	for _, set := range []string{"set local role guest", "set local search_path = acme", "set search_path = acme"} {
		runs := 0
		for range 2 {
			if _, err := store.Once(t.Context(), set, 1, func(tx *sql.Tx) (string, bool, error) {
				runs++
				_, err := tx.Exec(set)
				return "a", true, err
			}); err != nil {
				t.Error(err)
			}
		}
		if runs != 1 {
			t.Errorf("%s: %d runs", set, runs)
		}
	}
}

func TestIsolationIsKept(t *testing.T) {
	store, other := open(t), open(t).DB
	store.DB.SetMaxOpenConns(1)
	mustExec(t, store.DB, "create table accounts as select 100 as balance; set default_transaction_isolation = serializable")
	_, err := store.Once(t.Context(), "charge", 1, func(tx *sql.Tx) (string, bool, error) {
		mustExec(t, other, "update accounts set balance = 70")
		_, err := tx.Exec("update accounts set balance = 70")
		return "a", true, err
	})
	if !postgres.IsSerializationFailure(err) {
		t.Errorf("the lost update gives %v", err)
	}
}
