// If a test in here fails, a mistake in the configuration goes unnoticed or is hard to find, or a
// key reaches somebody else. The conformance suite has the retries.

package schedd

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestInvalidConfigurationsNameTheirField(t *testing.T) {
	good := []string{"https://127.0.0.1:7402"}
	for _, try := range []struct {
		field  string
		config Config
	}{
		{"Endpoints", Config{}},
		{"Endpoints[1]", Config{Endpoints: append(good, "ftp://localhost:7402")}},
		{"Endpoints[0]", Config{Endpoints: []string{"https://me:secret@127.0.0.1"}}},
		{"Endpoints[0]", Config{Endpoints: []string{"http://127.0.0.1"}, TLS: &tls.Config{}}},
		{"Endpoints[0]", Config{Endpoints: []string{"http://127.0.0.1:7402/v1/"}}},
		{"TLS", Config{Endpoints: good, TLS: &tls.Config{}, Transport: http.DefaultTransport}},
		{"Endpoints[0]", Config{Endpoints: []string{"me:secret@127.0.0.1:7402"}}},
		{"Endpoints[0]", Config{Endpoints: []string{"http://127.0.0.1:7402"}, AuthorityFile: "ca.pem"}},
		{"AuthorityFile (SCHEDD_AUTHORITY)", Config{Endpoints: good, AuthorityFile: "missing.pem"}},
		{"AuthorityFile (SCHEDD_AUTHORITY)", Config{Endpoints: good, AuthorityFile: "client_test.go"}},
		{"KeyFile", Config{Endpoints: good, CertificateFile: "app.pem"}},
		{"CertificateFile", Config{Endpoints: good, CertificateFile: "app.pem", KeyFile: "app.key", TLS: &tls.Config{}}},
		{"CertificateFile", Config{Endpoints: good, CertificateFile: "client_test.go", KeyFile: "client_test.go"}},
		{"Endpoints[0]", Config{Endpoints: []string{"http://127.0.0.1:7402"}, CertificateFile: "app.pem", KeyFile: "app.key"}},
		{"Timeout", Config{Endpoints: good, Timeout: -1}},
	} {
		var refusal *Error
		if _, err := NewClient(try.config); !errors.As(err, &refusal) || strings.Contains(err.Error(), "secret") {
			t.Fatalf("%s: got %v", try.field, err)
		}
		equal(t, refusal.Violations[0].Field, try.field)
	}
}

func TestOneTimeoutGivesUpAllIdleConnections(t *testing.T) {
	t.Parallel()
	// The server answers only a connection's first request, as if a firewall then forgot it.
	var seen sync.Map
	var together sync.WaitGroup
	together.Add(2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, isForgotten := seen.LoadOrStore(r.RemoteAddr, true); isForgotten {
			<-r.Context().Done()
		} else if strings.HasSuffix(r.URL.Path, "together") {
			together.Done()
			together.Wait()
		}
		_, _ = w.Write([]byte(`{}`))
	}))
	defer server.Close()
	client := must(NewClient(Config{Endpoints: []string{server.URL}}))
	isAnswered := func(path string, timeout time.Duration) bool {
		r := client.newRequest(http.MethodGet, path, nil)
		r.attemptTimeout = timeout
		return client.newTries().next(t.Context(), r, &struct{}{}) == nil
	}
	other := make(chan bool)
	go func() { other <- isAnswered("together", time.Minute) }()
	equal(t, isAnswered("together", time.Minute) && <-other, true)
	equal(t, isAnswered("lost", 100*time.Millisecond), false)
	equal(t, isAnswered("again", time.Minute), true)
}

