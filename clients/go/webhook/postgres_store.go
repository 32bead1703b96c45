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
)

// PostgresStore is a [Store] that commits the handler's writes and the key in one transaction, so
// each task takes effect exactly once. It works with any database/sql driver for PostgreSQL, and
// can share its table with the TypeScript receiver.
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
	createIndexSQL = `create index if not exists {index} on {table} (forgotten_at)`
	// The claim only tries the lock, so a concurrent attempt gets no row instead of blocking a
	// connection.
	claimSQL = `insert into {table} as known (key, token, forgotten_at)
		select $1::text, $2::bigint, now() + $3::bigint * interval '1 millisecond'
		where pg_try_advisory_xact_lock(hashtextextended('{table}:' || $1::text, 0))
		on conflict (key) do update
			set token = excluded.token, answer = null, forgotten_at = excluded.forgotten_at
			where known.forgotten_at <= now()
				or (known.answer is null and known.token <= excluded.token)
		returning key`
	knownSQL  = `select answer, token from {table} where key = $1`
	answerSQL = `update {table}
		set answer = $2, forgotten_at = now() + $3::bigint * interval '1 millisecond'
		where key = $1`
	sweepSQL = `delete from {table} where key in (
		select key from {table} where forgotten_at <= now()
		order by forgotten_at limit 500 for update skip locked)`
)

var plainTable = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`)

// CreateTable creates the table and its index if they are missing. Any number of instances may
// call it at the same time.
func (s *PostgresStore) CreateTable(ctx context.Context) error {
	tx, err := s.begin(ctx)
	if err != nil {
		return err
	}
	defer tx.Rollback()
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
	tx, err := s.begin(ctx)
	if err != nil {
		return "", err
	}
	defer tx.Rollback()
	keepMs := cmp.Or(s.Keep, defaultKeep).Milliseconds()
	err = tx.QueryRowContext(ctx, s.insertTableName(claimSQL), key, token, keepMs).Scan(new(string))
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
		if _, err = tx.ExecContext(ctx, s.insertTableName(answerSQL), key, answer, keepMs); err == nil {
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

func (s *PostgresStore) explainFailedClaim(ctx context.Context, tx *sql.Tx, key string, token int64) (string, error) {
	var answer sql.NullString
	var knownToken int64
	err := tx.QueryRowContext(ctx, s.insertTableName(knownSQL), key).Scan(&answer, &knownToken)
	switch {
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
	if s.claimCount.Add(1)%claimsPerSweep != 0 || s.check() != nil {
		return nil
	}
	_, err := s.DB.ExecContext(ctx, s.insertTableName(sweepSQL))
	return err
}

func (s *PostgresStore) begin(ctx context.Context) (*sql.Tx, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	// Each statement has to see what other attempts have committed before it.
	return s.DB.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelReadCommitted})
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
