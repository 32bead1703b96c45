// Package postgres holds what the outbox, the store and jobs have to know about PostgreSQL.
package postgres

import (
	"errors"
	"fmt"
)

// BuildIndexSQL returns a statement that creates an index if the table lacks it. "create index if
// not exists" alone would lock the table before it looks, so it would wait for every open
// transaction that has written there, and all later writers would wait behind it.
func BuildIndexSQL(table, index, definition string) string {
	return fmt.Sprintf(`do $$ begin if not exists (select from pg_index join pg_class on oid = indexrelid
		where indrelid = '%[1]s'::regclass and relname = '%[2]s')
		then create index if not exists %[2]s on %[1]s %[3]s; end if; end $$`, table, index, definition)
}

// stateError is implemented by the errors of pgx and lib/pq.
type stateError interface {
	error
	SQLState() string
}

// IsSerializationFailure reports whether a transaction has failed only because of a concurrent one.
func IsSerializationFailure(err error) bool {
	failure, ok := errors.AsType[stateError](err)
	return ok && failure.SQLState() == "40001"
}
