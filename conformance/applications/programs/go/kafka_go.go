package main

import (
	"context"
	"errors"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

func kafkaGoProduce() {
	// A Writer asks for no acknowledgement by default. Then it could not tell what is stored.
	writer := &kafka.Writer{Addr: kafka.TCP(brokers...), RequiredAcks: kafka.RequireAll, ErrorLogger: log.Default()}
	sendEachLine(func(records []record) { go kafkaGoWrite(writer, records) })
}

func kafkaGoWrite(writer *kafka.Writer, records []record) {
	var messages []kafka.Message
	for _, each := range records {
		messages = append(messages, kafka.Message{Topic: each.topic, Key: each.key, Value: each.value})
	}
	err := writer.WriteMessages(context.Background(), messages...)
	byRecord, isByRecord := errors.AsType[kafka.WriteErrors](err)
	for at, each := range records {
		if isByRecord {
			err = byRecord[at]
		}
		answer(each.value, "", err)
	}
}

func kafkaGoConsume() {
	config := kafka.ReaderConfig{Brokers: brokers, GroupID: group, GroupTopics: topics, ErrorLogger: log.Default()}
	if !has("manual-commits") {
		config.CommitInterval = time.Second
	}
	if has("small-fetches") {
		config.MaxBytes = smallFetchBytes
	}
	if has("read-committed") {
		config.IsolationLevel = kafka.ReadCommitted
	}
	reader := kafka.NewReader(config)
	defer reader.Close()
	for running, _ := listen(); running.Err() == nil; {
		message, err := reader.FetchMessage(running)
		if err == nil {
			processed(message.Value, message.Topic, int32(message.Partition), message.Offset)
			err = reader.CommitMessages(context.Background(), message)
		}
		report(running, err)
	}
}
