package schedd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

const (
	userAgent        = "schedd-go/0.13.0"
	responseBytesMax = 32 << 20
	noToken          = "no token to send: "
)

type object = protojson.Object

// request is one call of the REST API. A try of it is one HTTP request to one node.
type request struct {
	method string
	path   string
	fields object
	// requestID is empty for reads.
	requestID string
	// wait is how long the node may hold a long poll.
	wait time.Duration
	// attemptTimeout replaces the client's if it is not zero.
	attemptTimeout time.Duration
	// refusal is set if the request is invalid and must not be sent.
	refusal *Error
}

// newRequest makes a request to a collection. Every write gets a request id.
func (c *Client) newRequest(method, collection string, fields object, options ...Option) *request {
	r := &request{method: method, path: c.path(collection), fields: object{}}
	maps.Copy(r.fields, fields)
	for _, option := range options {
		r.fields[option.field] = option.value
	}
	if method != http.MethodGet {
		r.requestID = chooseRequestID(options)
		r.fields["requestId"] = r.requestID
	}
	return r
}

// on appends a resource's id to the path, followed by a suffix such as ":cancel" or "/attempts".
func (r *request) on(id, suffix string) *request {
	// In a URL, "", "." and ".." would address the collection or its parent. Dots are allowed if a
	// method follows them, because a worker has to be able to report on any task that it receives.
	if id == "" || (id == "." || id == "..") && !strings.HasPrefix(suffix, ":") {
		r.refusal = invalid("id", fmt.Sprintf("%q cannot be addressed: give the resource's id", id))
	}
	// PathEscape does not escape colons, but a node would read the text after one as a method name.
	r.path += "/" + strings.ReplaceAll(url.PathEscape(id), ":", "%3A") + suffix
	return r
}

// try sends the request to one node, and decodes its answer.
func (c *Client) try(ctx context.Context, r *request, node int, answer any) *Error {
	endpoint := c.nodes.endpoints[node]
	err := c.exchange(ctx, r, endpoint, answer)
	if err != nil {
		err.RequestID, err.Endpoint = r.requestID, endpoint
	}
	// A node that requires TLS closes a plain connection without a word, but so does one that stops.
	// Once a node has answered this client, TLS cannot be the reason.
	switch {
	case err == nil || err.Answered:
		c.nodes.hasAnswered.Store(true)
	case isHungUp(err.cause) && strings.HasPrefix(endpoint, "http:") && !c.nodes.hasAnswered.Load():
		err.Message += "; if the node uses TLS, write https:// and set SCHEDD_AUTHORITY to its CA file"
	}
	return err
}

func (c *Client) exchange(ctx context.Context, r *request, endpoint string, answer any) *Error {
	// A request that never got a connection has certainly not been applied. Only the standard
	// transport is known to report connections.
	var maybeSent atomic.Bool
	switch c.config.Transport.(type) {
	case *transport, *http.Transport:
	default:
		maybeSent.Store(true)
	}
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { maybeSent.Store(true) }}
	outgoing, refusal := c.buildHTTPRequest(httptrace.WithClientTrace(ctx, trace), r, endpoint)
	if refusal != nil {
		return refusal
	}
	response, err := c.http.Do(outgoing)
	if err != nil {
		return r.newNoAnswerError(ctx, endpoint, maybeSent.Load(), errors.Unwrap(err))
	}
	defer response.Body.Close()
	if response.Header.Get("Schedd-Serving") == "false" {
		c.nodes.leave(endpoint)
	}
	body, err := io.ReadAll(http.MaxBytesReader(nil, response.Body, responseBytesMax))
	if err != nil {
		return r.newNoAnswerError(ctx, endpoint, true, err)
	}
	if response.StatusCode != http.StatusOK {
		if refusal := parseError(body); refusal != nil {
			return refusal
		}
		return r.newProxyError(ctx, endpoint, response)
	}
	if err := protojson.Unmarshal(body, answer); err != nil {
		return r.newNoAnswerError(ctx, endpoint, true, fmt.Errorf("this is not a node's answer: %w", err))
	}
	c.reportWarnings(r, body)
	return nil
}

