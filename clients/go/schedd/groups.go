// This file implements groups. A group is a parent task that runs after its members have ended.
// Members are read from an iterator and sent in parts, so a group can have any size. The last part
// seals the group, which tells the server that no more members follow. Sealing comes last so that a
// crash cannot make the parent run after only some of its members (CLIENT-23).

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

// Member is a task in a group. [Definition.With] builds a Member from a job.
type Member struct {
	// Name identifies the member in its group, for example by a customer's id, so that a repeated
	// call does not add it twice. The default is the member's position.
	Name string
	Task Task
	// After lists the names of earlier members that have to end before this member runs.
	After []string
	// RunIfFailed lets the member run even if a member in After did not succeed.
	RunIfFailed bool

	before *Members
	// err is an error from building the member. The call that sends the member returns it.
	err error
}

// Members is a set of tasks that run concurrently. Create it with [All] or [Stream].
type Members struct {
	each iter.Seq2[Member, error]
	// Tolerate is how many members may fail, expire or be cancelled, or [TolerateAll].
	Tolerate int
	// Timeout limits the wait for the members. The default is 30 days.
	Timeout time.Duration
}

// TolerateAll lets a group continue no matter how many of its members fail.
const TolerateAll = -1

// All returns a fixed list of members.
func All(members ...Member) Members {
	return Members{each: func(yield func(Member, error) bool) {
		for _, member := range members {
			if !yield(member, nil) {
				return
			}
		}
	}}
}

// Stream returns members that are read while they are sent, so a million need no more memory than a
// few. If the iterator yields an error, the group is left unsealed. The result can be sent only
// once, because a partly read cursor would seal the group with members missing. To try again, call
// Stream with a new iterator that yields all members.
func Stream(each iter.Seq2[Member, error]) Members {
	if each == nil {
		return Members{}
	}
	var isBegun atomic.Bool
	return Members{each: func(yield func(Member, error) bool) {
		if isBegun.Swap(true) {
			yield(Member{}, invalid("members", "were read before: call Stream with a new iterator"))
			return
		}
		each(yield)
	}}
}

// Next returns a member that is itself a group, in which last runs after the members of m have
// ended.
func (m Members) Next(last Member) Member {
	if last.before != nil {
		last.err = invalid("Next", "takes one task, and this is a group already")
	}
	last.before = &m
	return last
}

func (m Members) policy() object {
	return object{"toleratedFailures": m.Tolerate, "timeout": m.Timeout}
}

// Groups creates tasks that wait for other tasks. The client's Timeout applies to each request, not
// to a whole method.
type Groups struct{ client *Client }

// Create creates a task that runs after the members have ended, and returns its id once all members
// are stored. If the task has an ID and [IfExistsKeep], repeating an interrupted call completes the
// same group.
func (g Groups) Create(ctx context.Context, task Task, members Members) (id string, err error) {
	return g.create(ctx, task, members, true)
}

// Open is like Create, but leaves the group open. Call Add for further members, and then Seal.
func (g Groups) Open(ctx context.Context, task Task, members Members) (id string, err error) {
	return g.create(ctx, task, members, false)
}

// Add adds members to an open group. Each member must have a Name.
func (g Groups) Add(ctx context.Context, id string, members ...Member) error {
	return g.sendMembers(ctx, parent{id: id, checksSealed: true}, All(members...), "")
}

// Seal tells the server that no more members will be added.
func (g Groups) Seal(ctx context.Context, id string) error {
	return g.sendMembers(ctx, parent{id: id, seals: true}, All(), "")
}

// Start is the equivalent of [Job.Start] for a webhook receiver. Each member must have a Name.
// After an error, let the attempt fail, because its success would seal the group with members
// missing.
func (g Groups) Start(ctx context.Context, taskID string, fencingToken int64, members Members) error {
	if fencingToken <= 0 {
		return invalid("fencingToken", "is required: give that of the attempt")
	}
	return g.sendMembers(ctx, parent{id: taskID, token: fencingToken, policy: members.policy()}, members, "")
}

// Awaited is the equivalent of [Job.AwaitedTasks] for a webhook receiver.
func (g Groups) Awaited(ctx context.Context, taskID, reportToken string, states ...TaskState) iter.Seq2[*AwaitedTask, error] {
	return g.awaited(ctx, taskID, object{"reportToken": reportToken}, states)
}

