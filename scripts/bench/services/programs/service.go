// A service with franz-go. ../program.ts describes its arguments and lines. The settings are compiled in.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	if os.Args[1] == "producer" {
		produce(connect(producerSettings, kgo.RecordPartitioner(kgo.ManualPartitioner())))
	} else {
		consume(connect(consumerSettings, kgo.ConsumeTopics(os.Args[3]), kgo.ConsumerGroup(os.Args[4])))
	}
}

func connect(settings []kgo.Opt, options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(strings.Split(os.Args[2], ",")...))
	if len(os.Args) > 5 {
		options = slices.Concat(options, clientSettings, settings)
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func produce(client *kgo.Client) {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		record := kgo.Record{Topic: os.Args[3]}
		if _, err := fmt.Sscan(input.Text(), &record.Partition, &record.Value); err != nil {
			log.Fatal(err)
		}
		client.Produce(context.Background(), &record, func(sent *kgo.Record, err error) {
			if err == nil {
				fmt.Printf("acknowledged %s\n", sent.Value)
			} else {
				fmt.Printf("failed %s %v\n", sent.Value, err)
			}
		})
	}
}

func consume(client *kgo.Client) {
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		fetches.EachRecord(func(record *kgo.Record) { fmt.Printf("processed %s\n", record.Value) })
	}
}
