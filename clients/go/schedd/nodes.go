package schedd

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// avoidFor is how long a node that did not answer is skipped, as long as other nodes are available.
const avoidFor = 5 * time.Second

// nodes spreads calls over the endpoints. It needs no shard map, since nodes forward calls.
type nodes struct {
	endpoints []string
	// hasAnswered means that some node has answered this client at some time.
	hasAnswered atomic.Bool

	mu           sync.Mutex
	turn         int
	avoidedUntil []time.Time
}

var hostAndPort = regexp.MustCompile(`^[^/]+:\d+$`)

func newNodes(config Config) (*nodes, error) {
	const example = `such as "http://127.0.0.1:7402"`
	if len(config.Endpoints) == 0 {
		return nil, invalid("Endpoints", "give the admin port of at least one node, "+example)
	}
	n := &nodes{avoidedUntil: make([]time.Time, len(config.Endpoints))}
	scheme := "http://"
	if config.TLS != nil || config.AuthorityFile != "" {
		scheme = "https://"
	}
	for i, endpoint := range config.Endpoints {
		if hostAndPort.MatchString(endpoint) {
			endpoint = scheme + endpoint
		}
		// The messages omit the endpoint, which may hold a password.
		field := fmt.Sprintf("Endpoints[%d]", i)
		parsed, err := url.Parse(endpoint)
		switch {
		case err != nil, parsed.Host == "", parsed.Scheme != "http" && parsed.Scheme != "https":
			return nil, invalid(field, "is not an http or https URL, "+example)
		case parsed.User != nil, strings.ContainsAny(endpoint, "?#"):
			return nil, invalid(field, "must have no user, query or fragment: put the key in APIKey")
		case strings.HasSuffix(strings.TrimRight(parsed.Path, "/"), "/v1"):
			return nil, invalid(field, "ends with /v1, which the client adds itself: leave it out")
		case config.TLS != nil && parsed.Scheme == "http":
			return nil, invalid(field, "would not use TLS: begin it with https://")
		case config.AuthorityFile != "" && parsed.Scheme == "http":
			return nil, invalid(field, "would not use the CA that SCHEDD_AUTHORITY names: begin it with https://")
		}
		n.endpoints = append(n.endpoints, strings.TrimRight(endpoint, "/"))
	}
	return n, nil
}

// pickFirst returns the node for a new call, in round-robin order.
func (n *nodes) pickFirst() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.turn = n.findNext(n.turn, len(n.endpoints))
	return n.turn
}

// pickAfter returns the node for the next try of a call that has failed at the given node.
func (n *nodes) pickAfter(failed int, err *Error) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !err.Answered {
		n.avoidedUntil[failed] = time.Now().Add(avoidFor)
	}
	return n.findNext(failed, len(n.endpoints)-1)
}

// findNext returns the first of the next count nodes that is not being avoided. If all of them are,
// it returns the very next node.
func (n *nodes) findNext(node, count int) int {
	for step := 1; step <= count; step++ {
		if next := (node + step) % len(n.endpoints); time.Now().After(n.avoidedUntil[next]) {
			return next
		}
	}
	return (node + 1) % len(n.endpoints)
}
