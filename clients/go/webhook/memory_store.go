package webhook

import (
	"cmp"
	"container/list"
	"context"
	"fmt"
	"sync"
	"time"
)

const defaultMaxKeys = 1_000_000

// MemoryStore is a [Store] for tests, or for a single process that may forget its keys when it
// restarts. Its zero value is ready to use.
type MemoryStore struct {
	// Keep is how long a key is kept after its last attempt. Default ten days.
	Keep time.Duration
	// MaxKeys limits the number of keys. A full store refuses new keys, because evicting an old one
	// could repeat its work. The default is 1,000,000.
	MaxKeys int

	mu      sync.Mutex
	entries map[string]*memoryEntry
	// idle holds the entries without a running attempt, ordered by expiry.
	idle list.List
}

type memoryEntry struct {
	key      string
	token    int64
	answer   string
	isFinal  bool
	expireAt time.Time
	// position is nil while an attempt holds the entry.
	position *list.Element
}

// Once implements [Store]. A key stays busy until its work returns, however long that takes.
func (s *MemoryStore) Once(_ context.Context, key string, token int64, work Work) (string, error) {
	entry, isDone, err := s.claim(key, token)
	if err != nil {
		return "", err
	}
	if isDone {
		return entry.answer, nil
	}
	var answer string
	var isFinal bool
	defer func() { s.release(entry, answer, isFinal && err == nil) }()
	answer, isFinal, err = work(nil)
	return answer, err
}

func (s *MemoryStore) claim(key string, token int64) (_ *memoryEntry, isDone bool, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetExpired()
	entry, maxKeys := s.entries[key], cmp.Or(s.MaxKeys, defaultMaxKeys)
	switch {
	case entry == nil && len(s.entries) >= maxKeys:
		return nil, false, fmt.Errorf("the memory store holds %d keys already (MaxKeys)", maxKeys)
	case entry == nil:
		if s.entries == nil {
			s.entries = map[string]*memoryEntry{}
		}
		s.entries[key] = &memoryEntry{key: key, token: token}
		return s.entries[key], false, nil
	case entry.isFinal:
		return entry, true, nil
	case entry.token > token:
		return nil, false, ErrStale
	case entry.position == nil:
		return nil, false, ErrBusy
	}
	s.idle.Remove(entry.position)
	entry.token, entry.position = token, nil
	return entry, false, nil
}

func (s *MemoryStore) release(entry *memoryEntry, answer string, isFinal bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if isFinal {
		entry.answer, entry.isFinal = answer, true
	}
	entry.expireAt = time.Now().Add(cmp.Or(s.Keep, defaultKeep))
	entry.position = s.idle.PushBack(entry)
}

func (s *MemoryStore) forgetExpired() {
	for s.idle.Len() > 0 {
		oldest := s.idle.Front().Value.(*memoryEntry)
		if time.Now().Before(oldest.expireAt) {
			return
		}
		s.idle.Remove(oldest.position)
		delete(s.entries, oldest.key)
	}
}
