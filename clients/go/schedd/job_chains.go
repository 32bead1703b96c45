// This file implements chains. A chain is one flat group: the last step is the parent, and each
// other step is a child that runs after the one before. In place of a payload, a step names the
// member whose result is its input. The clients of all languages use this format.

package schedd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"strconv"
	"strings"
	"time"
)

const (
	chainStepsMax      = 100
	chainedContentType = "application/vnd.schedd.chained"
	// chainedPrefix makes the payload invalid as JSON, so that a worker which does not know chains
	// refuses it instead of running with the wrong input.
	chainedPrefix = "result-of:"
)

// Step is a job in a [Chain] that gets its input from the job before it.
type Step struct {
	task Task
	err  error
}

// Step returns the job as a later step of a [Chain]. The job cannot be a digest or use KeyedBy,
// because both need the input when the task is created.
func (d *Definition[In, Out]) Step(options ...EnqueueOptions) Step {
	own, err := atMostOne(options)
	switch {
	case err != nil:
		return Step{err: err}
	case d.digest != nil:
		return Step{err: d.refuseForDigest("be in a chain")}
	case d.computeKey != nil:
		return Step{err: invalid(d.name, "computes its key from its input, which a chain does not have yet: make it the first step")}
	}
	task := d.applyCallOptions(d.buildPolicy(), own)
	task.ContentType = chainedContentType
	_, form, _ := strings.Cut(d.findContentType(), formPrefix)
	return Step{task: markStep(task, form)}
}

// Chain runs first and then up to 99 steps in order, and gives each the result of the one before.
// If one fails, so do all later ones, until it is redriven. The chain is a group whose task is that
// of the last step: call its Enqueue, or use it as a member of another group.
func Chain(first Member, steps ...Step) Member {
	if len(steps) == 0 || len(steps) >= chainStepsMax {
		return Member{err: invalid("Chain", fmt.Sprintf("has %d steps: give 2 to %d", 1+len(steps), chainStepsMax))}
	}
	if first.Name != "" {
		return Member{err: invalid("Chain", "names its steps by their position: give the first one an empty name")}
	}
	members, err := []Member{first}, first.err
	for i, step := range steps {
		before := positionMark + strconv.Itoa(i)
		link, _ := json.Marshal(chainLink{Member: before})
		step.task.Payload = append([]byte(chainedPrefix), link...)
		members, err = append(members, Member{Task: step.task, After: []string{before}}), cmp.Or(err, step.err)
	}
	last := Member{Task: members[len(steps)].Task, err: err}
	return All(members[:len(steps)]...).Next(last)
}

// Enqueue enqueues a group that [Chain] or [Members.Next] has built, and returns the id of its last
// job. Pass that to the job's ByID to wait for the result. The options override those of the last
// job, so an ID with [IfExistsKeep] makes the call safe to repeat.
//
// To start a whole chain later, or to give all its steps a priority, use [Member.ForAllSteps].
func (m Member) Enqueue(ctx context.Context, client *Client, options ...EnqueueOptions) (id string, err error) {
	own, err := atMostOne(options)
	switch err = cmp.Or(m.err, err); {
	case err != nil:
		return "", err
	case m.before == nil:
		return "", invalid("Member", "is a single task: call the Enqueue of its job")
	case own.RequestID != "":
		return "", errGroupRequestID()
	case len(own.Callbacks) > 0:
		return "", invalid("Callbacks", "belong to the last job: give them to its Step or With")
	}
	// The call's metadata replaces that of the last step, which holds the step's form.
	task := markStep(overrideTask(m.Task, own), m.Task.Metadata[stepFormKey])
	return client.Groups.Create(ctx, task, *m.before)
}

// ChainOptions are the options that [Member.ForAllSteps] gives to a whole chain.
type ChainOptions struct {
	// At is the time at which the chain starts. A step that has a later time of its own keeps that.
	At time.Time
	// In is how long after the enqueue the chain starts. Set either In or At.
	In time.Duration
	// Priority is the priority of all steps, from 1 to 9. By default each step has its own.
	Priority int
}

// ForAllSteps returns a copy of a [Chain] in which every step has these options. If a step is a
// group, its members get them too.
func (m Member) ForAllSteps(own ChainOptions) Member {
	if !own.At.IsZero() && own.In != 0 {
		m.err = cmp.Or(m.err, error(invalid("In", "and At are two times: give one")))
	}
	override(&m.Task.Priority, own.Priority)
	// The later steps need the time too, because the limit on their wait counts from when they are due.
	hasStart := !own.At.IsZero() || own.In != 0
	if hasStart && !estimateDueTime(m.Task.ScheduleTime, m.Task.Delay).After(estimateDueTime(own.At, own.In)) {
		m.Task.ScheduleTime, m.Task.Delay = own.At, own.In
	}
	if m.before == nil || m.before.each == nil {
		return m
	}
	members, each := *m.before, m.before.each
	members.each = func(yield func(Member, error) bool) {
		each(func(member Member, err error) bool { return yield(member.ForAllSteps(own), err) })
	}
	m.before = &members
	return m
}

// estimateDueTime returns the zero time, which comes before any other, if neither is set.
func estimateDueTime(at time.Time, delay time.Duration) time.Time {
	if delay != 0 {
		return time.Now().Add(delay)
	}
	return at
}

// chainLink is the payload of a step. Python's producers also set Into and With, because their
// jobs take named parameters: the input is then With plus the result under the key Into.
type chainLink struct {
	Member string                     `json:"member"`
	Into   string                     `json:"into,omitempty"`
	With   map[string]json.RawMessage `json:"with,omitempty"`
}

// parseChainLink returns a link without a Member if the payload is malformed.
func parseChainLink(payload []byte) (link chainLink) {
	if data, ok := bytes.CutPrefix(payload, []byte(chainedPrefix)); !ok || json.Unmarshal(data, &link) != nil {
		return chainLink{}
	}
	return link
}

// resolvePayload returns a task's payload. Only for a step of a chain does it read members, to find
// the result that takes the payload's place.
func (d *Definition[In, Out]) resolvePayload(task *Task, members iter.Seq2[*AwaitedTask, error]) ([]byte, error) {
	if task.ContentType != chainedContentType {
		return task.Payload, nil
	}
	if _, takesNoInput := any(new(In)).(*None); takesNoInput {
		return nil, nil
	}
	link := parseChainLink(task.Payload)
	for member, err := range members {
		if err != nil {
			return nil, err
		}
		if member.Name != link.Member {
			continue
		}
		data, err := readAwaitedResult(member)
		if err != nil || link.Into == "" {
			return data, err
		}
		return link.wrap(data), nil
	}
	return nil, newPermanentError("InvalidResult", fmt.Errorf("the step before this one, %q, no longer exists", link.Member))
}

func (l chainLink) wrap(result []byte) []byte {
	fields := map[string]json.RawMessage{}
	maps.Copy(fields, l.With)
	fields[l.Into] = nil // This is encoded as null.
	if len(result) > 0 {
		fields[l.Into] = result
	}
	payload, err := json.Marshal(fields)
	if err != nil {
		return result // The result is not JSON, and decoding it will say so.
	}
	return payload
}
