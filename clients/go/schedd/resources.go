package schedd

import (
	"context"
	"encoding/json"
	"iter"
	"maps"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

// members is a response whose fields are not decoded yet.
type members map[string]json.RawMessage

// decode decodes a required field of the response.
func (m members) decode(name string, into any) error {
	if err := protojson.Unmarshal(m[name], into); err != nil {
		message := "the field " + name + " of the answer cannot be read: " + err.Error()
		return &Error{Code: ErrInternal, Message: message, TryAgain: TryAgainNo, Answered: true}
	}
	return nil
}

// fetch makes a call and returns one field of its response.
func fetch[T any](ctx context.Context, c *Client, r *request, field string) (*T, error) {
	var answer members
	if err := c.call(ctx, r, &answer); err != nil {
		return nil, err
	}
	resource := new(T)
	if err := answer.decode(field, resource); err != nil {
		return nil, err
	}
	return resource, nil
}

// list yields the items in one field of every page. After an error it yields nothing more.
func list[T any](ctx context.Context, c *Client, first *request, field string) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		// A page may be empty and still have a next one: only the token marks the end.
		for token, isFirst := "", true; isFirst || token != ""; isFirst = false {
			r := *first
			r.fields = maps.Clone(first.fields)
			r.fields["pageToken"] = token
			items, next, err := fetchPage[T](ctx, c, &r, field)
			if err != nil {
				yield(nil, err)
				return
			}
			for i := range items {
				if !yield(&items[i], nil) {
					return
				}
			}
			token = next
		}
	}
}

func fetchPage[T any](ctx context.Context, c *Client, r *request, field string) ([]T, string, error) {
	var answer members
	var items []T
	var next string
	err := c.call(ctx, r, &answer)
	if err == nil {
		err = answer.decode(field, &items)
	}
	if _, ok := answer["nextPageToken"]; ok && err == nil {
		err = answer.decode("nextPageToken", &next)
	}
	return items, next, err
}

// ListOptions are common to all lists.
type ListOptions struct {
	// PageSize is how many items one request fetches: at most 1,000, by default 100.
	PageSize int
	// Full includes payloads, metadata and results, or the statistics of queues.
	Full bool
}

func (o ListOptions) toRequestFields(filter any) object {
	fields := object{"pageSize": o.PageSize, "filter": filter}
	if o.Full {
		fields["view"] = "VIEW_FULL"
	}
	return fields
}
