package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The settings are compiled in, from examples/client-settings.
func franzClient(settings, options []kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(brokers...))
	if len(os.Args) > 5 {
		options = slices.Concat(options, clientSettings, settings)
	}
	return must(kgo.NewClient(options...))
}

func franzProduce() {
	var options []kgo.Opt
	if has("named-partitions") {
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	client := franzClient(producerSettings, options)
	sendEachLine(func(records []record) {
		for _, each := range records {
			sent := &kgo.Record{Topic: each.topic, Partition: each.partition, Key: each.key, Value: each.value}
			client.Produce(context.Background(), sent, func(sent *kgo.Record, err error) {
				answer(sent.Value, placeOf(sent.Topic, sent.Partition, sent.Offset), err)
			})
		}
	})
}

func franzConsume() {
	options := []kgo.Opt{kgo.ConsumeTopics(topics...), kgo.ConsumerGroup(group)}
	for habit, more := range map[string][]kgo.Opt{
		"manual-commits":    {kgo.DisableAutoCommit()},
		"small-fetches":     {kgo.FetchMaxPartitionBytes(smallFetchBytes)},
		"read-committed":    {kgo.FetchIsolationLevel(kgo.ReadCommitted())},
		"consumer-protocol": {kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer())},
	} {
		if has(habit) {
			options = append(options, more...)
		}
	}
	client := franzClient(consumerSettings, options)
	defer client.Close()
	running, seeks := listen()
	for running.Err() == nil {
		select {
		case to := <-seeks:
			client.SetOffsets(map[string]map[int32]kgo.EpochOffset{to.topic: {to.partition: {Epoch: -1, Offset: to.offset}}})
		default:
			franzPoll(running, client)
		}
	}
}

func franzPoll(running context.Context, client *kgo.Client) {
	poll, cancel := context.WithTimeout(running, time.Second)
	defer cancel()
	fetches := client.PollFetches(poll)
	fetches.EachError(func(_ string, _ int32, err error) {
		if !errors.Is(err, context.DeadlineExceeded) {
			report(running, err)
		}
	})
	fetches.EachRecord(func(each *kgo.Record) { processed(each.Value, each.Topic, each.Partition, each.Offset) })
	if has("manual-commits") && fetches.NumRecords() > 0 {
		report(running, client.CommitUncommittedOffsets(context.Background()))
	}
}
