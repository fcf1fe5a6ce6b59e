// SPDX-License-Identifier: Apache-2.0
// usage: reader LIBRARY URL
//
// Reads a stream in the way that the library's README shows, and prints the
// data of each message as a JSON string.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/donovanhide/eventsource"
	"github.com/r3labs/sse/v2"
)

func show(data string) {
	if err := json.NewEncoder(os.Stdout).Encode(data); err != nil {
		log.Fatal(err)
	}
}

func main() {
	library, url := os.Args[1], os.Args[2]
	if library == "r3labs/sse" {
		log.Fatal(sse.NewClient(url).SubscribeRaw(func(message *sse.Event) {
			show(string(message.Data))
		}))
	}
	stream, err := eventsource.Subscribe(url, "")
	if err != nil {
		log.Fatal(err)
	}
	for {
		select {
		case message := <-stream.Events:
			show(message.Data())
		case err := <-stream.Errors:
			log.Print(err)
		}
	}
}