func TestEnvironmentNamesTheNodesAndTheirAuthority(t *testing.T) {
	answer := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"task": {}}`)) })
	plain, secure := httptest.NewServer(answer), httptest.NewUnstartedServer(answer)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	authority := filepath.Join(t.TempDir(), "ca.pem")
	check(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600), nil)
	get := func(endpoints, authority string) *Error {
		t.Setenv("SCHEDD_ENDPOINTS", endpoints)
		t.Setenv("SCHEDD_AUTHORITY", authority)
		client := must(NewClient(ConfigFromEnv()))
		defer client.Close()
		return client.newTries().next(t.Context(), client.newRequest(http.MethodGet, "tasks", nil), &struct{}{})
	}
	plainAddress, secureAddress := plain.Listener.Addr().String(), secure.Listener.Addr().String()
	equal(t, get(plain.URL+" "+plainAddress, ""), nil)
	equal(t, get(secureAddress, authority), nil)
	equal(t, get(secure.URL, authority), nil)
	contains(t, get(secure.URL, "").Message, "set SCHEDD_AUTHORITY to the cluster's CA file")
	contains(t, get(plainAddress, authority).Message, "the node does not use TLS")
}

func TestClosedConnectionSuggestsTLSOnlyUntilANodeHasAnswered(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/close") {
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write([]byte(`{}`))
	}))
	defer server.Close()
	client := must(NewClient(Config{Endpoints: []string{server.URL}}))
	defer client.Close()
	get := func(path string) *Error {
		return client.newTries().next(t.Context(), client.newRequest(http.MethodGet, path, nil), &struct{}{})
	}
	contains(t, get("close").Message, "if the node uses TLS")
	equal(t, get("tasks"), nil)
	equal(t, strings.HasSuffix(get("close").Message, "as a node does while it stops"), true)
}

func TestServerThatIsNoNode(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			t.Error("a redirect was followed")
		}
		http.Redirect(w, r, "/elsewhere", http.StatusFound)
	}))
	defer server.Close()
	client := must(NewClient(Config{Endpoints: []string{server.URL}}))
	contains(t, errorOf(client.Tasks.Create(t.Context(), Task{})).Error(), "302 Found, and not as a node")
	// Without an id, the request would go to the collection.
	check(t, client.Tasks.Delete(t.Context(), ""), ErrInvalidArgument)
}

func TestEndpointWithoutAHostIsThisMachine(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"task": {"taskId": "a"}}`))
	}))
	defer server.Close()
	client := must(NewClient(Config{Endpoints: []string{strings.Replace(server.URL, "127.0.0.1", "", 1)}}))
	check(t, errorOf(client.Tasks.Get(t.Context(), "a")), nil)
}

func TestWaitWithoutADeadlineOutlastsRefusals(t *testing.T) {
	var hasRefused atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if hasRefused.Swap(true) {
			_, _ = w.Write([]byte(`{"task": {"taskId": "a"}}`))
			return
		}
		w.WriteHeader(http.StatusTooManyRequests)
		_, _ = w.Write([]byte(`{"error": {"status": "RESOURCE_EXHAUSTED", "message": "no room", "details": [
			{"@type": "type.googleapis.com/google.rpc.ErrorInfo", "reason": "OVERLOADED", "metadata": {"try_again": "yes"}},
			{"@type": "type.googleapis.com/google.rpc.RetryInfo", "retryDelay": "3.1s"}]}}`))
	}))
	defer server.Close()
	// The advised pause is longer than this timeout and one poll together.
	client := must(NewClient(Config{Endpoints: []string{server.URL}, Timeout: 50 * time.Millisecond}))
	check(t, errorOf(client.Tasks.Wait(context.Background(), "a")), nil)
}

func TestAnswerWithoutATaskIsNoCreation(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"ok": true}`))
	}))
	defer server.Close()
	client := must(NewClient(Config{Endpoints: []string{server.URL}}))
	check(t, errorOf(client.Tasks.Create(t.Context(), Task{Target: ToWorker("job")})), ErrInternal)
}

func TestErrorsMatchTheirContext(t *testing.T) {
	client := must(NewClient(nodeConfig(t)))
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	err := errorOf(client.Tasks.Create(cancelled, Task{}))
	check(t, err, context.Canceled)
	check(t, err, ErrCancelled)
	equal(t, err.(*Error).TryAgain, TryAgainYes)
	over, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	check(t, errorOf(client.Tasks.Get(over, "a")), context.DeadlineExceeded)
}

func TestTLS(t *testing.T) {
	for name, spoil := range map[string]func(*tls.Config){
		"an unknown authority":  func(c *tls.Config) { c.RootCAs = nil },
		"no client certificate": func(c *tls.Config) { c.Certificates = nil },
	} {
		config := nodeConfig(t)
		spoil(config.TLS)
		config.Timeout = 300 * time.Millisecond
		var failure *Error
		if _, err := must(NewClient(config)).Tasks.Get(t.Context(), "a"); !errors.As(err, &failure) || failure.Answered {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTokenIsAskedForEachTry(t *testing.T) {
	config := nodeConfig(t)
	tokens := []string{"", config.APIKey + "\n", "expired"}
	config.APIKey = ""
	config.Token = func() (token string, err error) {
		if token, tokens = tokens[0], tokens[1:]; token == "" {
			err = errors.New("the issuer is down")
		}
		return token, err
	}
	client := must(NewClient(config))
	check(t, errorOf(client.Tasks.Get(t.Context(), "a")), ErrTaskNotFound)
	check(t, errorOf(client.Tasks.Get(t.Context(), "a")), ErrUnauthenticated)
}
