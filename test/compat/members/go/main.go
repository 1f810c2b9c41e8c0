// A member of a group of KIP-848 that commits and prints what it reads: BOOTSTRAP GROUP TOPIC.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ConsumerGroup(os.Args[2]),
		kgo.ConsumeTopics(os.Args[3]), kgo.ClientID("franz-go"), kgo.ServerSideBalancer(), kgo.DisableAutoCommit())
	if err != nil {
		panic(err)
	}
	defer client.Close()
	for ctx.Err() == nil {
		records := client.PollFetches(ctx).Records()
		if err := client.CommitUncommittedOffsets(ctx); err != nil {
			fmt.Println("not committed:", err)
		}
		for _, record := range records {
			fmt.Println("took", string(record.Value), "-")
		}
	}
}