func (g Groups) awaited(ctx context.Context, taskID string, attempt object, states []TaskState) iter.Seq2[*AwaitedTask, error] {
	// This POST is a read, so it gets no request id.
	fields := object{"report": attempt, "states": states, "pageSize": 1000}
	r := &request{method: http.MethodPost, path: g.client.path("tasks"), fields: fields}
	return list[AwaitedTask](ctx, g.client, r.on(taskID, ":listAwaited"), "tasks")
}

// parent describes the task that children are being added to.
type parent struct {
	id     string
	seals  bool
	token  int64
	policy object
	// checksSealed means that the children of a sealed inner group are sent again, so that the
	// server can refuse them if they differ.
	checksSealed bool
	// isOnlyTry means that repeating the call would create a second group, so any children that
	// this call has stored would run twice.
	isOnlyTry bool
	// names is set if several calls of Start add to the same parent and so share their names.
	names *siblingNames
}

// siblingNames detects duplicate names among the children of one parent. The server cannot do that
// across requests, where it would treat the second child as a retry of the first.
type siblingNames struct {
	seen  sync.Map
	count atomic.Int64
}

func (n *siblingNames) claim(member Member) error {
	_, isTaken := n.seen.Load(member.Name)
	if n.count.Add(1) <= rememberedNamesMax || member.before != nil {
		_, isTaken = n.seen.LoadOrStore(member.Name, nil)
	}
	if isTaken {
		return invalid(fmt.Sprintf("children[%q].name", member.Name), "is that of an earlier child; choose another")
	}
	return nil
}

// groupPart has the children of one request.
type groupPart struct {
	children []object
	bytes    int
	// inner is the part's last child, if that child is itself a group.
	inner  *Member
	isLast bool
}

type groupAnswer struct {
	Task       Task
	ChildIDs   []string `api:"childIds"`
	AddedCount int
	Existing   bool
}

func (a *groupAnswer) isSealed() bool { return a.Task.Awaited != nil && a.Task.Awaited.Sealed }

const (
	// positionMark, followed by the position, is the name of a child that the caller did not name.
	positionMark      = "#"
	groupPartCountMax = 1000
	// This leaves room for the rest of the request within nginx's default limit of 1 MiB.
	groupPartBytesMax = 1_000_000
	// Beyond this number of names, only those of inner groups are checked for duplicates, so that a
	// long stream needs little memory.
	rememberedNamesMax = 10_000
)

var errSealedBefore = errors.New("the group has all its members")

func (g Groups) create(ctx context.Context, task Task, members Members, seals bool) (string, error) {
	task.ContentType = detectContentType(task.Payload, task.ContentType)
	to := parent{seals: seals, isOnlyTry: task.IfExists != IfExistsKeep}
	err := members.split(positionMark, to, func(part groupPart) error {
		if to.id != "" {
			return g.send(ctx, to, part)
		}
		fields := object{"task": &task, "policy": members.policy(), "leaveOpen": !seals || !part.isLast}
		made, err := g.write(ctx, g.client.newRequest(http.MethodPost, "tasks:createGroup", fields), part)
		switch to.id = made.Task.ID; {
		case err != nil:
			return err
		case !made.Existing:
			return g.sendInnerGroup(ctx, to, part, made, false)
		case made.isSealed():
			return errSealedBefore
		}
		return g.send(ctx, to, part)
	})
	if errors.Is(err, errSealedBefore) {
		err = nil
	}
	return to.id, err
}

func (g Groups) sendMembers(ctx context.Context, to parent, members Members, prefix string) error {
	return members.split(prefix, to, func(part groupPart) error { return g.send(ctx, to, part) })
}

func (g Groups) send(ctx context.Context, to parent, part groupPart) error {
	if len(part.children) == 0 && !to.seals {
		return nil
	}
	added, err := g.add(ctx, to, part)
	if err != nil {
		return err
	}
	return g.sendInnerGroup(ctx, to, part, added, added.AddedCount < len(part.children))
}

func (g Groups) sendInnerGroup(ctx context.Context, outer parent, part groupPart, answer groupAnswer, mayExist bool) error {
	if part.inner == nil {
		return nil
	}
	to := parent{id: answer.ChildIDs[len(part.children)-1], seals: true, isOnlyTry: outer.isOnlyTry}
	// An inner group that is named by its position may be a different group than in an earlier try.
	// Only its children can reveal that, so they are sent even if it is sealed.
	to.checksSealed = outer.checksSealed || strings.HasPrefix(part.inner.Name, positionMark)
	if mayExist && !to.checksSealed {
		if found, err := g.add(ctx, to, groupPart{}); err != nil || found.isSealed() {
			return err
		}
	}
	return g.sendMembers(ctx, to, *part.inner.before, positionMark)
}

