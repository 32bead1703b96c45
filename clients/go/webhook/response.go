package webhook

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Response is the result of a [Handler]. A status below 300 marks the task as done, unless it comes
// from [ReportLater].
type Response struct {
	// Status is by default 200, or 204 without a body.
	Status int
	Header http.Header
	// Body is cut after 64 KiB.
	Body []byte
}

// ReportLater returns a response that promises to report the outcome within the given time. If the
// report never comes, the next attempt runs the handler again.
func ReportLater(within time.Duration) *Response {
	seconds := strconv.Itoa(int(max(1, (within+time.Second-1)/time.Second)))
	return &Response{Status: http.StatusAccepted, Header: http.Header{"Task-Report-Within": {seconds}}}
}

// bodyBytesMax is slightly more than schedd keeps, so that it marks a body cut here as truncated.
const bodyBytesMax = 64<<10 + 4

// storedResponse is a response as stores hold it, in the form that the TypeScript receiver uses.
type storedResponse struct {
	Status  int               `json:"status"`
	Headers map[string]string `json:"headers"`
	Body    []byte            `json:"base64"`
	// Stamp is that of the task that was answered (stamp.go).
	Stamp string `json:"stamp,omitempty"`
}

// toStoredResponse applies the defaults. The handler has already done its work, so an invalid status is
// replaced and returned as a warning, instead of failing the task.
func toStoredResponse(response *Response) (stored storedResponse, warning error) {
	if response == nil {
		response = &Response{}
	}
	stored = storedResponse{Status: response.Status, Headers: map[string]string{}, Body: []byte{}}
	stored.Body = append(stored.Body, response.Body[:min(len(response.Body), bodyBytesMax)]...)
	if stored.Status < 200 || stored.Status > 599 {
		if stored.Status != 0 {
			warning = fmt.Errorf("the status %d is not 200 to 599: the work counts as done", stored.Status)
		}
		stored.Status = http.StatusOK
		if len(stored.Body) == 0 {
			stored.Status = http.StatusNoContent
		}
	}
	for name, values := range response.Header {
		switch name = strings.ToLower(name); name {
		case "connection", "content-length", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade":
			// The HTTP server sets these headers itself.
		default:
			stored.Headers[name] = strings.Join(values, ", ")
		}
	}
	return stored, warning
}

func (r storedResponse) isFinal() bool {
	_, promisesReport := r.Headers["task-report-within"]
	return r.Status < 300 && !(r.Status == http.StatusAccepted && promisesReport)
}

// replay sends a response that a store has returned.
func replay(w http.ResponseWriter, answer string) error {
	var stored storedResponse
	if err := json.Unmarshal([]byte(answer), &stored); err != nil {
		return fmt.Errorf("the stored answer cannot be read: %w", err)
	}
	for name, value := range stored.Headers {
		w.Header().Set(name, value)
	}
	w.WriteHeader(stored.Status)
	_, _ = w.Write(stored.Body) // If the sender has gone, its next attempt gets the answer.
	return nil
}
