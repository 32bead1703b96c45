// This file buffers a running handler's log and progress until a node has confirmed them.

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

// These are the server's limits for an attempt's log.
const (
	logLinesMax  = 200
	logCharsMax  = 16_384
	lineCharsMax = 2_048
)

// Progress says how far an attempt has come.
type Progress struct {
	// Done and Total count the work in any unit. A Total of 0 means that the total is unknown.
	Done, Total float64
	// Message is cut at 1 KiB.
	Message string
}

// ReportProgress shows progress with the task, within about a second. It never blocks.
func (j *Job) ReportProgress(progress Progress) {
	j.output.change(func(n *output) {
		n.Done, n.Total = sanitizeCount(progress.Done), sanitizeCount(progress.Total)
		n.Progress = truncate(progress.Message, progressBytesMax)
	})
}

// SetProgress is [Job.ReportProgress] with only a message.
func (j *Job) SetProgress(text string) { j.ReportProgress(Progress{Message: text}) }

// sanitizeCount replaces NaN, infinities and negative counts by 0. JSON cannot represent the first two.
func sanitizeCount(count float64) float64 {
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
	return slog.New(logHandler{j, process, slog.NewTextHandler(text, nil), text})
}

func (j *Job) processLogger() *slog.Logger {
	if j.worker == nil {
		return slog.Default()
	}
	return j.worker.config.logger()
}

// attemptProgress is the API's message AttemptProgress.
type attemptProgress struct {
	Progress     string
	Done, Total  float64
	Log          []LogLine
	RunningSteps []stepProgress
}

// output holds the latest progress, and the newest lines that no node has confirmed.
type output struct {
	mutex sync.Mutex
	attemptProgress
	chars              int
	current, confirmed outputVersion
	// changed holds a token when there is something new to send.
	changed chan struct{}
	steps   runningSteps
}

// outputVersion identifies a state of the output by its number of changes and of log lines.
type outputVersion struct{ changes, lines int }

func newOutput() *output { return &output{changed: make(chan struct{}, 1)} }

func (n *output) change(edit func(*output)) {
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

func (n *output) add(line LogLine) {
	if utf8.RuneCountInString(line.Message) > lineCharsMax {
		line.Message = string([]rune(truncate(line.Message, utf8.UTFMax*lineCharsMax))[:lineCharsMax])
	}
	n.change(func(n *output) {
		n.current.lines++
		line.LineNumber = n.current.lines
		n.Log = append(n.Log, line)
		n.chars += utf8.RuneCountInString(line.Message)
		for len(n.Log) > logLinesMax || n.chars > logCharsMax {
			n.dropOldest()
		}
	})
}

func (n *output) dropOldest() {
	n.chars -= utf8.RuneCountInString(n.Log[0].Message)
	n.Log = n.Log[1:]
}

// unsent returns the output that no node has confirmed, or nil. Sending a line twice is harmless,
// because the server deduplicates lines by their number.
func (n *output) unsent() (*attemptProgress, outputVersion) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.current == n.confirmed {
		return nil, n.current
	}
	return &attemptProgress{n.Progress, n.Done, n.Total, slices.Clone(n.Log), nil}, n.current
}

func (n *output) confirm(sent outputVersion) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.confirmed = sent
	for len(n.Log) > 0 && n.Log[0].LineNumber <= sent.lines {
		n.dropOldest()
	}
}

// logHandler writes records to an attempt's output, as "message key=value", and to the process's
// log.
type logHandler struct {
	job     *Job
	process slog.Handler
	// fields is a slog.TextHandler that writes to text. It takes care of quoting and attribute
	// groups.
	fields slog.Handler
	text   *sharedText
}

type sharedText struct {
	sync.Mutex
	bytes.Buffer
}

func (h logHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.job, h.process.WithAttrs(slices.Clone(attrs)), h.fields.WithAttrs(attrs), h.text}
}

func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.job, h.process.WithGroup(name), h.fields.WithGroup(name), h.text}
}

func (h logHandler) Handle(ctx context.Context, record slog.Record) error {
	message := record.Message + h.formatFields(ctx, record)
	line := LogLine{Time: record.Time, Level: toLogLevel(record.Level), Message: message}
	h.job.output.add(line)
	h.job.stepLog.add(line)
	if !h.process.Enabled(ctx, record.Level) {
		return nil
	}
	return h.process.Handle(ctx, record)
}

func (h logHandler) formatFields(ctx context.Context, record slog.Record) string {
	h.text.Lock()
	defer h.text.Unlock()
	h.text.Reset()
	record.Time, record.Level, record.Message = time.Time{}, slog.LevelInfo, ""
	_ = h.fields.Handle(ctx, record) // A buffer cannot fail.
	return strings.TrimPrefix(strings.TrimSuffix(h.text.String(), "\n"), `level=INFO msg=""`)
}

func toLogLevel(level slog.Level) LogLevel {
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