func (g Groups) add(ctx context.Context, to parent, part groupPart) (groupAnswer, error) {
	fields := object{"seal": to.seals && part.isLast, "leaseToken": to.token, "policy": to.policy}
	return g.write(ctx, g.client.newRequest(http.MethodPost, "tasks", fields).on(to.id, ":addChildren"), part)
}

func (g Groups) write(ctx context.Context, r *request, part groupPart) (answer groupAnswer, err error) {
	r.fields["children"] = part.children
	err = g.client.call(ctx, r, &answer)
	if refusal, ok := errors.AsType[*Error](err); ok {
		var at uint
		found, _ := fmt.Sscanf(refusal.Message, "children[%d]", &at)
		if refusal.Metadata["rule"] == "NO_PREDECESSOR" && found == 1 && at < uint(len(part.children)) {
			refusal.Message += fmt.Sprintf(" (after: %q)", part.children[at]["after"])
		}
		refusal.Message = part.nameChildrenIn(refusal.Message)
		for i, violation := range refusal.Violations {
			refusal.Violations[i].Field = part.nameChildrenIn(violation.Field)
		}
	}
	if err == nil && answer.Task.ID == "" {
		err = &Error{Code: ErrInternal, Message: "the answer has no task", TryAgain: TryAgainNo}
	}
	return answer, err
}

var childPlace = regexp.MustCompile(`children\[\d+`)

// nameChildrenIn replaces the children's indexes in a message by their names. The server refers to a child
// by its index in one request, which the caller does not know.
func (p groupPart) nameChildrenIn(said string) string {
	return childPlace.ReplaceAllStringFunc(said, func(place string) string {
		at, _ := strconv.Atoi(strings.TrimPrefix(place, "children["))
		if at >= len(p.children) {
			return place
		}
		return fmt.Sprintf("children[%q", p.children[at]["name"])
	})
}

// split reads the members and sends them in parts. The final part has isLast set, and may be empty.
// Unnamed members are named by prefix and position, or refused if prefix is empty.
func (m Members) split(prefix string, to parent, send func(groupPart) error) error {
	if m.each == nil {
		return invalid("Members", "are missing: make them with All or Stream")
	}
	names := cmp.Or(to.names, &siblingNames{})
	var part groupPart
	position := 0
	for member, err := range m.each {
		// The iterator has failed. A cursor does not return its rows twice, so the members that
		// were read so far are stored.
		if err != nil && !to.isOnlyTry && len(part.children) > 0 {
			return cmp.Or(send(part), err)
		}
		if err = cmp.Or(err, member.err); err != nil {
			return err
		}
		if member.Name == "" && (prefix == "" || member.Task.IfExists == IfExistsKeep) {
			return invalid("Member.Name", "is required here: in another call, the same position may hold another member")
		}
		member.Name = cmp.Or(member.Name, prefix+strconv.Itoa(position))
		if err := names.claim(member); err != nil {
			return err
		}
		position++
		child := member.child()
		encoded, _ := protojson.Marshal(child) // If this fails, sending the request reports it.
		if count := len(part.children); count == groupPartCountMax || count > 0 && part.bytes+len(encoded) > groupPartBytesMax {
			if err := send(part); err != nil {
				return err
			}
			part = groupPart{}
		}
		part.children, part.bytes = append(part.children, child), part.bytes+len(encoded)
		// An inner group ends the part, so that its members are read right away. They may come from
		// a cursor that reading the next sibling would advance.
		if member.before != nil {
			if err := send(groupPart{children: part.children, inner: &member}); err != nil {
				return err
			}
			part = groupPart{}
		}
	}
	part.isLast = true
	return send(part)
}

func (m Member) child() object {
	m.Task.ContentType = detectContentType(m.Task.Payload, m.Task.ContentType)
	child := object{"name": m.Name, "task": &m.Task, "after": m.After, "runIfFailed": m.RunIfFailed}
	if m.before != nil {
		child["group"] = m.before.policy()
	}
	return child
}
