module reader

go 1.27

require (
	github.com/donovanhide/eventsource v0.0.0-20210830082556-c59027999da0
	github.com/r3labs/sse/v2 v2.10.0
)

require (
	golang.org/x/net v0.65.0 // indirect
	gopkg.in/cenkalti/backoff.v1 v1.1.0 // indirect
)
