package schedd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	probeTimeout = 2 * time.Second
	// probeGap is the time from a failure to the next probe.
	probeGap = time.Second
)

// nodes spreads calls over the endpoints. It needs no shard map, since nodes forward calls. A node
// that does not answer is avoided until a probe succeeds, unless no other is left (CLIENT-36).
type nodes struct {
	endpoints []string
	http      *http.Client
	// hasAnswered means that some node has answered this client at some time.
	hasAnswered atomic.Bool

	mu   sync.Mutex
	turn int
	// avoided maps each avoided node to the time of its next probe.
	avoided map[int]time.Time
}

var hostAndPort = regexp.MustCompile(`^[^/]+:\d+$`)

func newNodes(config Config) (*nodes, error) {
	const example = `such as "http://127.0.0.1:7402"`
	if len(config.Endpoints) == 0 {
		return nil, invalid("Endpoints", "give the admin port of at least one node, "+example)
	}
	n := &nodes{avoided: map[int]time.Time{}}
	scheme := "http://"
	if config.TLS != nil || config.AuthorityFile != "" || config.CertificateFile != "" {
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
		case (config.TLS != nil || config.CertificateFile != "") && parsed.Scheme == "http":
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
	n.turn = n.findNext(n.turn)
	return n.turn
}

// pickAfter returns the node for the next try of a call that has failed at the given node.
func (n *nodes) pickAfter(failed int, err *Error) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !err.Answered && !n.isAvoided(failed) && len(n.endpoints) > 1 {
		n.avoided[failed] = time.Now().Add(probeGap)
	}
	return n.findNext(failed)
}

// leave avoids a node that says that it is sick. If no other is left, it is preferred instead, since
// it does answer.
func (n *nodes) leave(endpoint string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	node := slices.Index(n.endpoints, endpoint)
	delete(n.avoided, node)
	if len(n.avoided)+1 < len(n.endpoints) {
		n.avoided[node] = time.Now().Add(probeGap)
	}
}

// findNext returns the next node that is not being avoided. If all of them are, it returns the very
// next node.
func (n *nodes) findNext(node int) int {
	n.startDueProbes()
	for step := 1; step <= len(n.endpoints); step++ {
		if next := (node + step) % len(n.endpoints); !n.isAvoided(next) {
			return next
		}
	}
	return (node + 1) % len(n.endpoints)
}

func (n *nodes) isAvoided(node int) bool {
	_, found := n.avoided[node]
	return found
}

// startDueProbes runs only for calls, so an idle or closed client has no goroutine to stop.
func (n *nodes) startDueProbes() {
	for node, due := range n.avoided {
		if time.Now().After(due) {
			n.avoided[node] = time.Now().Add(probeTimeout + probeGap)
			go n.probe(node)
		}
	}
}

func (n *nodes) probe(node int) {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.endpoints[node]+"/servingz", nil)
	if err != nil {
		return
	}
	request.Close = true
	response, err := n.http.Do(request)
	if err != nil {
		return
	}
	response.Body.Close()
	// A proxy that does not pass this path on answers 404.
	if response.StatusCode < http.StatusInternalServerError {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.avoided, node)
	}
}
