// This file serves an application's health over HTTP, for probes such as those of Kubernetes.

package schedd

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	// Load balancers keep an idle connection for up to 600 s. If the worker closed it first, a probe
	// could be sent on a closing connection and fail.
	healthIdleTimeout   = 620 * time.Second
	healthHeaderTimeout = 10 * time.Second
)

// health is the body of both responses. The counts are sums over the application's pools.
type health struct {
	Status      string `json:"status"`
	Running     int    `json:"running"`
	Concurrency int    `json:"concurrency"`
	// Reason says why the workers take no tasks, in the words of the Node and Python clients. Only
	// /readyz shows it.
	Reason string `json:"reason,omitempty"`
}

// serveHealth listens until the returned server is closed. running is the context of the workers.
func serveHealth(running context.Context, address string, workers []*Worker) (*http.Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		refusal := invalid("HealthAddress", err.Error())
		refusal.cause = err
		return nil, refusal
	}
	answer := func(isHealthy func(status string) bool) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			now := readHealth(running, workers)
			if r.URL.Path != "/readyz" {
				now.Reason = ""
			}
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Cache-Control", "no-store")
			if !isHealthy(now.Status) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			_ = json.NewEncoder(w).Encode(now) // A prober that has hung up needs no answer.
		}
	}
	routes := http.NewServeMux()
	// A restart helps only if handlers have taken all slots for good. It does not bring a cluster back.
	routes.Handle("GET /healthz", answer(func(status string) bool { return status != "stuck" }))
	routes.Handle("GET /readyz", answer(func(status string) bool { return status == "ready" }))
	server := &http.Server{Handler: routes, IdleTimeout: healthIdleTimeout, ReadHeaderTimeout: healthHeaderTimeout}
	go func() { _ = server.Serve(listener) }() // Serve always returns an error when it is closed.
	return server, nil
}

func readHealth(running context.Context, workers []*Worker) (now health) {
	var isStuck, isStarting, isDisconnected bool
	var failure *Error
	for _, w := range workers {
		now.Running += int(w.runningCount.Load())
		now.Concurrency += w.config.Concurrency
		isStuck = isStuck || int(w.overdueCount.Load()) >= w.config.Concurrency
		isStarting = isStarting || !w.hasConnected.Load()
		if !w.isConnected.Load() {
			isDisconnected, failure = true, cmp.Or(failure, w.lastFailure.Load())
		}
	}
	switch {
	case running.Err() != nil:
		now.Status, now.Reason = "stopping", "the worker is stopping, and takes no new tasks"
	case isStuck:
		now.Status, now.Reason = "stuck", "handlers that ignore their abort hold all slots of a pool"
	case isStarting:
		now.Status, now.Reason = "starting", explainNoContact(failure)
	case isDisconnected:
		now.Status, now.Reason = "disconnected", explainNoContact(failure)
	default:
		now.Status = "ready"
	}
	return now
}

func explainNoContact(failure *Error) string {
	if failure == nil {
		return "the worker is waiting for its first answer from a node"
	}
	message := failure.Message
	// The endpoint needs no key, and the user's own error may quote a secret.
	if strings.HasPrefix(message, noToken) {
		message = noToken + "Token has failed"
	}
	return "no node accepts the worker: " + string(failure.Code) + ": " + message
}
