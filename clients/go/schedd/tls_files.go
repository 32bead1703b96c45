// This file builds the TLS settings from files, and again when the files change (CLIENT-50).

package schedd

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"
)

// Calls look at the files at most this often. No goroutine does, so an idle client does nothing.
const rereadInterval = time.Second

type tlsFile struct {
	// field names the setting in errors.
	field, path string
	pem         []byte
	// isFollowed is false for a pipe, which can be read only once.
	isFollowed bool
}

// tlsFileSet holds the CA, the client certificate and its key. One that is not set has no path.
type tlsFileSet [3]tlsFile

type tlsFiles struct {
	mu          sync.Mutex
	inUse       tlsFileSet
	readAt      time.Time
	lastProblem string
}

func openTLSFiles(config Config) (*tlsFiles, *tls.Config, error) {
	set := tlsFileSet{
		{field: "AuthorityFile (SCHEDD_AUTHORITY)", path: config.AuthorityFile},
		{field: "CertificateFile", path: config.CertificateFile},
		{field: "KeyFile", path: config.KeyFile},
	}
	for i := range set {
		file := &set[i]
		if file.path == "" {
			continue
		}
		var err error
		if file.pem, err = os.ReadFile(file.path); err != nil {
			return nil, nil, invalid(file.field, "cannot be read: "+err.Error())
		}
		info, err := os.Stat(file.path)
		file.isFollowed = err == nil && info.Mode().IsRegular()
		// The program may change its directory later.
		absolute, _ := filepath.Abs(file.path)
		file.path = cmp.Or(absolute, file.path)
	}
	settings, refusal := set.buildSettings()
	if refusal != nil {
		return nil, nil, refusal
	}
	return &tlsFiles{inUse: set, readAt: time.Now()}, settings, nil
}

// reread calls use if the files have changed, and can be used. Otherwise it returns what is wrong
// with them, but each problem only once in a row.
func (f *tlsFiles) reread(use func(*tls.Config)) (newProblem string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.readAt) < rereadInterval {
		return ""
	}
	f.readAt = time.Now()
	if problem := f.useIfChanged(use); problem != f.lastProblem {
		f.lastProblem, newProblem = problem, problem
	}
	return newProblem
}

func (f *tlsFiles) useIfChanged(use func(*tls.Config)) (problem string) {
	next, hasChanged := f.inUse, false
	for i, file := range next {
		if !file.isFollowed {
			continue
		}
		pem, err := os.ReadFile(file.path)
		switch {
		case err != nil:
			return err.Error()
		case bytes.Equal(pem, file.pem):
			continue
		case !isWholePEM(pem):
			return file.path + " is not a whole PEM file"
		}
		next[i].pem, hasChanged = pem, true
	}
	if !hasChanged {
		return ""
	}
	settings, refusal := next.buildSettings()
	if refusal != nil {
		return refusal.Message
	}
	f.inUse = next
	use(settings)
	return ""
}

var endOfPEM = regexp.MustCompile(`-----END [^-]+-----`)

// isWholePEM detects a last certificate that is cut off. Go would ignore it, and it may be the one
// that the nodes use.
func isWholePEM(pem []byte) bool {
	count := bytes.Count(pem, []byte("-----BEGIN"))
	return count > 0 && count == len(endOfPEM.FindAll(pem, -1))
}

func (set tlsFileSet) buildSettings() (*tls.Config, *Error) {
	authority, certificate, key := set[0], set[1], set[2]
	settings := &tls.Config{}
	if authority.path != "" {
		settings.RootCAs = x509.NewCertPool()
		if !settings.RootCAs.AppendCertsFromPEM(authority.pem) {
			return nil, invalid(authority.field, fmt.Sprintf("%s has no certificate in PEM format: give the cluster's CA file", authority.path))
		}
	}
	if certificate.path != "" {
		pair, err := tls.X509KeyPair(certificate.pem, key.pem)
		if err != nil {
			return nil, invalid(certificate.field, fmt.Sprintf("the key does not belong to the certificate (%v): give both in PEM format", err))
		}
		settings.Certificates = []tls.Certificate{pair}
	}
	return settings, nil
}
