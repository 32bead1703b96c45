// Writes groups of any size from iterators, and seals each last (CLIENT-23).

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

// Member is a task in a group. [Definition.With] makes one of a job.
type Member struct {
	// Name says what it works on, such as a customer's id. Adding it again changes nothing.
	// Default: its position.
	Name string
	Task Task
	// After names earlier members. It runs when they are over.
	After []string
	// RunIfFailed lets it run even if some of After did not succeed.
	RunIfFailed bool

	before *Members
	// err is told to whoever sends it.
	err error
}

// Members run side by side. [All] and [Stream] make them.
type Members struct {
	each iter.Seq2[Member, error]
	// Tolerate is how many may fail, expire or be cancelled, or [TolerateAll].
	Tolerate int
	// Timeout bounds the wait for them. Default 30 days.
	Timeout time.Duration
}

// TolerateAll lets a group go on however many of its members fail.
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

// Stream returns members that are read as they are sent, so a million need no more memory. An error
// leaves the group open. They can be sent once, since a cursor that has moved on would seal half a
// group: for another try, call Stream with an iterator that yields all of them again.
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

// Next returns a member that is a group itself: last runs when these are over.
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

// Groups makes tasks that wait for others. The client's Timeout holds for each of a method's requests.
type Groups struct{ client *Client }

// Create makes a task that runs when the members are over, and returns its id once all are stored.
// With an ID and [IfExistsKeep], a second call finishes what the first left open.
func (g Groups) Create(ctx context.Context, task Task, members Members) (id string, err error) {
	return g.create(ctx, task, members, true)
}

// Open is like Create, but more members follow by Add, until Seal.
func (g Groups) Open(ctx context.Context, task Task, members Members) (id string, err error) {
	return g.create(ctx, task, members, false)
}

// Add adds members to an open group. They need names.
func (g Groups) Add(ctx context.Context, id string, members ...Member) error {
	return g.fill(ctx, parent{id: id, checksSealed: true}, All(members...), "")
}

// Seal says that no more members follow.
func (g Groups) Seal(ctx context.Context, id string) error {
	return g.fill(ctx, parent{id: id, seals: true}, All(), "")
}

// Start is [Job.Start] for the receiver of a webhook. The members need names. After an error, let
// the attempt fail: its success would seal half a group.
func (g Groups) Start(ctx context.Context, taskID string, fencingToken int64, members Members) error {
	if fencingToken <= 0 {
		return invalid("fencingToken", "is required: give that of the attempt")
	}
	return g.fill(ctx, parent{id: taskID, token: fencingToken, policy: members.policy()}, members, "")
}

// Awaited is [Job.AwaitedTasks] for the receiver of a webhook.
func (g Groups) Awaited(ctx context.Context, taskID, reportToken string, states ...TaskState) iter.Seq2[*AwaitedTask, error] {
	return g.awaited(ctx, taskID, object{"reportToken": reportToken}, states)
}

func (g Groups) awaited(ctx context.Context, taskID string, attempt object, states []TaskState) iter.Seq2[*AwaitedTask, error] {
	// A read has no request id, although this one is a POST.
	fields := object{"report": attempt, "states": states, "pageSize": 1000}
	r := &request{method: http.MethodPost, path: g.client.path("tasks"), fields: fields}
	return list[AwaitedTask](ctx, g.client, r.on(taskID, ":listAwaited"), "tasks")
}

// parent is where children are written.
type parent struct {
	id     string
	seals  bool
	token  int64
	policy object
	// checksSealed sends the children of a sealed inner group, so that the server refuses those that differ.
	checksSealed bool
	// isOnlyTry says that a second try would make another group, so what this one stored would run twice.
	isOnlyTry bool
	// names is set if several sets of members share them.
	names *siblingNames
}

// siblingNames are those of one try. In another request, the server would take a second child of
// one name for a retry of the first.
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
	// inner is its last child, if that is a group.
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
	// positionMark begins a name that tells a child's position, and not what it works on.
	positionMark      = "#"
	groupPartCountMax = 1000
	groupPartBytesMax = 1 << 20
	// Beyond these, only the names of groups are remembered, so that a stream needs little memory.
	rememberedNamesMax = 10_000
)

var errSealedBefore = errors.New("the group has all its members")

