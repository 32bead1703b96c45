package schedd

// A row of the outbox has the names and units of the TypeScript client. They follow from the Go
// ones by rules, so a new field of the API needs no line here.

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
	taskIDPattern  = regexp.MustCompile(`^[A-Za-z0-9_.:~-]{0,200}$`)
	queuePattern   = regexp.MustCompile(`^[A-Za-z0-9_.-]{0,100}$`)
	handlerPattern = regexp.MustCompile(`^[A-Za-z0-9_.:~-]{0,128}$`)
	methodPattern  = regexp.MustCompile(`^(|POST|PUT|PATCH|GET|DELETE|HEAD)$`)
	wordStart      = regexp.MustCompile(`\B[A-Z]`)
)

// outboxRow refuses what the relay could not read, and what a node would for the usual mistakes.
func outboxRow(task Task, path string) (map[string]any, error) {
	switch {
	case !taskIDPattern.MatchString(task.ID):
		return nil, invalid(path+".ID", "must be 1 to 200 of [A-Za-z0-9_.:~-]")
	case !queuePattern.MatchString(task.Queue):
		return nil, invalid(path+".Queue", "must be 1 to 100 of [A-Za-z0-9_.-]")
	case task.ID == "" && (task.IfExists == IfExistsKeep || task.IfExists == IfExistsReplace):
		return nil, invalid(path+".IfExists", "needs an ID")
	case task.Priority < 0 || task.Priority > 9:
		return nil, invalid(path+".Priority", "must be 0 to 9")
	case !task.ScheduleTime.IsZero() && task.Delay != 0:
		return nil, invalid(path+".Delay", "and ScheduleTime are two times: give one")
	case len(task.Payload) > 1<<20:
		return nil, invalid(path+".Payload", "is longer than 1 MiB: store it elsewhere, and send a reference")
	}
	// With a key the server picks the id, so that the task lands on the key's shard.
	if task.ID == "" && task.Dedupe == (Dedupe{}) && task.OrderingKey == "" {
		task.ID = rand.Text()
	}
	task.ContentType = contentTypeOf(task.Payload, task.ContentType)
	return rowMembers(reflect.ValueOf(task), path)
}

func rowMembers(message reflect.Value, path string) (map[string]any, error) {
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
			// Create ignores these too, so a task that was read can be enqueued.
		case field.Type == reflect.TypeFor[time.Duration]() || field.Type == reflect.TypeFor[[]time.Duration]():
			members[name+"Ms"], err = rowValue(value, path)
		default:
			members[cmp.Or(rowNames[name], name)], err = rowValue(value, path)
		}
		if err != nil {
			return nil, err
		}
	}
	return members, nil
}

// The fields of a Task that the server sets begin with this one.
var taskStateField, _ = reflect.TypeFor[Task]().FieldByName("State")

func putRowTarget(members map[string]any, target Target, path string) error {
	if hook := target.Webhook; hook != nil {
		short := *hook
		short.Method = strings.TrimPrefix(hook.Method, "HTTP_METHOD_")
		if target.Webhook = &short; !methodPattern.MatchString(short.Method) {
			return invalid(path+".Webhook.Method", "is no method: give one like HTTPMethodPost")
		}
	}
	if target.Worker != nil && !handlerPattern.MatchString(target.Worker.Handler) {
		return invalid(path+".Worker.Handler", "must be 1 to 128 of [A-Za-z0-9_.:~-]")
	}
	given, err := rowMembers(reflect.ValueOf(target), path)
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

func rowValue(value reflect.Value, path string) (any, error) {
	switch plain := value.Interface().(type) {
	case string, []byte:
		return plain, nil
	case time.Time:
		// Rounded up, so that a task is never early.
		return plain.Add(time.Millisecond - 1).UnixMilli(), nil
	case time.Duration:
		// The relay rounds it up.
		return float64(plain) / float64(time.Millisecond), nil
	case HTTPStatusRange:
		return []int{plain.First, plain.Last}, nil
	}
	switch value.Kind() {
	case reflect.Pointer:
		return rowValue(value.Elem(), path)
	case reflect.Struct:
		return rowMembers(value, path)
	case reflect.Slice:
		items := make([]any, value.Len())
		for i := range items {
			var err error
			if items[i], err = rowValue(value.Index(i), fmt.Sprintf("%s[%d]", path, i)); err != nil {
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
