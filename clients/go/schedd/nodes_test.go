// If this test fails, calls wait for a silent node, or never return to one that has recovered.

package schedd

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestANodeIsAvoidedUntilAProbeSucceeds(t *testing.T) {
	t.Parallel()
	var probes atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/sick/servingz" && probes.Add(1) == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	client, err := NewClient(Config{Endpoints: []string{server.URL + "/sick", server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	n := client.nodes
	equal(t, n.pickAfter(0, &Error{}), 1)
	equal(t, n.pickAfter(1, &Error{Answered: true}), 1)
	for began := time.Now(); n.pickFirst() != 0; time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("the node is still avoided")
		}
	}
	equal(t, probes.Load() >= 2, true)
	// Once all nodes are avoided, they are tried in turn.
	equal(t, n.pickAfter(0, &Error{}), 1)
	equal(t, n.pickAfter(1, &Error{}), 0)
}

func TestANodeThatSaysItIsSickIsLeft(t *testing.T) {
	t.Parallel()
	var sickCalls atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/sick/servingz" {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else if strings.HasPrefix(r.URL.Path, "/sick/") {
			sickCalls.Add(1)
			w.Header().Set("Schedd-Serving", "false")
		}
		_, _ = w.Write([]byte(`{"task": {"taskId": "a"}}`))
	}))
	defer server.Close()
	client, err := NewClient(Config{Endpoints: []string{server.URL + "/sick", server.URL}})
	for i := 0; i < 6 && err == nil; i++ {
		_, err = client.Tasks.Get(context.Background(), "a")
	}
	if err != nil {
		t.Fatal(err)
	}
	equal(t, sickCalls.Load(), 1)
}
