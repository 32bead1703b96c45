package webhook

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	defaultTolerance = 5 * time.Minute
	// signaturesMax bounds the computation that one request can cause.
	signaturesMax      = 16
	timestampDigitsMax = 12
	secretBytesMin     = 24
	secretBytesMax     = 64
)

// Fault is why a request is not to be trusted. It is a target for [errors.Is] and [errors.As].
type Fault string

func (f Fault) Error() string { return string(f) }

const (
	ErrHeaderMissing   Fault = "HEADER_MISSING"
	ErrHeaderMalformed Fault = "HEADER_MALFORMED"
	ErrTooOld          Fault = "TOO_OLD"
	ErrTooNew          Fault = "TOO_NEW"
	ErrNoMatch         Fault = "NO_MATCH"
)

// Verifier checks signatures and timestamps according to Standard Webhooks 1.0.0.
type Verifier struct {
	// Tolerance is how far the time of a request may be from now, both ways.
	Tolerance time.Duration
	// Now is the clock.
	Now func() time.Time

	keys []key
}

// key is a function that reports whether a signature was made with one particular secret.
type key func(signed []byte, version string, signature []byte) bool

// NewVerifier takes secrets like "whsec_…" (HMAC-SHA256) or "whpk_…" (ed25519). One of them has to
// match, so give both during a rotation. The tolerance is five minutes.
func NewVerifier(secrets ...string) (*Verifier, error) {
	if len(secrets) == 0 {
		return nil, errors.New("webhook: give at least one secret, whsec_… or whpk_…")
	}
	verifier := &Verifier{Tolerance: defaultTolerance, Now: time.Now}
	for i, secret := range secrets {
		key, err := parseKey(secret)
		if err != nil {
			return nil, fmt.Errorf("webhook: secret %d: %w", i+1, err)
		}
		verifier.keys = append(verifier.keys, key)
	}
	return verifier, nil
}

// Verify checks a request and returns its id, which is the same for all attempts of a task. body
// must be the raw bytes, because JSON that was parsed and serialized again would not match.
func (v *Verifier) Verify(header http.Header, body []byte) (id string, err error) {
	for _, name := range []string{"webhook-id", "webhook-timestamp", "webhook-signature"} {
		if header.Get(name) == "" {
			return "", fmt.Errorf("%w: the header %s is missing", ErrHeaderMissing, name)
		}
	}
	id, timestamp := header.Get("Webhook-Id"), header.Get("Webhook-Timestamp")
	if err := v.checkTime(timestamp); err != nil {
		return "", err
	}
	signatures := strings.SplitN(header.Get("Webhook-Signature"), " ", signaturesMax+1)
	if len(signatures) > signaturesMax {
		return "", fmt.Errorf("%w: more than %d signatures", ErrHeaderMalformed, signaturesMax)
	}
	if !v.matches(append([]byte(id+"."+timestamp+"."), body...), signatures) {
		return "", fmt.Errorf("%w: no signature matches any of the secrets", ErrNoMatch)
	}
	return id, nil
}

// matches reports whether one of the signatures was made with one of the secrets.
func (v *Verifier) matches(signed []byte, signatures []string) bool {
	for _, signature := range signatures {
		version, encoded, _ := strings.Cut(signature, ",")
		decoded := decodeBase64(encoded)
		for _, matches := range v.keys {
			if matches(signed, version, decoded) {
				return true
			}
		}
	}
	return false
}

func (v *Verifier) checkTime(timestamp string) error {
	seconds, err := strconv.ParseUint(timestamp, 10, 63)
	if err != nil || len(timestamp) > timestampDigitsMax {
		return fmt.Errorf("%w: webhook-timestamp is not a number of seconds", ErrHeaderMalformed)
	}
	sent, now := time.Unix(int64(seconds), 0), v.Now()
	// The header has whole seconds, so the request may be up to a second younger.
	if !sent.Add(time.Second).After(now.Add(-v.Tolerance)) {
		return fmt.Errorf("%w: webhook-timestamp is too long ago, or a clock is wrong", ErrTooOld)
	}
	if sent.After(now.Add(v.Tolerance)) {
		return fmt.Errorf("%w: webhook-timestamp is in the future: a clock is wrong", ErrTooNew)
	}
	return nil
}

// parseKey omits the secret from its errors, because they end up in logs.
func parseKey(secret string) (key, error) {
	if strings.HasPrefix(secret, "whsk_") {
		return nil, errors.New("this is a key to sign with; a receiver needs its public half, whpk_…")
	}
	if encoded, ok := strings.CutPrefix(secret, "whpk_"); ok {
		public := decodeBase64(encoded)
		if len(public) != ed25519.PublicKeySize {
			return nil, errors.New("whpk_ has to be followed by 32 bytes in base64")
		}
		return func(signed []byte, version string, signature []byte) bool {
			return version == "v1a" && ed25519.Verify(public, signed, signature)
		}, nil
	}
	shared := decodeBase64(strings.TrimPrefix(secret, "whsec_"))
	if len(shared) < secretBytesMin || len(shared) > secretBytesMax {
		return nil, errors.New("give whsec_ with 24 to 64 bytes in base64, or whpk_…")
	}
	return func(signed []byte, version string, signature []byte) bool {
		mac := hmac.New(sha256.New, shared)
		mac.Write(signed)
		return version == "v1" && hmac.Equal(signature, mac.Sum(nil))
	}, nil
}

// decodeBase64 takes text with or without padding, and returns nil if it is not base64.
func decodeBase64(text string) []byte {
	decoded, err := base64.RawStdEncoding.Strict().DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return nil
	}
	return decoded
}
