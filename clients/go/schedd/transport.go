// This file holds the client's own HTTP transport. It follows changes to the TLS files, and tells the
// dialer which addresses do not answer.

package schedd

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

type transport struct {
	dialer dialer
	// files is nil unless the TLS settings come from files.
	files     *tlsFiles
	onWarning func(Warning)
	// current is replaced when the files change. A node checks a client certificate only in the
	// handshake, so a renewed one needs new connections.
	current atomic.Pointer[http.Transport]
}

func newTransport(config Config) (*transport, error) {
	t := &transport{dialer: dialer{silentAt: map[string]time.Time{}}, onWarning: config.OnWarning}
	settings := config.TLS.Clone()
	if settings == nil && config.AuthorityFile+config.CertificateFile != "" {
		var err error
		if t.files, settings, err = openTLSFiles(config); err != nil {
			return nil, err
		}
	}
	t.current.Store(t.build(settings))
	return t, nil
}

func (t *transport) build(settings *tls.Config) *http.Transport {
	return &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         t.dialer.dial,
		TLSClientConfig:     settings,
		TLSHandshakeTimeout: defaultTimeout,
		MaxIdleConnsPerHost: idleConnsPerNodeMax,
		IdleConnTimeout:     time.Minute,
	}
}

func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	t.followFiles()
	// The dialer reports the address before the TLS handshake, in which a frozen node already hangs.
	// The trace reports that of a connection that is used again.
	var address atomic.Pointer[string]
	setAddress := func(connected string) { address.Store(&connected) }
	ctx := httptrace.WithClientTrace(context.WithValue(request.Context(), connectedKey{}, setAddress), &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) { setAddress(info.Conn.RemoteAddr().String()) },
	})
	response, err := t.current.Load().RoundTrip(request.WithContext(ctx))
	if silent := address.Load(); silent != nil && errors.Is(err, context.DeadlineExceeded) {
		t.dialer.markSilent(*silent)
	}
	return response, err
}

func (t *transport) followFiles() {
	if t.files == nil {
		return
	}
	problem := t.files.reread(func(settings *tls.Config) {
		t.current.Swap(t.build(settings)).CloseIdleConnections()
	})
	if problem != "" {
		const message = "the TLS files cannot be used, so their last contents stay in use: "
		t.onWarning(Warning{"TLS_FILES_UNUSABLE", "tls", message + problem})
	}
}

func (t *transport) CloseIdleConnections() { t.current.Load().CloseIdleConnections() }
