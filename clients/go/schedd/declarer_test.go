// If a test in here fails, an application cannot start, or cannot fail a task, on a node before
// 0.7.0. Such a node refuses a request with a field that it does not know.

package schedd

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestAnOlderNodeGetsTheDeclarationWithoutJobs(t *testing.T) {
	const refusal = `{"error": {"status": "INVALID_ARGUMENT", "details": [{"fieldViolations": [
		{"field": "jobs", "description": "DeclareApplicationRequest has no such field; it has namespace"}]}]}}`
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(string(must(io.ReadAll(r.Body))), `"jobs"`) {
			http.Error(w, refusal, http.StatusBadRequest)
			return
		}
		_, _ = w.Write([]byte("{}"))
	}))
	defer node.Close()
	logged := &strings.Builder{}
	app := &Application{Name: "shop", Client: must(NewClient(Config{Endpoints: []string{node.URL}}))}
	app.Defaults.Timeout, app.Worker.Logger = time.Hour, slog.New(slog.NewTextHandler(logged, nil))
	app.Add(Define[None, None]("mail"))
	must(app.Declare(t.Context()))
	contains(t, logged.String(), "Defaults.Timeout apply only to scheduled runs")
}

func TestAnOlderNodeGetsAnUnreadablePayloadAsAPermanentFailure(t *testing.T) {
	outcome := buildReport(nil, &unreadableError{newPermanentError("InvalidPayload", errors.New("no"))})
	equal(t, outcome.fields["failed"].(object)["unreadable"], any(true))
	simpler, _ := chooseFallback(outcome, "no such field")
	equal(t, simpler.fields["failed"].(object), object{"message": "no", "permanent": true, "errorType": "InvalidPayload"})
}

func TestAnOlderNodeGetsAPlainSnoozeForASuspect(t *testing.T) {
	outcome := buildSuspectSnooze()
	snoozed := outcome.fields["snoozed"].(object)
	equal(t, snoozed["keepAge"], any(true))
	simpler, _ := chooseFallback(outcome, "no such field")
	equal(t, simpler.fields, object{"snoozed": object{"delay": snoozed["delay"]}})
}
