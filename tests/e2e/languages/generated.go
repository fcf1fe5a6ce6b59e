// SPDX-License-Identifier: Apache-2.0

// Calls the methods of a generated client by name, for generated_client.test.
package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"reflect"

	"example/weir"
)

type request struct {
	Call, URL string
	Path      []string
	Setters   map[string]json.RawMessage
}

type reply struct {
	Status int    `json:"status"`
	Body   string `json:"body"`  // as the node sent it
	Value  any    `json:"value"` // as the client decoded it
	Error  string `json:"error"`
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func operation(url, name string) reflect.Value {
	config := weir.NewConfiguration()
	config.Servers = weir.ServerConfigurations{{URL: url}}
	client := reflect.ValueOf(weir.NewAPIClient(config)).Elem()
	for i := 0; i < client.NumField(); i++ {
		if method := client.Field(i).MethodByName(name); method.IsValid() {
			return method
		}
	}
	panic("the client lacks " + name)
}

func build(r request) reflect.Value {
	keys := map[string]weir.APIKey{"apiKey": {Key: os.Getenv("WEIR_API_KEY")}}
	ctx := context.WithValue(context.Background(), weir.ContextAPIKeys, keys)
	arguments := []reflect.Value{reflect.ValueOf(ctx)}
	for _, part := range r.Path {
		arguments = append(arguments, reflect.ValueOf(part))
	}
	builder := operation(r.URL, r.Call).Call(arguments)[0]
	for name, text := range r.Setters {
		setter := builder.MethodByName(name)
		if !setter.IsValid() {
			panic(r.Call + " lacks " + name)
		}
		value := reflect.New(setter.Type().In(0))
		check(json.Unmarshal(text, value.Interface()))
		builder = setter.Call([]reflect.Value{value.Elem()})[0]
	}
	return builder
}

func execute(builder reflect.Value) (r reply) {
	for _, result := range builder.MethodByName("Execute").Call(nil) {
		switch value := result.Interface().(type) {
		case nil:
		case *http.Response:
			if value != nil {
				body, err := io.ReadAll(value.Body)
				check(err)
				r.Status, r.Body = value.StatusCode, string(body)
			}
		case *weir.GenericOpenAPIError:
			r.Value, r.Error = value.Model(), value.Error()
		case error:
			r.Error = value.Error()
		default:
			r.Value = value
		}
	}
	return r
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for in.More() {
		var r request
		check(in.Decode(&r))
		check(out.Encode(execute(build(r))))
	}
}
