// The form of a job's input is a hash of its JSON Schema. Each task names the form that its producer
// knew. A worker of another form gives the task back if it would ignore one of its fields, until the
// server says that no fitting worker is expected (CLIENT-35).

package schedd

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"sync"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

const formPrefix = "application/json; schedd-form="

// A step of a chain names its form in its metadata, because released workers compare its content
// type exactly.
const (
	stepFormKey      = "schedd/form"
	stepLanguageKey  = "schedd/form-language"
	metadataCountMax = 64
	metadataBytesMax = 16 * 1024
)

// unknownFieldType tells the server that the worker could run the task by ignoring a field.
const unknownFieldType = "UnknownField"

// formContentTypes maps an input type to its content type, because describing a type takes long.
var formContentTypes sync.Map

// ignoredFields holds the names of the jobs that have warned of an ignored field.
var ignoredFields sync.Map

// findContentType returns the content type of the job's payloads, which names their form.
func (d *Definition[In, Out]) findContentType() string {
	if known, ok := formContentTypes.Load(reflect.TypeFor[In]()); ok {
		return known.(string)
	}
	contentType := "application/json"
	if schema := d.buildInputSchema(); schema != "" {
		hash := sha256.Sum256([]byte(schema))
		contentType = formPrefix + hex.EncodeToString(hash[:6])
	}
	formContentTypes.Store(reflect.TypeFor[In](), contentType)
	return contentType
}

// withoutForm returns the content type without its form.
func withoutForm(contentType string) string {
	if strings.HasPrefix(contentType, formPrefix) {
		return "application/json"
	}
	return contentType
}

// markStep adds a form to the task of a step, unless the form is "" or the metadata is full.
func markStep(task Task, form string) Task {
	metadata := map[string]string{}
	maps.Copy(metadata, task.Metadata)
	metadata[stepFormKey], metadata[stepLanguageKey] = form, "go"
	size := 0
	for key, value := range metadata {
		size += len(key) + len(value)
	}
	if form != "" && len(metadata) <= metadataCountMax && size <= metadataBytesMax {
		task.Metadata = metadata
	}
	return task
}

// checkForm returns the error that gives a task back, unless its valid payload may run here.
func (d *Definition[In, Out]) checkForm(job *Job, payload []byte) error {
	// The events of a digest may come from several versions, but the task names only one form.
	isOwn := d.digest == nil && strings.TrimPrefix(d.findContentType(), formPrefix) == job.inputForm
	if job.inputForm == "" || isOwn {
		return nil
	}
	// A step often uses only a part of the previous result. If another language has written its form,
	// which no worker here ever has, each such step would wait for a better worker in vain.
	isStep := job.Task.ContentType == chainedContentType
	if isStep && job.Task.Metadata[stepLanguageKey] != "go" {
		return nil
	}
	field := strictjson.FindIgnoredField(payload, reflect.TypeFor[In]())
	if isStep && reflect.TypeFor[In]() == reflect.TypeFor[None]() {
		field = "*" // The step was written for a version of this job that does take an input.
	}
	if field == "" {
		return nil
	}
	if !job.mayIgnoreFields {
		err := fmt.Errorf("the job %s has no field %s here", d.name, field)
		return &unreadableError{newPermanentError(unknownFieldType, err)}
	}
	if _, hasWarned := ignoredFields.LoadOrStore(d.name, true); !hasWarned {
		const message = "schedd: the job runs without a field of its input, which no worker knows"
		job.processLogger().Warn(message, "job", d.name, "task", job.Task.ID, "field", field)
	}
	return nil
}

// givesTaskBack returns whether an error only gives a task back, and so is no handler's failure.
func givesTaskBack(err error) bool {
	_, isUnreadable := errors.AsType[*unreadableError](err)
	typed, isTyped := errors.AsType[*typedError](err)
	return isUnreadable && isTyped && (typed.errorType == unknownFieldType || typed.errorType == unknownWaitType)
}
