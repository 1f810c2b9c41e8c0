// The producers of franz-go and Sarama. producer-process.ts describes the input and output.
//
// usage: producer CLIENT BOOTSTRAP TOPIC CODEC
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

const linger = 20 * time.Millisecond

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func franzGo(servers []string, topic, codec string) func([]string) {
	codecs := map[string]kgo.CompressionCodec{
		"none":   kgo.NoCompression(),
		"gzip":   kgo.GzipCompression(),
		"snappy": kgo.SnappyCompression(),
		"lz4":    kgo.Lz4Compression(),
		"zstd":   kgo.ZstdCompression(),
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(servers...),
		kgo.DefaultProduceTopic(topic),
		kgo.ProducerBatchCompression(codecs[codec]),
		kgo.ProducerLinger(linger),
		kgo.MetadataMinAge(250*time.Millisecond),
	)
	check(err)
	return func(values []string) {
		var records []*kgo.Record
		for _, value := range values {
			records = append(records, kgo.StringRecord(value))
		}
		for _, result := range client.ProduceSync(context.Background(), records...) {
			if result.Err != nil {
				fmt.Println(string(result.Record.Value), result.Err)
			}
		}
	}
}

func ibmSarama(servers []string, topic, codec string) func([]string) {
	config := sarama.NewConfig()
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Flush.Frequency = linger
	// The default of three retries lasts 300 ms, so the result would depend on the machine's load.
	config.Producer.Retry.Max = 200
	check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	producer, err := sarama.NewSyncProducer(servers, config)
	check(err)
	return func(values []string) {
		var messages []*sarama.ProducerMessage
		for _, value := range values {
			messages = append(messages, &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(value)})
		}
		var failures sarama.ProducerErrors
		if err := producer.SendMessages(messages); !errors.As(err, &failures) {
			check(err)
		}
		for _, failure := range failures {
			fmt.Println(failure.Msg.Value, failure.Err)
		}
	}
}

func main() {
	open := franzGo
	if os.Args[1] == "Sarama" {
		open = ibmSarama
	}
	send := open(strings.Split(os.Args[2], ","), os.Args[3], os.Args[4])
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		send(strings.Fields(lines.Text()))
		fmt.Println("done")
	}
	check(lines.Err())
}
