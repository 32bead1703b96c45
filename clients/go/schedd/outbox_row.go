package schedd

// An outbox row uses the names and units of the TypeScript client. They are derived from the Go
// names by rules, so a new API field needs no change here.

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

var (
	rowNames = map[string]string{
		"scheduleTime": "at", "retryPolicy": "retry", "payload": "payloadBase64", "httpStatuses": "statuses",
	}
	// taskIDPattern matches a plain id, or one that the server has made with a prefix or a suffix,
	// as in proto/limits.ts.
	taskIDPattern = regexp.MustCompile(`^[\w.:~-]{1,200}(?:@(?:\d{8}T\d{6}\.\d{3}Z|c-[0-9a-f]{24}|` +
		`rerun-[0-9a-f]{16}|callback-\d|[0-9a-f]{32})[\w.:~-]*)*$`)
	dueTimeMin     = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
	queuePattern   = regexp.MustCompile(`^[A-Za-z0-9_.-]{0,100}$`)
	handlerPattern = regexp.MustCompile(`^[A-Za-z0-9_.:~-]{0,128}$`)
	methodPattern  = regexp.MustCompile(`^(|POST|PUT|PATCH|GET|DELETE|HEAD)$`)
	wordStart      = regexp.MustCompile(`\B[A-Z]`)
)

// buildOutboxRow converts a task to a row. It refuses tasks that the relay could not read, and the
// mistakes that a node most often refuses.
func buildOutboxRow(task Task, path string) (map[string]any, error) {
	switch {
	case task.ID != "" && (len(task.ID) > 230 || !taskIDPattern.MatchString(task.ID)):
		return nil, invalid(path+".ID", "must be 1 to 200 of [A-Za-z0-9_.:~-], or another task's id with a prefix or "+
			"suffix, up to 230 in all; instead of an e-mail address, use the user's id or a hash of the address")
	case !queuePattern.MatchString(task.Queue):
		return nil, invalid(path+".Queue", "must be 1 to 100 of [A-Za-z0-9_.-]")
	case task.ID == "" && (task.IfExists == IfExistsKeep || task.IfExists == IfExistsReplace):
		return nil, invalid(path+".IfExists", "needs an ID")
	case task.Priority < 0 || task.Priority > 9:
		return nil, invalid(path+".Priority", "must be 0 to 9")
	case !task.ScheduleTime.IsZero() && task.Delay != 0:
		return nil, invalid(path+".Delay", "and ScheduleTime are two times: give one")
	case !task.ScheduleTime.IsZero() && task.ScheduleTime.Before(dueTimeMin):
		return nil, invalid(path+".ScheduleTime", "is before the year 2000, and so would be due at once; "+
			"it may be seconds that were read as milliseconds: give the intended time, or the present")
	case len(task.Payload) > 1<<20:
		return nil, invalid(path+".Payload", "is longer than 1 MiB: store it elsewhere, and send a reference")
	}
	if refusal := checkLimits(object{path: task}); refusal != nil {
		return nil, refusal
	}
	// A task with a dedupe key or an ordering key has to be on that key's shard, so the server
	// chooses its id.
	if task.ID == "" && task.Dedupe == (Dedupe{}) && task.OrderingKey == "" {
		task.ID = rand.Text()
	}
	task.ContentType = detectContentType(task.Payload, task.ContentType)
	return convertRowFields(reflect.ValueOf(task), path)
}

func convertRowFields(message reflect.Value, path string) (map[string]any, error) {
	members := map[string]any{}
	for name, field := range protojson.Fields(message.Type()) {
		value, path := message.FieldByIndex(field.Index), path+"."+field.Name
		moment, isTime := value.Interface().(time.Time)
		target, isTarget := value.Interface().(Target)
		var err error
		switch {
		case isTarget:
			err = putRowTarget(members, target, path)
		case value.IsZero() || isTime && moment.IsZero():
		case message.Type() == reflect.TypeFor[Task]() && field.Index[0] >= taskStateField.Index[0]:
			// Fields that the server sets are ignored, as in Create, so that a task that was read
			// can be enqueued.
		case field.Type == reflect.TypeFor[time.Duration]() || field.Type == reflect.TypeFor[[]time.Duration]():
			members[name+"Ms"], err = convertRowValue(value, path)
		default:
			members[cmp.Or(rowNames[name], name)], err = convertRowValue(value, path)
		}
		if err != nil {
			return nil, err
		}
	}
	return members, nil
}

// In the struct Task, State and all fields after it are set by the server.
var taskStateField, _ = reflect.TypeFor[Task]().FieldByName("State")

func putRowTarget(members map[string]any, target Target, path string) error {
	if hook := target.Webhook; hook != nil {
		short := *hook
		short.Method = strings.TrimPrefix(hook.Method, "HTTP_METHOD_")
		if target.Webhook = &short; !methodPattern.MatchString(short.Method) {
			return invalid(path+".Webhook.Method", "is not an HTTP method: use a constant such as HTTPMethodPost")
		}
	}
	if target.Worker != nil && !handlerPattern.MatchString(target.Worker.Handler) {
		return invalid(path+".Worker.Handler", "must be 1 to 128 of [A-Za-z0-9_.:~-]")
	}
	given, err := convertRowFields(reflect.ValueOf(target), path)
	if err != nil {
		return err
	}
	if len(given) != 1 {
		return invalid(path, fmt.Sprintf("has %d of Webhook, Broker and Worker: give one", len(given)))
	}
	broker, isBroker := given["queue"].(map[string]any)
	if !isBroker {
		maps.Copy(members, given)
		return nil
	}
	count := 0
	for _, member := range broker {
		if _, isDestination := member.(map[string]any); isDestination {
			count++
		}
	}
	if count != 1 {
		return invalid(path+".Broker", fmt.Sprintf("has %d destinations: give one", count))
	}
	members["message"] = broker
	return nil
}

func convertRowValue(value reflect.Value, path string) (any, error) {
	switch plain := value.Interface().(type) {
	case string, []byte:
		return plain, nil
	case time.Time:
		// The time is rounded up, so that a task never runs early.
		return plain.Add(time.Millisecond - 1).UnixMilli(), nil
	case time.Duration:
		// The relay rounds fractions of a millisecond up.
		return float64(plain) / float64(time.Millisecond), nil
	case HTTPStatusRange:
		return []int{plain.First, plain.Last}, nil
	}
	switch value.Kind() {
	case reflect.Pointer:
		return convertRowValue(value.Elem(), path)
	case reflect.Struct:
		return convertRowFields(value, path)
	case reflect.Slice:
		items := make([]any, value.Len())
		for i := range items {
			var err error
			if items[i], err = convertRowValue(value.Index(i), fmt.Sprintf("%s[%d]", path, i)); err != nil {
				return nil, err
			}
		}
		return items, nil
	case reflect.String:
		enum := value.Type().Name()
		prefix := strings.ToUpper(wordStart.ReplaceAllString(enum, "_$0")) + "_"
		if short, ok := strings.CutPrefix(value.String(), prefix); ok {
			return short, nil
		}
		return nil, invalid(path, fmt.Sprintf("is %q: give a constant of the type %s", value, enum))
	}
	return value.Interface(), nil
}
