// This file decides which failed calls a worker reports. A worker retries several times a second,
// and its user should hear of each cause only once in an outage.

package schedd

import (
	"strings"
	"sync"
)

type outage struct {
	// causes holds the causes of the failures since the last call that succeeded.
	causes sync.Map
	// causeByEndpoint holds why each node has failed, until that node answers. Polls go to all nodes
	// in turn, so a node that stays down would otherwise be reported after each poll of another.
	causeByEndpoint sync.Map
}

// record notes a failure, and returns whether it is the first with its cause.
func (o *outage) record(err *Error) bool {
	// A node that stops is first silent, then resets connections and then refuses them. All of that
	// is one cause, unless the error points to a wrong setting.
	cause := suggestEndpointFix(err.cause)
	if err.Answered {
		cause = string(err.Code)
	} else if strings.HasPrefix(err.Message, noToken) {
		cause = noToken
	}
	if previous, _ := o.causeByEndpoint.Swap(err.Endpoint, cause); previous == cause {
		return false
	}
	_, isKnown := o.causes.LoadOrStore(cause, true)
	return !isKnown
}

// end notes that the latest of these tries has succeeded.
func (o *outage) end(t *tries) {
	o.causes.Clear()
	o.causeByEndpoint.Delete(t.client.nodes.endpoints[t.node])
}