func (g Groups) create(ctx context.Context, task Task, members Members, seals bool) (string, error) {
	task.ContentType = contentTypeOf(task.Payload, task.ContentType)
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
			return g.fillInner(ctx, to, part, made, false)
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

func (g Groups) fill(ctx context.Context, to parent, members Members, prefix string) error {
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
	return g.fillInner(ctx, to, part, added, added.AddedCount < len(part.children))
}

func (g Groups) fillInner(ctx context.Context, outer parent, part groupPart, answer groupAnswer, mayExist bool) error {
	if part.inner == nil {
		return nil
	}
	to := parent{id: answer.ChildIDs[len(part.children)-1], seals: true, isOnlyTry: outer.isOnlyTry}
	// Another group may have had this position before. Only its children tell, so they are sent.
	to.checksSealed = outer.checksSealed || strings.HasPrefix(part.inner.Name, positionMark)
	if mayExist && !to.checksSealed {
		if found, err := g.add(ctx, to, groupPart{}); err != nil || found.isSealed() {
			return err
		}
	}
	return g.fill(ctx, to, *part.inner.before, positionMark)
}

func (g Groups) add(ctx context.Context, to parent, part groupPart) (groupAnswer, error) {
	fields := object{"seal": to.seals && part.isLast, "leaseToken": to.token, "policy": to.policy}
	return g.write(ctx, g.client.newRequest(http.MethodPost, "tasks", fields).on(to.id, ":addChildren"), part)
}

func (g Groups) write(ctx context.Context, r *request, part groupPart) (answer groupAnswer, err error) {
	r.fields["children"] = part.children
	err = g.client.call(ctx, r, &answer)
	if refusal := (*Error)(nil); errors.As(err, &refusal) {
		var at uint
		found, _ := fmt.Sscanf(refusal.Message, "children[%d]", &at)
		if refusal.Metadata["rule"] == "NO_PREDECESSOR" && found == 1 && at < uint(len(part.children)) {
			refusal.Message += fmt.Sprintf(" (after: %q)", part.children[at]["after"])
		}
		refusal.Message = part.byName(refusal.Message)
		for i, violation := range refusal.Violations {
			refusal.Violations[i].Field = part.byName(violation.Field)
		}
	}
	if err == nil && answer.Task.ID == "" {
		err = &Error{Code: ErrInternal, Message: "the answer has no task", TryAgain: TryAgainNo}
	}
	return answer, err
}

var childPlace = regexp.MustCompile(`children\[\d+`)

// byName replaces a child's place in one request, which the caller does not know.
func (p groupPart) byName(said string) string {
	return childPlace.ReplaceAllStringFunc(said, func(place string) string {
		at, _ := strconv.Atoi(strings.TrimPrefix(place, "children["))
		if at >= len(p.children) {
			return place
		}
		return fmt.Sprintf("children[%q", p.children[at]["name"])
	})
}

// split ends with a part that isLast, which may be empty. Without a prefix, no position is a name.
func (m Members) split(prefix string, to parent, send func(groupPart) error) error {
	if m.each == nil {
		return invalid("Members", "are missing: make them with All or Stream")
	}
	names := cmp.Or(to.names, &siblingNames{})
	var part groupPart
	position := 0
	for member, err := range m.each {
		// A cursor does not give its rows twice, so those that were read are stored.
		if err != nil && !to.isOnlyTry && len(part.children) > 0 {
			return cmp.Or(send(part), err)
		}
		if err = cmp.Or(err, member.err); err != nil {
			return err
		}
		if member.Name == "" && (prefix == "" || member.Task.IfExists == IfExistsKeep) {
			return invalid("Member.Name", "is required here: a position may have been that of another")
		}
		member.Name = cmp.Or(member.Name, prefix+strconv.Itoa(position))
		if err := names.claim(member); err != nil {
			return err
		}
		position++
		child := member.child()
		encoded, _ := protojson.Marshal(child) // The request fails in the same way.
		if count := len(part.children); count == groupPartCountMax || count > 0 && part.bytes+len(encoded) > groupPartBytesMax {
			if err := send(part); err != nil {
				return err
			}
			part = groupPart{}
		}
		part.children, part.bytes = append(part.children, child), part.bytes+len(encoded)
		// Its members may come from the cursor that the next sibling moves on.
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
	m.Task.ContentType = contentTypeOf(m.Task.Payload, m.Task.ContentType)
	child := object{"name": m.Name, "task": &m.Task, "after": m.After, "runIfFailed": m.RunIfFailed}
	if m.before != nil {
		child["group"] = m.before.policy()
	}
	return child
}
