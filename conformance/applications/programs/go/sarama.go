package main

import (
	"log"
	"os"

	"github.com/IBM/sarama"
)

func saramaConfig() *sarama.Config {
	sarama.Logger = log.New(os.Stderr, "", log.Lmicroseconds)
	return sarama.NewConfig()
}

func saramaProduce() {
	config := saramaConfig()
	config.Producer.Return.Successes = true
	if has("idempotent") {
		config.Producer.Idempotent = true
		config.Producer.RequiredAcks = sarama.WaitForAll
		config.Net.MaxOpenRequests = 1
	}
	producer := must(sarama.NewAsyncProducer(brokers, config))
	go func() {
		for {
			select {
			case sent := <-producer.Successes():
				answer(must(sent.Value.Encode()), placeOf(sent.Topic, sent.Partition, sent.Offset), nil)
			case failure := <-producer.Errors():
				answer(must(failure.Msg.Value.Encode()), "", failure.Err)
			}
		}
	}()
	sendEachLine(func(records []record) {
		for _, each := range records {
			message := &sarama.ProducerMessage{Topic: each.topic, Value: sarama.ByteEncoder(each.value)}
			if each.key != nil {
				message.Key = sarama.ByteEncoder(each.key)
			}
			producer.Input() <- message
		}
	})
}

func saramaConsume() {
	config := saramaConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = !has("manual-commits")
	if has("small-fetches") {
		config.Consumer.Fetch.Default = smallFetchBytes
	}
	if has("read-committed") {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	consumer := must(sarama.NewConsumerGroup(brokers, group, config))
	defer consumer.Close()
	for running, _ := listen(); running.Err() == nil; {
		if err := consumer.Consume(running, topics, saramaHandler{}); err != nil {
			report(running, err)
			return
		}
	}
}

type saramaHandler struct{}

func (saramaHandler) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		processed(message.Value, message.Topic, message.Partition, message.Offset)
		session.MarkMessage(message, "")
		if has("manual-commits") {
			session.Commit()
		}
	}
	return nil
}
