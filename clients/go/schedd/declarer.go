// This file declares an application's jobs, queues and schedules to the cluster, and logs the
// resulting changes. The server decides when a change is safe to apply during a deploy.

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
	// Changes lists the changes that were made or have failed. Unchanged resources are omitted.
	Changes []Change
	// Deferred lists the changes that wait until all workers with a different declaration have
	// stopped.
	Deferred []Change
}

// Change describes what a declaration does to one job, queue or schedule.
type Change struct {
	// Kind is "job", "queue" or "schedule".
	Kind string
	ID   string
	// Action is "create", "update", "delete" or "none".
	Action   string
	Warnings []string
	// Err is nil unless the change failed.
	Err *Error
}

// Declare makes the cluster's jobs, queues and schedules match the application, and logs the changes.
// During a deploy the server defers some of them, and applies them when the older workers have gone.
// Run calls Declare about once a minute.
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
	jobs        []object
	// revision is a hash of the declaration, so it is equal in all instances that declare the same.
	revision string
	// logged holds the messages of the previous declaration, so that they are not logged again.
	logged map[string]bool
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
	jobs := a.describeJobs()
	// Marshal sorts the keys, so the hash is stable.
	canonical, err := protojson.Marshal(object{"resources": resources, "jobs": jobs})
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
		application: a.Name, resources: resources, jobs: jobs, revision: hex.EncodeToString(hash[:8]),
	}, nil
}

func (a *Application) describeJobs() (jobs []object) {
	for _, job := range a.listJobs() {
		template := job.buildPolicy()
		template.Target = Target{}
		a.Defaults.applyTo(&template)
		jobs = append(jobs, object{
			"jobId": job.Name(), "taskTemplate": template,
			"hasFailureHandler": job.jobOptions().HasFailureHandler, "inputSchema": job.buildInputSchema(),
		})
	}
	return jobs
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
	for _, job := range a.listJobs() {
		name := job.Name()
		if _, hasSettings := queues[job.queue()]; !hasSettings {
			queues[job.queue()] = Queue{ID: job.queue()}
		}
		schedule, err := job.buildOwnSchedule(a.Name + ":" + name)
		if err != nil {
			return nil, fmt.Errorf("the schedule of the job %s: %w", name, err)
		}
		if schedule != nil {
			a.Defaults.applyTo(&schedule.Task)
			// With the form, each change of the input type would write the schedule, and undo edits.
			schedule.Task.ContentType = withoutForm(schedule.Task.ContentType)
			schedules = append(schedules, object{"schedule": schedule})
		}
	}
	for _, id := range slices.Sorted(maps.Keys(queues)) {
		resources = append(resources, object{"queue": queues[id]})
	}
	return append(resources, schedules...), nil
}

// start makes the first declaration, retrying until the cluster answers. It then repeats the
// declaration in the background until ctx ends. The waiting workers give a failure as their reason.
func (d *declarer) start(ctx context.Context, waiting []*Worker) error {
	declare := func() error {
		_, err := d.declare(ctx)
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	err := retryThroughOutages(ctx, func() error {
		err := declare()
		if failure, ok := errors.AsType[*Error](err); ok && failure.TryAgain != TryAgainNo {
			for _, worker := range waiting {
				worker.lastFailure.Store(failure)
			}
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
	// The call needs no request id, because it is idempotent.
	r := &request{
		method: http.MethodPost,
		path:   d.client.path("applications"),
		fields: object{"revision": d.revision, "resources": d.resources, "jobs": d.jobs},
	}
	var answer struct{ Changes, Deferred []resourceChange }
	if err := d.client.call(ctx, r.on(d.application, ":declare"), &answer); err != nil {
		return nil, err
	}
	declared := &Declared{convertChanges(answer.Changes), convertChanges(answer.Deferred)}
	d.logChanges(ctx, declared)
	return declared, nil
}

func convertChanges(sent []resourceChange) (changes []Change) {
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

func (d *declarer) logChanges(ctx context.Context, declared *Declared) {
	before := d.logged
	d.logged = map[string]bool{}
	say := func(level slog.Level, format string, values ...any) {
		text := fmt.Sprintf(format, values...)
		if d.logged[text] = true; !before[text] {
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
