package schedd

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"iter"
	"net/http"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"
)

// nodeConfig describes the real node that `npm test -- clients/go` starts.
func nodeConfig(t *testing.T) Config {
	endpoint := os.Getenv("SCHEDD_TEST_ENDPOINT")
	if endpoint == "" {
		t.Skip("SCHEDD_TEST_ENDPOINT is not set; npm test -- clients/go starts a node")
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("SCHEDD_TEST_CA"))))
	own := must(tls.LoadX509KeyPair(os.Getenv("SCHEDD_TEST_CERT"), os.Getenv("SCHEDD_TEST_CERT_KEY")))
	return Config{
		Endpoints: []string{endpoint},
		APIKey:    os.Getenv("SCHEDD_TEST_KEY"),
		TLS:       &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{own}},
		Timeout:   time.Minute,
		// A try that a slow node outlasts is repeated, and then finds its own tasks as existing ones.
		AttemptTimeout: 30 * time.Second,
	}
}

// newTestClient returns a client with a namespace of its own.
func newTestClient(t *testing.T, config Config) *Client {
	config.Namespace = strings.ToLower(rand.Text())
	client := must(NewClient(config))
	t.Cleanup(client.Close)
	r := client.newRequest(http.MethodPost, "", object{"namespace": object{"namespace": config.Namespace}})
	r.path = "/v1/namespaces"
	check(t, client.call(t.Context(), r, &struct{}{}), nil)
	return client
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func collect[T any](items iter.Seq2[*T, error]) (all []*T) {
	for item, err := range items {
		all = append(all, must(item, err))
	}
	return all
}

func check(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("%q lacks %q", text, part)
	}
}
