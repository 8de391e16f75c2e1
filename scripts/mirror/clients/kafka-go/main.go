// program BOOTSTRAP AUTHORITY USER PASSWORD TOPIC prints values as a member of a group. A line of input makes it commit and exit.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl/scram"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(os.Args[2])))
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers:        strings.Split(os.Args[1], ","),
		GroupID:        "kafka-go",
		Topic:          os.Args[5],
		CommitInterval: time.Second,
		MaxWait:        time.Second,
		ErrorLogger:    log.Default(),
		Dialer: &kafka.Dialer{
			Timeout:       30 * time.Second,
			TLS:           &tls.Config{RootCAs: authorities},
			SASLMechanism: must(scram.Mechanism(scram.SHA512, os.Args[3], os.Args[4])),
		},
	})
	running, stop := context.WithCancel(context.Background())
	go func() {
		bufio.NewScanner(os.Stdin).Scan()
		stop()
	}()
	for running.Err() == nil {
		message, err := reader.FetchMessage(running)
		if err != nil {
			log.Print(err)
			continue
		}
		fmt.Printf("%s\n", message.Value)
		must(0, reader.CommitMessages(context.Background(), message))
	}
	must(0, reader.Close())
}
