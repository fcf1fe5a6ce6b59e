// SPDX-License-Identifier: Apache-2.0

// Calls the manual's weir.go for languages.test, which describes the protocol.
package main

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"time"

	"example/weir"
)

type request struct {
	Call, Channel, Key, Cursor, Secret, User, Body string
	Event                                          any
	Accepts, Seconds                               int
	Headers                                        map[string]string
}

func readItems(r request) []any {
	var seen []any
	take := func(value any) error {
		if len(seen) == r.Accepts {
			return errors.New("full")
		}
		seen = append(seen, value)
		return nil
	}
	reader := weir.Reader{Channel: r.Channel, Cursor: r.Cursor}
	err := reader.Read(func(item weir.Item) error {
		fields := map[string]any{"channel": item.Channel, "event": item.Event,
			"time":       item.Time.Format("2006-01-02T15:04:05.000Z"),
			"identifier": item.Identifier, "cursor": item.Cursor}
		if item.End {
			fields["end"] = true
		}
		return take(fields)
	}, func(reason string) error { return take("gap: " + reason) })
	if err != nil {
		seen = append(seen, "error: "+err.Error())
	}
	return append(seen, reader.Cursor)
}

func run(r request) (any, error) {
	switch r.Call {
	case "publish":
		if r.Seconds > 0 {
			return nil, weir.PublishWithin(r.Channel, r.Event, r.Key,
				time.Duration(r.Seconds)*time.Second)
		}
		return nil, weir.Publish(r.Channel, r.Event, r.Key)
	case "publish_twice": // at once, which takes two connections
		other := make(chan error)
		go func() { other <- weir.Publish(r.Channel, 1, "a") }()
		if err := weir.Publish(r.Channel, 1, "a"); err != nil {
			return nil, err
		}
		return nil, <-other
	case "read":
		var seen []any
		cursor, err := weir.Read(r.Channel, r.Cursor,
			func(event json.RawMessage) { seen = append(seen, event) },
			func(reason string) { seen = append(seen, "gap: "+reason) })
		return append(seen, cursor), err
	case "items":
		return readItems(r), nil
	case "token":
		return weir.Token(r.Secret, r.User), nil
	case "segment":
		return weir.Segment(r.User), nil
	case "verify":
		header := http.Header{}
		for name, value := range r.Headers {
			header.Set(name, value)
		}
		return weir.Verify(r.Secret, header, []byte(r.Body)), nil
	}
	panic(r.Call)
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for in.More() {
		var r request
		if err := in.Decode(&r); err != nil {
			panic(err)
		}
		result, err := run(r)
		if err != nil {
			result = err.Error()
		}
		if err := out.Encode(result); err != nil {
			panic(err)
		}
	}
}
