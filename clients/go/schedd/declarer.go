// Tells the cluster which queues and schedules an application's code has. When a change is safe is
// for the server to decide; this only asks, and says what happened.

package schedd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

// Declarations repeat after 45 to 75 s, so that instances that started together drift apart.
const (
	declareIntervalMin    = 45 * time.Second
	declareIntervalSpread = 30 * time.Second
)

// Declared is the cluster's answer to a declaration.
type Declared struct {
	// Changes were made, or failed. What was as declared already is left out.
	Changes []Change
	// Deferred wait until no worker of another revision of the application is left.
	Deferred []Change
}

// Change is about one queue or schedule.
type Change struct {
	// Kind is "queue" or "schedule".
	Kind string
	ID   string
	// Action is "create", "update", "delete" or "none".
	Action   string
	Warnings []string
	// Err is nil unless the change failed.
	Err *Error
}

// Declare creates, changes and removes queues and schedules, as far as a deploy allows it yet, and
// logs what it did. Run does this by itself, about once a minute.
func (a *Application) Declare(ctx context.Context) (*Declared, error) {
	declarer, err := a.newDeclarer()
	if err != nil {
		return nil, err
	}
	return declarer.declare(ctx)
}

type declarer struct {
	client      *Client
	log         *slog.Logger
	application string
	resources   []object
	// revision is the same in all instances that declare the same.
	revision string
	// said is what the last declaration logged, which the next would mostly repeat.
	said map[string]bool
}

var applicationName = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,63}$`)

func (a *Application) newDeclarer() (*declarer, error) {
	if !applicationName.MatchString(a.Name) {
		return nil, invalid("Name", "must be 1 to 63 characters of [A-Za-z0-9_.-]")
	}
	resources, err := a.resources()
	if err != nil {
		return nil, err
	}
	canonical, err := protojson.Marshal(resources) // It sorts the keys.
	if err != nil {
		return nil, invalid("Application", err.Error())
	}
	hash := sha256.Sum256(canonical)
	client := a.Client
	if client == nil {
		if client, err = NewClient(ConfigFromEnv()); err != nil {
			return nil, err
		}
	}
	return &declarer{
		client: client, log: a.Worker.logger().With("application", a.Name),
		application: a.Name, resources: resources, revision: hex.EncodeToString(hash[:8]),
	}, nil
}

func (a *Application) resources() ([]object, error) {
	queues := map[string]Queue{}
	for _, queue := range a.Queues {
		if _, isTaken := queues[queue.ID]; isTaken {
			return nil, invalid("Queues", fmt.Sprintf("has %q twice: leave one out", queue.ID))
		}
		queues[queue.ID] = queue
	}
	var resources, schedules []object
	for _, name := range slices.Sorted(maps.Keys(a.jobs)) {
		job := a.jobs[name]
		if _, hasSettings := queues[job.queue()]; !hasSettings {
			queues[job.queue()] = Queue{ID: job.queue()}
		}
		schedule, err := job.ownSchedule(a.Name + ":" + name)
		if err != nil {
			return nil, fmt.Errorf("the schedule of the job %s: %w", name, err)
		}
		if schedule != nil {
			schedules = append(schedules, object{"schedule": schedule})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(queues)) {
		resources = append(resources, object{"queue": queues[id]})
	}
	return append(resources, schedules...), nil
}

// start declares until the cluster has answered, and from then on now and again, until ctx ends.
func (d *declarer) start(ctx context.Context) error {
	declare := func() error {
		_, err := d.declare(ctx)
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	err := outlast(ctx, func() error {
		err := declare()
		if failure := (*Error)(nil); errors.As(err, &failure) && failure.TryAgain != TryAgainNo {
			d.log.Warn("schedd: could not declare yet", "error", err)
		}
		return err
	})
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		return err
	}
	go func() {
		for sleep(ctx, declareIntervalMin+rand.N(declareIntervalSpread)) {
			if err := declare(); err != nil {
				d.log.Error("schedd: could not declare", "error", err)
			}
		}
	}()
	return nil
}

// resourceChange is a Change as a node sends it.
type resourceChange struct {
	Kind       string
	ResourceID string `api:"resourceId"`
	Action     string
	Warnings   []string
	Error      *status
}

func (d *declarer) declare(ctx context.Context) (*Declared, error) {
	// It has no request id: repeating it changes nothing more.
	r := &request{
		method: http.MethodPost,
		path:   d.client.path("applications"),
		fields: object{"revision": d.revision, "resources": d.resources},
	}
	var answer struct{ Changes, Deferred []resourceChange }
	if err := d.client.call(ctx, r.on(d.application, ":declare"), &answer); err != nil {
		return nil, err
	}
	declared := &Declared{changesOf(answer.Changes), changesOf(answer.Deferred)}
	d.logNews(ctx, declared)
	return declared, nil
}

func changesOf(sent []resourceChange) (changes []Change) {
	short := func(name string) string { return strings.ToLower(name[strings.LastIndex(name, "_")+1:]) }
	for _, one := range sent {
		change := Change{Kind: short(one.Kind), ID: one.ResourceID, Action: short(one.Action), Warnings: one.Warnings}
		if one.Error != nil {
			change.Err = one.Error.toError()
		}
		changes = append(changes, change)
	}
	return changes
}

func (d *declarer) logNews(ctx context.Context, declared *Declared) {
	before := d.said
	d.said = map[string]bool{}
	say := func(level slog.Level, format string, values ...any) {
		text := fmt.Sprintf(format, values...)
		if d.said[text] = true; !before[text] {
			d.log.Log(ctx, level, "schedd: "+text)
		}
	}
	for _, c := range declared.Changes {
		if c.Err != nil {
			say(slog.LevelError, "could not %s the %s %s: %s", c.Action, c.Kind, c.ID, c.Err.Message)
		} else if c.Action != "none" {
			say(slog.LevelInfo, "%sd the %s %s", c.Action, c.Kind, c.ID)
		}
		for _, warning := range c.Warnings {
			say(slog.LevelWarn, "the %s %s: %s", c.Kind, c.ID, warning)
		}
	}
	for _, c := range declared.Deferred {
		say(slog.LevelInfo, "waits to %s the %s %s until workers of other revisions have gone", c.Action, c.Kind, c.ID)
	}
}
