package main

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var clientSettings = []kgo.Opt{
	kgo.DialTimeout(time.Second),
	kgo.RequestTimeoutOverhead(time.Second),
	kgo.MetadataMinAge(250 * time.Millisecond),
	kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }),
}

var producerSettings = []kgo.Opt{
	kgo.ProduceRequestTimeout(2 * time.Second),
}

var consumerSettings = []kgo.Opt{
	kgo.SessionTimeout(6 * time.Second),
	kgo.HeartbeatInterval(500 * time.Millisecond),
	kgo.FetchMaxWait(500 * time.Millisecond),
}
