// This file connects to names that have several addresses. The standard dialer tries those of one
// IP version in turn, and gives each a share of its timeout, which is longer than a try lasts.

package schedd

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	nextAddressDelay = 250 * time.Millisecond
	// After this long, an address that was silent has its usual place again.
	silentAddressMemory = time.Minute
)

// dialer works like a browser (RFC 8305). It starts to connect to the next address when the last one
// has failed or is slow, and takes the first connection that it gets.
type dialer struct {
	mu sync.Mutex
	// silentAt holds when an address last failed to connect, or to answer, in time. A frozen node
	// still accepts connections, so without this memory every try would go to it.
	silentAt map[string]time.Time
}

type dialed struct {
	address string
	conn    net.Conn
	err     error
}

// connectedKey is the key of a context's func(address string), which learns the chosen address.
type connectedKey struct{}

func (d *dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout)
	defer cancel()
	addresses, err := d.resolve(ctx, address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	results, connecting := make(chan dialed), map[string]bool{}
	returned := make(chan struct{})
	defer close(returned)
	for len(addresses) > 0 || len(connecting) > 0 {
		var nextIsDue <-chan time.Time
		if len(addresses) > 0 {
			connecting[addresses[0]] = true
			go dialOne(ctx, addresses[0], results, returned)
			addresses, nextIsDue = addresses[1:], time.After(nextAddressDelay)
		}
		select {
		case <-nextIsDue:
		case result := <-results:
			delete(connecting, result.address)
			if err = result.err; err != nil {
				continue
			}
			for slower := range connecting {
				d.markSilent(slower)
			}
			if onConnected, ok := ctx.Value(connectedKey{}).(func(string)); ok {
				onConnected(result.address)
			}
			return result.conn, nil
		}
	}
	return nil, err
}

func dialOne(ctx context.Context, address string, results chan<- dialed, returned <-chan struct{}) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	select {
	case results <- dialed{address, conn, err}:
	case <-returned:
		if err == nil {
			conn.Close()
		}
	}
}

// resolve returns at least one address, with the silent ones last. If all were silent, they take
// turns.
func (d *dialer) resolve(ctx context.Context, address string) (addresses []string, _ error) {
	host, port, err := net.SplitHostPort(address)
	// An empty host means this machine, as in "http://:7402".
	if _, notIP := netip.ParseAddr(host); err != nil || notIP == nil || host == "" {
		return []string{address}, err
	}
	found, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil, err
	}
	for _, ip := range found {
		if one := net.JoinHostPort(ip.String(), port); !slices.Contains(addresses, one) {
			addresses = append(addresses, one)
		}
	}
	if len(addresses) == 0 {
		return nil, &net.DNSError{Err: "no address", Name: host}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forgetOld()
	slices.SortStableFunc(addresses, func(a, b string) int { return d.silentAt[a].Compare(d.silentAt[b]) })
	return addresses, nil
}

func (d *dialer) markSilent(address string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.forgetOld()
	d.silentAt[address] = time.Now()
}

func (d *dialer) forgetOld() {
	maps.DeleteFunc(d.silentAt, func(_ string, at time.Time) bool { return time.Since(at) > silentAddressMemory })
}
