// This file serves an application's health over HTTP, for probes such as those of Kubernetes.

package schedd

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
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
		return func(w http.ResponseWriter, _ *http.Request) {
			now := readHealth(running, workers)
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
	for _, w := range workers {
		now.Running += int(w.runningCount.Load())
		now.Concurrency += w.config.Concurrency
		isStuck = isStuck || int(w.overdueCount.Load()) >= w.config.Concurrency
		isStarting = isStarting || !w.hasConnected.Load()
		isDisconnected = isDisconnected || !w.isConnected.Load()
	}
	switch {
	case running.Err() != nil:
		now.Status = "stopping"
	case isStuck:
		now.Status = "stuck"
	case isStarting:
		now.Status = "starting"
	case isDisconnected:
		now.Status = "disconnected"
	default:
		now.Status = "ready"
	}
	return now
}
