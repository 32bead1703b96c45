package schedd

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"schedd.invalid/schedd.git/clients/go/internal/postgres"
)

// Outbox creates tasks atomically with other writes to PostgreSQL. It writes them to a table, from
// which "schedctl outbox relay" forwards them. The zero value is ready to use.
type Outbox struct {
	// Table defaults to schedd_outbox. The name may include a schema.
	Table string
	// Namespace is the namespace of the tasks. It defaults to the relay's namespace.
	Namespace string
}

// Execer runs a statement, as [sql.Tx] does. For pgx, see [Pgx].
type Execer interface {
	ExecContext(ctx context.Context, statement string, args ...any) (sql.Result, error)
}

// Pgx adapts a transaction, connection or pool of pgx for an [Outbox].
func Pgx[Tag any](tx interface {
	Exec(ctx context.Context, statement string, args ...any) (Tag, error)
}) Execer {
	return pgxExecer[Tag](tx.Exec)
}

type pgxExecer[Tag any] func(context.Context, string, ...any) (Tag, error)

func (exec pgxExecer[Tag]) ExecContext(ctx context.Context, statement string, args ...any) (sql.Result, error) {
	_, err := exec(ctx, statement, args...)
	return nil, err
}

// The lock is needed because one of two concurrent "create … if not exists" would fail.
const outboxSchemaSQL = `select pg_advisory_xact_lock(hashtext('%[1]s'));
create table if not exists %[1]s (
	id bigint generated always as identity primary key,
	request_id uuid not null default gen_random_uuid(),
	task json not null,
	created_at timestamptz not null default now(),
	refused text);
%[2]s`

// CreateTable creates the table and its index if they are missing. Any number of instances may
// call it at the same time, and it locks nothing that exists.
func (o Outbox) CreateTable(ctx context.Context, db Execer) error {
	table, err := o.table()
	if err == nil {
		index := strings.ReplaceAll(table, ".", "_") + "_waiting"
		indexSQL := postgres.BuildIndexSQL(table, index, "(id) where refused is null")
		_, err = db.ExecContext(ctx, fmt.Sprintf(outboxSchemaSQL, table, indexSQL))
	}
	return err
}

// Enqueue writes tasks in the caller's transaction, and returns their ids. An id is empty if the
// server has to choose it, as it does with Dedupe and OrderingKey. Malformed fields are refused
// here, before any SQL.
func (o Outbox) Enqueue(ctx context.Context, tx Execer, tasks ...Task) ([]string, error) {
	table, err := o.table()
	if err != nil {
		return nil, err
	}
	ids, rows := make([]string, len(tasks)), make([]map[string]any, len(tasks))
	for i, task := range tasks {
		if rows[i], err = buildOutboxRow(task, fmt.Sprintf("tasks[%d]", i)); err != nil {
			return nil, err
		}
		if o.Namespace != "" {
			rows[i]["namespace"] = o.Namespace
		}
		ids[i], _ = rows[i]["taskId"].(string)
	}
	// The rows are passed as a single string, which works with every database driver.
	text, err := json.Marshal(rows)
	if err != nil {
		return nil, invalid("tasks", err.Error())
	}
	insert := "insert into " + table + " (task) select json_array_elements($1::text::json)"
	if _, err := tx.ExecContext(ctx, insert, string(text)); err != nil {
		return nil, err
	}
	return ids, nil
}

var plainTable = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`)

// table returns the table's name after validating it, because the name becomes part of the SQL.
func (o Outbox) table() (string, error) {
	table := cmp.Or(o.Table, "schedd_outbox")
	if !plainTable.MatchString(table) {
		return "", invalid("Table", fmt.Sprintf("%q is not a plain name in lower case", table))
	}
	return table, nil
}
