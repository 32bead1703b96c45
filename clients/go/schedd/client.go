// Package schedd is a client of the schedd task scheduler. Begin with [Define], for typed jobs, and
// [Application], which runs them. Beneath these, a [Client] creates tasks and schedules, manages
// queues and dead letters, and runs workers. Package webhook receives tasks over HTTP.
//
// A call is retried on other nodes until its context ends. A write keeps its request id over all
// tries, so it is applied once. Every call fails with an [*Error].
package schedd

import (
	"cmp"
	"crypto/tls"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strings"
	"time"
)

const (
	defaultTimeout        = 10 * time.Second
	defaultAttemptTimeout = 4 * time.Second
	idleConnsPerNodeMax   = 100
)

// Config describes how to reach a cluster. Only Endpoints is required.
type Config struct {
	// Endpoints are the admin ports of some nodes, such as "http://10.0.0.1:7402". Any node accepts
	// any call, so list one more node than may fail at the same time. An endpoint such as
	// "10.0.0.1:7402" uses https if TLS or one of the files below is set, and otherwise http.
	Endpoints []string
	// Namespace is "default" if empty.
	Namespace string
	// APIKey is an API key or a JWT. Over http it is sent in the clear.
	APIKey string
	// Token is called for each request instead of using APIKey, which suits expiring tokens.
	Token func() (string, error)
	// TLS names the cluster's CA or a client certificate. It needs https endpoints.
	TLS *tls.Config
	// Transport replaces the default transport, for example to add tracing. It cannot be combined
	// with TLS.
	Transport http.RoundTripper
	// Timeout bounds a call, with all its tries, if its context has no deadline. Default 10 s.
	Timeout time.Duration
	// AttemptTimeout is how long a node may stay silent before another is tried. It doubles with
	// each such try, up to 20 s. Default 4 s.
	AttemptTimeout time.Duration
	// OnWarning receives the warnings of successful calls, on the caller's goroutine. By default
	// each warning is logged once through log/slog.
	OnWarning func(Warning)
	// AuthorityFile is the path of a PEM file with the cluster's CA, which is then the only one that
	// the client trusts. It needs https endpoints. The file is not read if TLS or Transport is set.
	// The client follows changes to the file, so the CA can be replaced without a restart.
	AuthorityFile string
	// CertificateFile and KeyFile are the paths of a client certificate and its private key, in PEM.
	// The client follows changes to them too. They cannot be combined with TLS or Transport.
	CertificateFile, KeyFile string
}

// ConfigFromEnv reads SCHEDD_ENDPOINTS, SCHEDD_API_KEY, SCHEDD_NAMESPACE and SCHEDD_AUTHORITY. The
// endpoints are separated by commas or spaces, and default to http://127.0.0.1:7402.
func ConfigFromEnv() Config {
	endpoints := cmp.Or(os.Getenv("SCHEDD_ENDPOINTS"), "http://127.0.0.1:7402")
	return Config{
		Endpoints:     strings.Fields(strings.ReplaceAll(endpoints, ",", " ")),
		APIKey:        os.Getenv("SCHEDD_API_KEY"),
		Namespace:     os.Getenv("SCHEDD_NAMESPACE"),
		AuthorityFile: os.Getenv("SCHEDD_AUTHORITY"),
	}
}

// Client talks to a cluster. It is safe for concurrent use, and one is enough for a process.
type Client struct {
	Tasks       Tasks
	Groups      Groups
	Schedules   Schedules
	Queues      Queues
	DeadLetters DeadLetters
	Operations  Operations
	Reports     Reports

	config Config
	nodes  *nodes
	http   *http.Client
}

// NewClient validates the configuration and returns a client. It does not connect yet.
func NewClient(config Config) (*Client, error) {
	nodes, err := newNodes(config)
	if err != nil {
		return nil, err
	}
	switch {
	case config.Timeout < 0:
		return nil, invalid("Timeout", "must not be negative")
	case config.AttemptTimeout < 0:
		return nil, invalid("AttemptTimeout", "must not be negative")
	case config.APIKey != "" && config.Token != nil:
		return nil, invalid("Token", "cannot be combined with APIKey: leave one out")
	case config.TLS != nil && config.Transport != nil:
		return nil, invalid("TLS", "has no effect on a Transport of your own: set it there")
	case (config.CertificateFile == "") != (config.KeyFile == ""):
		return nil, invalid("KeyFile", "and CertificateFile need each other: give both")
	case config.CertificateFile != "" && (config.TLS != nil || config.Transport != nil):
		return nil, invalid("CertificateFile", "has no effect with TLS or Transport: set the certificate there")
	}
	if refusal := cmp.Or(checkLimit("Timeout", config.Timeout), checkLimit("AttemptTimeout", config.AttemptTimeout)); refusal != nil {
		return nil, refusal
	}
	config.Timeout = cmp.Or(config.Timeout, defaultTimeout)
	config.AttemptTimeout = cmp.Or(config.AttemptTimeout, defaultAttemptTimeout)
	if config.OnWarning == nil {
		config.OnWarning = newWarningLog()
	}
	config.guardHooks()
	ownsTransport := config.Transport == nil
	if config.Transport == nil {
		if config.Transport, err = newTransport(config); err != nil {
			return nil, err
		}
	}
	shared := Client{config: config, nodes: nodes, http: &http.Client{
		Transport: config.Transport,
		// Nodes never redirect. Following a proxy's redirect would turn a write into a GET.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if ownsTransport {
		// A program that makes a client for each request, and closes none, would otherwise keep a
		// socket and two goroutines for each until they have been idle for a minute.
		runtime.AddCleanup(shared.http, guardedTransport.CloseIdleConnections, guardedTransport{config.Transport})
	} else {
		shared.http.Transport = guardedTransport{config.Transport}
	}
	nodes.http = shared.http
	return shared.InNamespace(config.Namespace), nil
}

// InNamespace returns a client for another namespace that shares this one's connections.
func (c *Client) InNamespace(namespace string) *Client {
	other := &Client{config: c.config, nodes: c.nodes, http: c.http}
	other.config.Namespace = cmp.Or(namespace, "default")
	other.Tasks = Tasks{other}
	other.Groups = Groups{other}
	other.Schedules = Schedules{other}
	other.Queues = Queues{other}
	other.DeadLetters = DeadLetters{other}
	other.Operations = Operations{other}
	other.Reports = Reports{other}
	return other
}

// Close closes the idle connections. Calls in flight continue.
func (c *Client) Close() {
	c.http.CloseIdleConnections()
}

func (c *Client) path(collection string) string {
	return "/v1/namespaces/" + url.QueryEscape(c.config.Namespace) + "/" + collection
}
