package webhook

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/postgres"
)

// PostgresStore is a [Store] that commits the handler's writes and the key in one transaction, so
// each task takes effect exactly once. It works with any database/sql driver for PostgreSQL, and
// can share its table with the TypeScript receiver.
//
// The handler runs at the connection's isolation level. A serialization failure fails the attempt,
// and only the task's next attempt calls the handler again (RECEIVER-14).
type PostgresStore struct {
	DB *sql.DB
	// Table defaults to schedd_done. The name may include a schema.
	Table string
	// Keep is how long a key is kept after its last attempt. Default ten days.
	Keep time.Duration

	claimCount atomic.Int64
}

// Expired keys are deleted in bounded batches, once per this many claims.
const claimsPerSweep = 100

const (
	// The lock is needed because one of two concurrent "create … if not exists" would fail.
	migrationLockSQL = `select pg_advisory_xact_lock(hashtext('{table}'))`
	createTableSQL   = `create table if not exists {table} (
		key text primary key,
		token bigint not null,
		answer text,
		forgotten_at timestamptz not null)`
	readSettingsSQL = `select current_setting('role'), current_setting('search_path')`
	setSettingsSQL  = `select set_config('role', $1, $3), set_config('search_path', $2, $3)`
	// The claim only tries the lock, so a concurrent attempt gets no row instead of blocking a
	// connection.
	claimSQL = `insert into {table} as known (key, token, forgotten_at)
		select $1::text, $2::bigint, now() + $3::bigint * interval '1 millisecond'
		where pg_try_advisory_xact_lock(hashtextextended('{table}:' || $1::text, 0))
		on conflict (key) do update
			set token = excluded.token, answer = null, forgotten_at = excluded.forgotten_at
			where known.forgotten_at <= now()
				or (known.answer is null and known.token <= excluded.token)
		returning current_setting('role'), current_setting('search_path')`
	knownSQL = `select answer, token from {table} where key = $1`
	// An update would silently skip a row that row-level security hides. It would also count as a
	// read under "serializable", and so make the transactions of unrelated tasks conflict.
	answerSQL = `insert into {table} (key, token, forgotten_at, answer)
		values ($1, $2, now() + $3::bigint * interval '1 millisecond', $4)
		on conflict (key) do update set answer = excluded.answer, forgotten_at = excluded.forgotten_at`
	sweepSQL = `delete from {table} where key in (
		select key from {table} where forgotten_at <= now()
		order by forgotten_at limit 500 for update skip locked)`
)