func (c *Client) buildHTTPRequest(ctx context.Context, r *request, at string) (*http.Request, *Error) {
	if refusal := cmp.Or(r.refusal, checkLimits(r.fields)); refusal != nil {
		return nil, refusal
	}
	address, body := at+r.path, []byte(nil)
	var err error
	if r.method == http.MethodGet || r.method == http.MethodDelete {
		address += "?" + protojson.Query(r.fields).Encode()
	} else if body, err = protojson.Marshal(r.fields); err != nil {
		return nil, invalid("request", err.Error())
	}
	outgoing, err := http.NewRequestWithContext(ctx, r.method, address, bytes.NewReader(body))
	if err != nil {
		return nil, invalid("request", err.Error())
	}
	outgoing.Header.Set("Content-Type", "application/json")
	outgoing.Header.Set("User-Agent", userAgent)
	key := c.config.APIKey
	if c.config.Token != nil {
		if key, err = c.config.Token(); err != nil {
			message := noToken + err.Error()
			return nil, &Error{Code: ErrUnavailable, Message: message, TryAgain: TryAgainYes, cause: err}
		}
	}
	// A key that was read from a file ends with a line break.
	if key = strings.TrimSpace(key); key != "" {
		outgoing.Header.Set("Authorization", "Bearer "+key)
	}
	return outgoing, nil
}

// newNoAnswerError builds the error for a try that ended without a response from a node.
func (r *request) newNoAnswerError(ctx context.Context, endpoint string, maybeSent bool, cause error) *Error {
	err := &Error{Code: ErrUnavailable, TryAgain: TryAgainYes, cause: cause}
	if maybeSent && r.requestID != "" {
		err.TryAgain = TryAgainSameRequestID
	}
	switch {
	case ctx.Err() == nil:
		err.Message = fmt.Sprintf("no answer from %s: %v%s", endpoint, cause, suggestEndpointFix(cause))
		if isHungUp(cause) {
			err.Message += "; it closed the connection, as a node does while it stops"
		}
		return err
	case errors.Is(ctx.Err(), context.Canceled):
		err.Code, err.Message = ErrCancelled, "the call was cancelled by its caller"
	case maybeSent:
		err.Code, err.Message = ErrDeadlineExceeded, "no answer from "+endpoint+" in time"
	default:
		err.Message = "no connection to " + endpoint + " in time"
	}
	err.cause = ctx.Err()
	return err
}

func isHungUp(cause error) bool {
	return errors.Is(cause, io.EOF) || errors.Is(cause, syscall.ECONNRESET)
}

// suggestEndpointFix returns advice for an error that points to a mistake in the configuration.
func suggestEndpointFix(cause error) string {
	text := fmt.Sprint(cause)
	switch {
	case errors.As(cause, &x509.UnknownAuthorityError{}):
		return "; the node's certificate is not signed by a CA that this client trusts: set SCHEDD_AUTHORITY to the cluster's CA file"
	case errors.Is(cause, http.ErrSchemeMismatch) || errors.As(cause, &tls.RecordHeaderError{}):
		return "; the node does not use TLS: write http://"
	case strings.Contains(text, "malformed HTTP") || strings.Contains(text, "no application protocol"):
		return "; this looks like a gRPC port: give the admin port's URL, such as http://HOST:7402"
	}
	return ""
}

// newProxyError builds the error for a response that came from a proxy or load balancer, not a
// node.
func (r *request) newProxyError(ctx context.Context, endpoint string, from *http.Response) *Error {
	status := from.StatusCode
	if status < 500 && status != http.StatusTooManyRequests && status != http.StatusRequestTimeout {
		message := fmt.Sprintf("%s answered %s, and not as a node does: check Endpoints", endpoint, from.Status)
		return &Error{Code: "UNKNOWN", Message: message, TryAgain: TryAgainNo}
	}
	err := r.newNoAnswerError(ctx, endpoint, true, fmt.Errorf("a proxy answered %s", from.Status))
	if seconds, bad := strconv.ParseUint(from.Header.Get("Retry-After"), 10, 16); bad == nil {
		err.RetryAfter = time.Duration(seconds) * time.Second
	}
	return err
}
