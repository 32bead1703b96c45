// What a handler says while it runs: its log and its progress, kept until a node has them.

package schedd

import (
	"bytes"
	"context"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// The server keeps no more than this of an attempt's log.
const (
	logLinesMax  = 200
	logCharsMax  = 16_384
	lineCharsMax = 2_048
)

// Progress says how far an attempt has come.
type Progress struct {
	// Done and Total are in any unit. A Total of 0 is not known.
	Done, Total float64
	// Message is cut at 1 KiB.
	Message string
}

// ReportProgress shows progress with the task, within about a second. It never blocks.
func (j *Job) ReportProgress(progress Progress) {
	j.notes.change(func(n *notes) {
		n.Done, n.Total = countOf(progress.Done), countOf(progress.Total)
		n.Progress = clip(progress.Message, progressBytesMax)
	})
}

// SetProgress is [Job.ReportProgress] with only a message.
func (j *Job) SetProgress(text string) { j.ReportProgress(Progress{Message: text}) }

// countOf keeps out what JSON cannot hold, such as the result of 0.0/0.0.
func countOf(count float64) float64 {
	if count > 0 && !math.IsInf(count, 0) {
		return count
	}
	return 0
}

// Log returns a logger whose lines are kept with the attempt, at every level, and shown by
// "schedctl task logs". They also go to [WorkerConfig.Logger]. It never waits for the cluster.
func (j *Job) Log() *slog.Logger {
	process := j.processLogger().With("task", j.Task.ID, "attempt", j.Attempt).Handler()
	text := &sharedText{}
	return slog.New(logHandler{j.notes, process, slog.NewTextHandler(text, nil), text})
}

func (j *Job) processLogger() *slog.Logger {
	if j.worker == nil {
		return slog.Default()
	}
	return j.worker.config.logger()
}

// attemptProgress is the message AttemptProgress.
type attemptProgress struct {
	Progress    string
	Done, Total float64
	Log         []LogLine
}

// notes holds the latest progress, and the newest lines that no node has confirmed.
type notes struct {
	mutex sync.Mutex
	attemptProgress
	chars              int
	current, confirmed notesVersion
	// changed holds a token when there is something new to send.
	changed chan struct{}
}

// notesVersion counts all changes, and those that were lines.
type notesVersion struct{ changes, lines int }

func newNotes() *notes { return &notes{changed: make(chan struct{}, 1)} }

func (n *notes) change(edit func(*notes)) {
	if n == nil {
		return
	}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	edit(n)
	n.current.changes++
	select {
	case n.changed <- struct{}{}:
	default:
	}
}

func (n *notes) add(line LogLine) {
	if utf8.RuneCountInString(line.Message) > lineCharsMax {
		line.Message = string([]rune(clip(line.Message, utf8.UTFMax*lineCharsMax))[:lineCharsMax])
	}
	n.change(func(n *notes) {
		n.current.lines++
		line.LineNumber = n.current.lines
		n.Log = append(n.Log, line)
		n.chars += utf8.RuneCountInString(line.Message)
		for len(n.Log) > logLinesMax || n.chars > logCharsMax {
			n.dropOldest()
		}
	})
}

func (n *notes) dropOldest() {
	n.chars -= utf8.RuneCountInString(n.Log[0].Message)
	n.Log = n.Log[1:]
}

// unsent returns nil if a node has all. A line that is sent twice is kept once, by its number.
func (n *notes) unsent() (*attemptProgress, notesVersion) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.current == n.confirmed {
		return nil, n.current
	}
	return &attemptProgress{n.Progress, n.Done, n.Total, slices.Clone(n.Log)}, n.current
}

func (n *notes) confirm(sent notesVersion) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.confirmed = sent
	for len(n.Log) > 0 && n.Log[0].LineNumber <= sent.lines {
		n.dropOldest()
	}
}

// logHandler writes records to an attempt's notes, as "message key=value", and to the process's log.
type logHandler struct {
	notes   *notes
	process slog.Handler
	// fields writes to text, and so does the quoting and the groups.
	fields slog.Handler
	text   *sharedText
}

type sharedText struct {
	sync.Mutex
	bytes.Buffer
}

func (h logHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.notes, h.process.WithAttrs(slices.Clone(attrs)), h.fields.WithAttrs(attrs), h.text}
}

func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.notes, h.process.WithGroup(name), h.fields.WithGroup(name), h.text}
}

func (h logHandler) Handle(ctx context.Context, record slog.Record) error {
	message := record.Message + h.fieldsOf(ctx, record)
	h.notes.add(LogLine{Time: record.Time, Level: levelOf(record.Level), Message: message})
	if !h.process.Enabled(ctx, record.Level) {
		return nil
	}
	return h.process.Handle(ctx, record)
}

func (h logHandler) fieldsOf(ctx context.Context, record slog.Record) string {
	h.text.Lock()
	defer h.text.Unlock()
	h.text.Reset()
	record.Time, record.Level, record.Message = time.Time{}, slog.LevelInfo, ""
	_ = h.fields.Handle(ctx, record) // A buffer cannot fail.
	return strings.TrimPrefix(strings.TrimSuffix(h.text.String(), "\n"), `level=INFO msg=""`)
}

func levelOf(level slog.Level) LogLevel {
	switch {
	case level >= slog.LevelError:
		return LogLevelError
	case level >= slog.LevelWarn:
		return LogLevelWarning
	case level >= slog.LevelInfo:
		return LogLevelInfo
	}
	return LogLevelDebug
}