var plainTable = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`)

// CreateTable creates the table and its index if they are missing. Any number of instances may
// call it at the same time, and it locks nothing that exists.
func (s *PostgresStore) CreateTable(ctx context.Context) error {
	tx, err := s.begin(ctx, sql.LevelReadCommitted)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	createIndexSQL := postgres.BuildIndexSQL("{table}", "{index}", "(forgotten_at)")
	for _, statement := range []string{migrationLockSQL, createTableSQL, createIndexSQL} {
		if _, err := tx.ExecContext(ctx, s.insertTableName(statement)); err != nil {
			return err
		}
	}
	return tx.Commit()
}

// Once implements [Store]. When ctx ends, the transaction is rolled back and work can write no more.
func (s *PostgresStore) Once(ctx context.Context, key string, token int64, work Work) (string, error) {
	if err := s.sweep(ctx); err != nil {
		return "", err
	}
	tx, err := s.begin(ctx, sql.LevelDefault)
	if err != nil {
		return "", err
	}
	defer tx.Rollback()
	keepMs := cmp.Or(s.Keep, defaultKeep).Milliseconds()
	var original settings
	err = tx.QueryRowContext(ctx, s.insertTableName(claimSQL), key, token, keepMs).Scan(&original.role, &original.path)
	if postgres.IsSerializationFailure(err) {
		// Another attempt has committed since our snapshot. Nothing has run, so the caller asks again.
		return "", ErrBusy
	}
	if errors.Is(err, sql.ErrNoRows) {
		return s.explainFailedClaim(ctx, tx, key, token)
	}
	if err == nil {
		_, err = tx.ExecContext(ctx, "savepoint schedd_work")
	}
	if err != nil {
		return "", err
	}
	answer, isFinal, err := work(tx)
	if err == nil && isFinal {
		if err = original.exec(ctx, tx, s.insertTableName(answerSQL), key, token, keepMs, answer); err == nil {
			return answer, tx.Commit()
		}
	}
	// Roll back the work but commit its fencing token, so that older attempts are still refused. If
	// that fails, the deferred rollback undoes everything.
	if _, undo := tx.ExecContext(ctx, "rollback to savepoint schedd_work"); undo == nil {
		_ = tx.Commit()
	}
	return answer, err
}

// settings decide which table a statement reaches, and which rows it sees there.
type settings struct{ role, path string }

// exec runs a statement with these settings, whatever the handler has switched to (RECEIVER-13).
//
// They are restored for the session, because a handler's plain "set" would outlast the commit, and
// send the connection's next claim to a tenant's table. The handler's settings then apply again
// until the commit, since its deferred triggers run there.
func (s settings) exec(ctx context.Context, tx *sql.Tx, statement string, args ...any) error {
	var current settings
	err := tx.QueryRowContext(ctx, readSettingsSQL).Scan(&current.role, &current.path)
	// Some poolers pin a connection once it has set anything, so the usual handler causes no "set".
	if err == nil && current != s {
		_, err = tx.ExecContext(ctx, setSettingsSQL, s.role, s.path, false)
	}
	if err == nil {
		_, err = tx.ExecContext(ctx, statement, args...)
	}
	if err == nil && current != s {
		_, err = tx.ExecContext(ctx, setSettingsSQL, current.role, current.path, true)
	}
	return err
}

func (s *PostgresStore) explainFailedClaim(ctx context.Context, tx *sql.Tx, key string, token int64) (string, error) {
	var answer sql.NullString
	var knownToken int64
	err := tx.QueryRowContext(ctx, s.insertTableName(knownSQL), key).Scan(&answer, &knownToken)
	switch {
	case postgres.IsSerializationFailure(err):
		return "", ErrBusy
	case err != nil && !errors.Is(err, sql.ErrNoRows):
		return "", err
	case answer.Valid:
		return answer.String, nil
	case knownToken > token:
		return "", ErrStale
	}
	return "", ErrBusy
}

func (s *PostgresStore) sweep(ctx context.Context) error {
	if s.claimCount.Add(1)%claimsPerSweep != 0 {
		return nil
	}
	// At a stricter level, the sweep and the running handlers could fail each other.
	tx, err := s.begin(ctx, sql.LevelReadCommitted)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if _, err := tx.ExecContext(ctx, s.insertTableName(sweepSQL)); err != nil {
		return err
	}
	return tx.Commit()
}

func (s *PostgresStore) begin(ctx context.Context, level sql.IsolationLevel) (*sql.Tx, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	return s.DB.BeginTx(ctx, &sql.TxOptions{Isolation: level})
}

// check validates the configuration, including the table's name, which becomes part of the SQL.
func (s *PostgresStore) check() error {
	if s.DB == nil {
		return errors.New("webhook: the PostgresStore has no DB")
	}
	if s.Table != "" && !plainTable.MatchString(s.Table) {
		return fmt.Errorf("webhook: the table %q is not a plain name in lower case", s.Table)
	}
	return nil
}

func (s *PostgresStore) insertTableName(statement string) string {
	table := cmp.Or(s.Table, "schedd_done")
	index := strings.ReplaceAll(table, ".", "_") + "_forgotten_at"
	return strings.NewReplacer("{table}", table, "{index}", index).Replace(statement)
}
