package frame

import "time"

// PollShortener is a codec whose clients say how long the server may hold a poll.
type PollShortener interface {
	// ShortenPoll takes a chunk of the client's bytes, before any other method sees it. If the chunk is a poll that may wait for
	// longer, the result is a copy with that limit. Otherwise it is p.
	ShortenPoll(p []byte, longest time.Duration) []byte
}
