// A service with the client that the variable CLIENT names. ../../program.ts describes its arguments and lines.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

const smallFetchBytes = 1024

var (
	role    = os.Args[1]
	brokers = strings.Split(os.Args[2], ",")
	topics  = strings.Split(os.Args[3], ",")
	group   = os.Args[4]
)

var programs = map[string]func(){
	"franz-go producer": franzProduce,
	"franz-go consumer": franzConsume,
	"sarama producer":   saramaProduce,
	"sarama consumer":   saramaConsume,
	"kafka-go producer": kafkaGoProduce,
	"kafka-go consumer": kafkaGoConsume,
}

func main() { programs[os.Getenv("CLIENT")+" "+role]() }

func has(habit string) bool { return slices.Contains(strings.Split(os.Getenv("HABITS"), ","), habit) }

// report tells of an error, unless it only means that the program stops.
func report(running context.Context, err error) {
	if err != nil && running.Err() == nil {
		fmt.Println("error", strings.ReplaceAll(err.Error(), "\n", " "))
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		report(context.Background(), err)
		os.Exit(1)
	}
	return value
}

type record struct {
	topic string
	// -1 leaves the choice to the client.
	partition  int32
	key, value []byte
}

func sendEachLine(send func([]record)) {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var records []record
		for text := range strings.SplitSeq(input.Text(), ";") {
			words := strings.Fields(text)
			each := record{topic: words[0], partition: -1, value: []byte(words[3])}
			if words[1] != "-" {
				each.partition = int32(must(strconv.Atoi(words[1])))
			}
			if words[2] != "-" {
				each.key = []byte(words[2])
			}
			records = append(records, each)
		}
		send(records)
	}
}

func answer(value []byte, place string, err error) {
	if err == nil {
		fmt.Printf("acknowledged %s %s\n", value, place)
	} else {
		fmt.Printf("failed %s %v\n", value, err)
	}
}

func placeOf(topic string, partition int32, offset int64) string {
	return fmt.Sprintf("%s-%d@%d", topic, partition, offset)
}

func processed(value []byte, topic string, partition int32, offset int64) {
	text := strings.Trim(strconv.Quote(string(value)), `"`)
	if text == "" {
		text = "-"
	}
	fmt.Println("processed", text, topic, partition, offset)
}

type seek struct {
	topic     string
	partition int32
	offset    int64
}

// listen returns a context that ends at the command `stop`, and the seeks.
func listen() (context.Context, <-chan seek) {
	running, stop := context.WithCancel(context.Background())
	seeks := make(chan seek)
	go func() {
		defer stop()
		for input := bufio.NewScanner(os.Stdin); input.Scan() && input.Text() != "stop"; {
			var to seek
			must(fmt.Sscanf(input.Text(), "seek %s %d %d", &to.topic, &to.partition, &to.offset))
			seeks <- to
		}
	}()
	return running, seeks
}
